"""A server's records are damaged on disk, which shows only when a client reads them."""

import unittest

from cluster_case import LoadedCase, wait_for

VALUE = b"precious" * 250
KEYS = {b"filled:%d" % number for number in range(12_000)}


class DamagedRecords(LoadedCase):
    local = "pbft"
    sites = 1
    ordering = ("checkpoint_interval = 16", "wide_checkpoint_interval = 16")

    def scan_all(self, redis):
        cursor, seen = redis.command("SCAN", 0, "MATCH", "filled:*", "COUNT", 5000)
        while cursor != b"0":
            cursor, more = redis.command("SCAN", cursor, "MATCH", "filled:*", "COUNT", 500)
            seen += more
        self.assertCountEqual(seen, KEYS)
        return seen[-1]

    def damage(self, server, key):
        self.cluster.stop_server(0, server)
        for file in self.cluster.data(0, server).glob("*.records"):
            file.write_bytes(file.read_bytes().replace(key + VALUE, key + VALUE.upper()))

    def test_damage_that_shows_late(self):
        cluster = self.cluster
        redis = self.enterContext(self.redis())
        redis.pipeline([("SET", key, key + VALUE) for key in KEYS])
        self.write_at([0])
        last = self.scan_all(redis)
        self.progress(40)
        self.stop_writers()
        self.assertEqual({one.local_view for one in self.wait_equal().values()}, {0})

        self.damage(3, last)
        cluster.start_server(0, 3, more=("--cache", "1MiB"))

        def repaired():
            self.assertEqual(redis.command("GET", last), last + VALUE)
            now = cluster.status().get((0, 3))
            return now and now.records["repaired_bytes"] > 0 and not now.silent

        wait_for("the server has repaired the damage, and votes", repaired)
        self.assertEqual(cluster.stop_server(0, 3), 0)
        cluster.start_server(0, 3)
        wait_for("it has scrubbed its records",
                 lambda: (now := cluster.status().get((0, 3))) and now.records["scrubs"] > 0)
        records = cluster.status()[0, 3].records
        self.assertEqual((records["damaged_ranges"], records["repaired_bytes"]), (0, 0))
        self.wait_equal()
        self.writers[0].verify(self, redis)


if __name__ == "__main__":
    unittest.main()
