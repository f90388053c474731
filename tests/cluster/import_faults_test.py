"""The slower cases of `steward import`: timeouts, expiry, its memory, and other kinds of cluster."""

import os
import unittest

from cluster_case import wait_for
from import_case import BAD_INPUT, COPYING, ImportCase, free_ports, repeat


class Faults(ImportCase):
    def test_a_write_gets_no_answer(self):
        source = self.start_redis()
        repeat(source, 40_000, "'RPUSH'", "'queue'", "i")
        address = self.relay(source, 20 * 1024, COPYING, lambda: self.cluster.pause_server(0, 0))
        running = self.start_steward("import", address, "--timeout", "10s")
        has_timed_out = any("begin again" in line for line in running.stdout)
        self.cluster.resume_server(0, 0)
        said = running.stdout.read()
        self.assertEqual((has_timed_out, running.wait()), (True, 0), said)
        self.assert_same(source, self.target)

    def test_keys_expire_meanwhile(self):
        source = self.start_redis()
        repeat(source, 500, "'SET'", "'lasting' .. i", "i")
        repeat(source, 20_000, "'SET'", "i", "i", "'PX'", "math.ceil(i / 2)")
        repeat(source, 20_000, "'RPUSH'", "'queue'", "i")
        source.command("EXPIRE", "queue", 10)

        def await_expiry():
            wait_for("the keys expire", lambda: source.command("DBSIZE") == 500)

        self.steward("import", self.relay(source, 18 * 1024, COPYING, await_expiry))
        await_expiry()
        self.assert_same(source, self.target)

    def peak_mib(self, origin):
        running = self.start_steward("import", origin)
        said = running.stdout.read()
        _, status, usage = os.wait4(running.pid, 0)
        self.assertEqual(status, 0, said)
        return usage.ru_maxrss >> 10

    def test_memory_does_not_grow_with_a_key(self):
        source = self.start_redis()
        peaks = []
        for count in 100, 1500:
            repeat(source, count, "'HSET'", "'large'", "i", "string.rep('x', 100000)")
            peaks.append(max(map(self.peak_mib, (source.address, self.rewrite(source)))))
        self.assertLess(peaks[1], peaks[0] + 50)

    def test_a_node_of_a_redis_cluster(self):
        source = self.start_redis("--cluster-enabled", "yes", "--cluster-port", *free_ports(1),
                                  "--cluster-require-full-coverage", "no")
        source.command("CLUSTER", "ADDSLOTS", *(source.command("CLUSTER", "KEYSLOT", key) for key in "ab"))
        wait_for("the node serves", lambda: b"cluster_state:ok" in source.command("CLUSTER", "INFO"))
        self.run_all(source, ("SET", "a", 1), ("SADD", "b", 1))
        self.assertIn("--shard", self.steward("import", source.address, code=BAD_INPUT))
        self.steward("import", source.address, "--shard")
        self.assert_same(source, self.target)


class WithAccountability(ImportCase):
    local = "pbft"
    top = ("accountability = true",)

    def test_all_types_arrive(self):
        source = self.start_redis()
        self.fill(source)
        repeat(source, 5000, "'SADD'", "'set' .. i", "i")
        self.steward("import", source.address)
        for redis in source, self.target:
            self.assertEqual(redis.command("DEL", *(f"set{i + 1}" for i in range(5000))), 5000)
        self.assert_same(source, self.target)


if __name__ == "__main__":
    unittest.main()
