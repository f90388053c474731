"""A restore grants nothing that the snapshot or the target forbids, unless the operator chooses."""

import unittest

from cluster_case import ReplyError, wait_for
from snapshot_test import LARGE, SnapshotCase

REFUSED = 3  # the exit code


class RestoredRules(SnapshotCase):
    def confined_cluster(self):
        cluster = self.cluster("paxos", "single", 1)
        self.steward(cluster, "acl", "set", f"--key=gateway-{cluster.sites[0]}", "~*:*", "+@all")
        return cluster

    def snapshot_of_locked_cluster(self, more=()):
        cluster = self.confined_cluster()
        with self.redis(cluster) as redis:
            for key, value in ("shop:card", "private"), *more:
                redis.command("SET", key, value)
        self.steward(cluster, "acl", "set", "--user=ann", "on", ">sesame", "~shop:*", "+@all")
        self.steward(cluster, "acl", "set", "--user=default", "off")
        self.steward(cluster, "backup", "--snapshot", self.snapshot)
        return cluster

    def restore(self, cluster, *more, code=0):
        said = self.steward(cluster, "restore", self.snapshot, *more, code=code)
        self.assertNotIn("argon2", said)
        return said

    def card(self, cluster, *before):
        with self.redis(cluster) as redis:
            return redis.pipeline([*before, ("GET", "shop:card")])[-1]

    def assert_locked(self, cluster):
        self.assertIsInstance(self.card(cluster), ReplyError)
        wait_for("ann reads", lambda: self.card(cluster, ("AUTH", "ann", "sesame")) == b"private")

    def test_a_target_whose_gateway_was_confined_first(self):
        self.snapshot_of_locked_cluster().stop()
        new = self.confined_cluster()
        self.assertRegex(self.restore(new, code=REFUSED), "(?s)user default off.*--acl snapshot")
        self.assertIsNone(self.card(new))
        self.assertRegex(self.restore(new, "--acl=cluster"),
                         "(?s)kept, from the cluster:\n  key gateway.*dropped.*user ann on")
        self.assertEqual(self.card(new), b"private")
        self.assertIsNone(self.card(new, ("DEL", "shop:card")))
        self.assertRegex(self.restore(new, "--acl=snapshot"), "(?s)kept.*user ann on.*dropped")
        self.assert_locked(new)

    def test_its_own_snapshot_undoes_no_revocation(self):
        cluster = self.snapshot_of_locked_cluster()
        self.assert_locked(cluster)
        self.assertIsNone(self.card(cluster, ("AUTH", "ann", "sesame"), ("DEL", "shop:card")))
        self.steward(cluster, "acl", "delete", "--user=ann")
        self.assertIn("dropped, from the snapshot:\n  user ann", self.restore(cluster))
        self.assertNotIn("user ann", self.steward(cluster, "acl", "list"))

    def test_a_gateway_of_another_name(self):
        old = self.cluster("paxos", "single", 1)
        self.steward(old, "acl", "set", "--key=gateway-elsewhere", "~public:*", "+@all")
        self.steward(old, "backup", "--snapshot", self.snapshot)
        old.stop()
        new = self.cluster("paxos", "single", 1)
        self.assertRegex(self.restore(new, code=REFUSED),
                         f"gateway-elsewhere.*gateway-{new.sites[0]}")
        self.assertIn("no rule limits", self.restore(new, "--acl=snapshot"))

    def test_a_snapshot_without_their_rules_frees_neither_a_key_nor_default(self):
        cluster = self.cluster("paxos", "single", 1)
        self.steward(cluster, "backup", "--snapshot", self.snapshot)
        self.steward(cluster, "acl", "set", f"--key=gateway-{cluster.sites[0]}", "~public:*", "+@all")
        self.steward(cluster, "acl", "set", "--user=default", "resetchannels")
        self.steward(cluster, "acl", "set", "--user=ann", "on")
        self.assertRegex(self.restore(cluster, "--acl=snapshot"),
                         "also kept.*\n  key gateway.*\n  user default.*\n.*dropped.*\n  user ann")
        self.assertIsInstance(self.card(cluster), ReplyError)

    def test_an_operator_that_cannot_read_is_told_the_rules(self):
        cluster = self.cluster("paxos", "single", 1)
        self.card(cluster, *(("SET", key, LARGE[key]) for key in list(LARGE)[:3]))
        self.steward(cluster, "backup", "--snapshot", self.snapshot)
        self.card(cluster, ("FLUSHALL",))
        self.steward(cluster, "acl", "set", "--key=operator", "%W~*", "+@all")
        self.assertIn("kept, from the cluster:\n  key operator %W~*", self.restore(cluster))

    def test_an_interrupted_restore_may_continue_with_another_choice(self):
        self.snapshot_of_locked_cluster(LARGE.items()).stop()
        new = self.confined_cluster()
        self.interrupt_restore(new, "--acl=cluster")
        self.assertRegex(self.restore(new, code=REFUSED), "--acl snapshot.*--cancel")
        self.assertIn("continuing", self.restore(new, "--acl=snapshot"))
        self.assert_locked(new)


if __name__ == "__main__":
    unittest.main()
