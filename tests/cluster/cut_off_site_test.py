"""The operator's commands when the first site, which they use by default, is cut off."""

import subprocess
import unittest

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, ClusterCase, wait_for


class CutOffCase(ClusterCase):
    cluster_type = ChangingCluster
    topology = ("shape = true", 'wide_latency = "5ms"')

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        wait_for("the gateway listens", lambda: cls.listens(cls.cluster.gateway_ports[1]))
        with cls.redis(1) as redis:
            redis.command("SET", "access", "granted")
            wait_for("all sites have the write", cls.equal)
            cls.cluster.cut(0)
            redis.command("MSET", "access", "revoked", "reason", "left")


class Backup(CutOffCase):
    def expect_backup(self, value, code, *more):
        done = subprocess.run(self.cluster.command("backup", *more), capture_output=True,
                              timeout=2 * PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(value, done.stdout)
        self.assertEqual(bool(done.stdout), code == 0)
        return done.stderr

    def test_it_goes_through_another_site(self):
        self.assertNotIn(b"stale", self.expect_backup(b"revoked", 0))

    def test_a_snapshot_goes_through_another_site(self):
        snapshot = self.directory / "recent"
        self.assertNotIn(b"stale", self.expect_backup(b"2 keys", 0, "--snapshot", str(snapshot)))
        self.assertNotIn(b"stale", self.expect_backup(b"2 keys", 0, "--verify", str(snapshot)))

    def test_it_fails_while_the_other_sites_may_take_writes(self):
        for site in (1, 2):
            self.cluster.pause_server(site, 0)
            self.addCleanup(self.cluster.resume_server, site, 0)
        self.assertIn(b"--allow-stale", self.expect_backup(b"", 2))
        self.assertIn(b"may be stale", self.expect_backup(b"granted", 0, "--allow-stale"))

    def test_when_the_cluster_has_stopped_it_copies_the_newest_state(self):
        self.cluster.kill_server(2, 0)
        self.assertIn(b"may be stale", self.expect_backup(b"revoked", 0, "--allow-stale"))


class Changes(CutOffCase):
    def test_the_site_blocks_neither_a_change_nor_its_own_removal(self):
        cluster = self.cluster
        said = cluster.change("client add", "billing", "--absent", "0.0")
        self.assertIn("Epoch 1 is in force", said)
        self.assertIn("--via", cluster.ask("cluster withdraw", "--via", "nowhere", code=3)["error"])
        cluster.cut(0)  # A server forgets the cut when it enters an epoch.
        cluster.change("cluster remove-site", "--site", "amsterdam", "--set", "site_faults=0",
                       "--no-wait", "--via", "chennai")
        self.assertEqual(cluster.ask("cluster resume")["state"], "in force")
        with self.redis(1) as redis:
            self.assertEqual(redis.command("INCR", "count"), 1)


if __name__ == "__main__":
    unittest.main()
