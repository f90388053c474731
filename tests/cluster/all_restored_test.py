"""Every machine of a cluster starts from a copy of its disk."""

import unittest

from cluster_case import wait_for
from site_loss_case import BOSTON, CHENNAI, SiteLossCase


class AllSites(SiteLossCase):
    local = "single+paxos+trusted"

    def start_from_copies(self, *options):
        """The copies are complete, because all servers have stopped first."""
        self.wait_healthy()
        self.wait_equal()
        self.cluster.kill_servers(self.cluster.live_servers())
        for site in range(self.sites):
            self.copy_disks(site)
            self.put_copies_back(site)
        for site in range(self.sites):
            self.start_site(site, *options)

    def test_complete_copies_resume_and_declared_ones_give_a_snapshot(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.start_from_copies()
        self.assertEqual(self.count(CHENNAI), 6)

        self.start_from_copies("--restored")
        self.assertIn("a cluster with new keys", self.problem_with("the cluster has stopped"))
        # A tick may have reached only one server before the kill. `status` then also offers its data.
        wait_for("status advises a snapshot", lambda: self.printed_commands() - {"backup --data DIR"}
                 == {"backup --snapshot DIR --allow-stale"})
        self.expect_no_write(BOSTON)
        self.assertIn("no working quorum", self.refusal(code=2))
        snapshot = self.directory / "rescue"
        self.cluster.follow(self.cluster.command("backup", "--snapshot", str(snapshot), "--allow-stale"))
        self.assertEqual(self.count_in_new_cluster("restore", snapshot), 7)


class StewardProtocol(AllSites):
    wide = "steward"
    local = "pbft"


if __name__ == "__main__":
    unittest.main()
