"""A state that was in memory moves to disk while clients write and scan; then that disk fails."""

import unittest

from cluster_case import LoadedCase, wait_for
from damaged_disk_test import ERROR, run_server

VALUE = b"precious" * 250
KEYS = {b"filled:%d" % number for number in range(12_000)}  # more than a start checks


class MoveFromOlderRules(LoadedCase):
    local = "pbft"
    sites = 1
    keygen = ("--rules=0",)
    ordering = ("checkpoint_interval = 16", "wide_checkpoint_interval = 16")

    def move_during_a_scan(self, redis):
        cursor, seen = redis.command("SCAN", 0, "MATCH", "filled:*", "COUNT", 5000)
        self.cluster.rules("--raise")
        while cursor != b"0":
            cursor, more = redis.command("SCAN", cursor, "MATCH", "filled:*", "COUNT", 500)
            seen += more
        self.assertCountEqual(seen, KEYS)
        wait_for("all has moved", lambda: not any(one["unmoved_bytes"]
                                                  for one in self.cluster.health()[1]["servers"]))
        return seen[-1]

    def damage(self, server, key):
        self.cluster.stop_server(0, server)
        for file in self.cluster.data(0, server).glob("*.records"):
            file.write_bytes(file.read_bytes().replace(key + VALUE, key + VALUE.upper()))

    def test_the_move_and_damage_that_shows_late(self):
        cluster = self.cluster
        redis = self.enterContext(self.redis())
        redis.pipeline([("SET", key, key + VALUE) for key in KEYS])
        self.write_at([0])
        last = self.move_during_a_scan(redis)
        self.progress(40)
        self.stop_writers()
        self.assertEqual({one.local_view for one in self.wait_equal().values()}, {0})

        self.damage(3, last)
        cluster.start_server(0, 3, more=("--cache", "1MiB"))

        def stopped():
            self.assertEqual(redis.command("GET", last), last + VALUE)
            return cluster.ended(0, 3)

        self.assertEqual(wait_for("the server finds the damage", stopped), ERROR)
        self.assertRegex(cluster.log(0, 3), "stopping: .* damaged")
        self.assertIn("--repair", run_server(cluster, 0, 3).stderr)
        cluster.start_server(0, 3, more=("--repair",))
        self.wait_equal()
        self.writers[0].verify(self, redis)


if __name__ == "__main__":
    unittest.main()
