"""The record files follow the live data, whatever clients send."""

import threading
import unittest

from cluster_case import ClusterCase, wait_for

MIB = 1 << 20
KEYS = 1000
VALUE = b"to be deleted".ljust(8000, b".")


class DiskSpace(ClusterCase):
    sites = 1

    def files(self):
        return list(self.cluster.data(0, 0).glob("*.records"))

    def used(self):
        try:
            return sum(file.stat().st_blocks * 512 for file in self.files())
        except FileNotFoundError:
            return self.used()

    def holds_a_value(self):
        try:
            return any(VALUE[:20] in file.read_bytes() for file in self.files())
        except FileNotFoundError:
            return True

    def watch_peak(self, done, peaks):
        while not done.wait(0.02):
            peaks.append(self.used())

    def test_is_bounded_under_appends_and_returns_after_flushall(self):
        done, peaks = threading.Event(), []
        watcher = threading.Thread(target=self.watch_peak, args=(done, peaks))
        watcher.start()
        self.addCleanup(watcher.join)
        self.addCleanup(done.set)
        with self.redis() as redis:
            redis.pipeline([("SET", key, VALUE) for key in range(KEYS)])
            for _ in range(8):  # each APPEND rewrites a chunk of 8 KiB, for a few bytes of log
                redis.pipeline([("APPEND", number % KEYS, "") for number in range(20_000)])
            done.set()
            self.assertGreater(self.cluster.status()[0, 0].counters["bytes.records_written"],
                               1024 * MIB)
            self.assertLess(max(peaks), 4 * KEYS * len(VALUE) + 512 * MIB)
            self.assertEqual(redis.command("GET", 7), VALUE)
            for number in range(130):
                redis.command("SET", "past a checkpoint", number)
            redis.command("FLUSHALL")
        wait_for("the space has returned", lambda: self.used() < MIB)
        wait_for("no file holds a deleted value", lambda: not self.holds_a_value())


if __name__ == "__main__":
    unittest.main()
