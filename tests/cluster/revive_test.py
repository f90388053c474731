"""A cluster whose machines are all restored has an exit, and `status` names it."""

import re
import subprocess
import tempfile
import unittest

from cluster_case import PATIENCE_S, Redis, wait_for
from changing_cluster import ChangingCluster
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, SiteLossCase

ATTESTATION = "--copies-are-complete"


class RestoredCase(SiteLossCase):
    top = ('recovery = "epoch"',)

    def restore_all(self, empty=None):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.cluster.wait_settled(self.cluster.health()[1]["servers"][0]["epoch"])
        for site in range(3):
            self.lose_disks(site, self.cluster.servers_at(site) if site == empty else 0)
        for site in range(3):
            self.start_site(site, "--restored")
        self.assertIn("a cluster with new keys", self.problem_with(ATTESTATION))

    def printed_commands(self):
        return set(re.findall("`steward (.*?)`", " ".join(self.cluster.health()[1]["problems"])))

    def follow_status(self, command):
        wait_for(f"status prints only {command}", lambda: self.printed_commands() == {command})
        return self.cluster.follow(self.cluster.command(command))


class AllSites(RestoredCase):
    local = "single+pbft+trusted"

    def test_the_copies_give_a_snapshot_and_are_revived(self):
        self.restore_all()
        snapshot = str(self.directory / "rescue")
        self.cluster.follow(self.cluster.command("backup", "--snapshot", snapshot, "--allow-stale"))
        new = ChangingCluster(self.cluster.steward, tempfile.mkdtemp(dir=self.directory), "paxos",
                              "single", 1, shaped=False)
        self.addCleanup(new.stop)
        new.write_file()
        new.make_keys()
        new.start()
        subprocess.run(new.command("restore", snapshot), check=True, capture_output=True,
                       timeout=PATIENCE_S)
        wait_for("its gateway listens", lambda: self.listens(new.gateway_ports[0]))
        with Redis("127.0.0.1", new.gateway_ports[0], timeout_s=PATIENCE_S) as redis:
            self.assertEqual(redis.command("INCR", "counter"), 6)

        for arguments in (), (ATTESTATION, "--dry-run"):
            refusal = self.cluster.ask("cluster revive", *arguments, code=3)
            self.assertIn("nothing has changed", refusal["error"])
        absent = ("--absent", "0.0", "--absent", "1.0", "--absent", "1.1")
        if self.wide == "steward":
            absent += ("--absent", "0.1")
        refusal = self.cluster.ask("cluster revive", ATTESTATION, *absent, code=3)
        self.assertIn("too few servers wait", refusal["error"])
        self.assertIn("Epoch 1 is in force", self.follow_status(f"cluster revive {ATTESTATION}"))
        self.cluster.wait_settled(1)
        self.assertEqual(self.cluster.ask("cluster revive", ATTESTATION, "--dry-run")["epoch"], 2)
        self.check_that_it_counts(BOSTON, CHENNAI, 5)
        refusal = self.cluster.ask("cluster revive", code=3)
        self.assertIn("needs no revival", refusal["error"])


class StewardProtocol(AllSites):
    wide = "steward"
    local = "pbft"


class TwoOperators(RestoredCase):
    def test_both_have_to_attest(self):
        cluster = self.cluster
        cluster.change("client add", "second", "--operator", "--set", "operators_needed=2")
        self.restore_all()
        for _ in range(2):
            self.assertIn("next operator", cluster.ask("cluster revive", ATTESTATION, code=5)["error"])
        change = cluster.ask("cluster revive", ATTESTATION, client="second")["change"]
        self.assertEqual(cluster.ask("cluster resume", "--approve", change)["state"], "in force")
        self.check_that_it_counts(BOSTON, CHENNAI, 5)


class OneCopyIsNotAttested(RestoredCase):
    local = "paxos+trusted+single"

    def test_its_peers_do_not_wait_for_it(self):
        self.restore_all()
        absent = ("--absent", "0.2", "--absent", "1.0")
        self.assertEqual(self.cluster.ask("cluster revive", ATTESTATION, *absent)["state"], "in force")
        self.check_that_it_counts(BOSTON, CHENNAI, 5)
        refusal = self.cluster.ask("cluster revive", ATTESTATION, code=2)
        self.assertIn("too few servers of site chennai answer", refusal["error"])


class OneSiteIsEmpty(RestoredCase):
    def test_status_leads_through_the_steps(self):
        self.restore_all(empty=BOSTON)
        for _ in range(2):
            self.cluster.ask("cluster revive", ATTESTATION, "--timeout", "1", code=5)
        self.follow_status("gone --site boston")
        self.follow_status("cluster readmit --site boston")
        self.check_that_it_counts(BOSTON, AMSTERDAM, 5)


if __name__ == "__main__":
    unittest.main()
