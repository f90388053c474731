"""Keys are missing from their deadline on, and TIME does not go back, although agreed time lags."""

import os
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import PATIENCE_S, ClusterCase

STEP = """local t = redis.call('TIME') local now = t[1] * 1000 + t[2] / 1000
return now - (redis.call('GETSET', 'last', now) or now)"""


class OwnTime(ClusterCase):
    local = "pbft"
    sites = 1
    clients = ("program",)

    def test_a_session_stays_expired_while_the_leader_hangs(self):
        leader = (0, self.cluster.status()[0, 0].local_view % 4)
        with self.redis() as redis:
            redis.command("READONLY")  # A linearizable read might wait for the next leader.
            redis.command("SET", "s", "user", "PX", "300")
            self.cluster.pause_server(*leader)
            self.addCleanup(self.cluster.resume_server, *leader)
            time.sleep(0.3)
            self.assertEqual(redis.pipeline([("GET", "s"), ("PTTL", "s")]), [None, -2])
            self.assertEqual(redis.pipeline([("GET", "s"), ("EXPIRE", "s", "3600"), ("TTL", "s")]),
                             [None, 0, -2])

    def test_a_counter_begins_anew_right_after_its_deadline(self):
        with self.redis() as redis:
            for _ in range(10):
                redis.command("SET", "n", "5", "PX", "1")
                time.sleep(0.002)
                self.assertEqual(redis.command("INCR", "n"), 1)

    def test_a_counter_of_the_client_library_does_so_too(self):
        arguments = [os.environ["LIBRARY_CLIENT"], self.cluster.file,
                     self.cluster.folder("client-program"), "program", "0"]
        with subprocess.Popen(arguments, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              text=True) as library:
            for line, reply in [("SET\tm\t5\tPX\t1", "+OK"), ("INCR\tm", "+1")] * 10:
                print(line, end="\n\n", file=library.stdin, flush=True)
                self.assertEqual(library.stdout.readline().strip(), reply)
                time.sleep(0.002)

    def test_time_does_not_go_back_between_concurrent_scripts(self):
        def least_step(padding):
            with self.redis() as redis:
                return min(redis.command("EVAL", STEP, "0", padding) for _ in range(25))

        self.cluster.scripts("--allow", "all")
        # Large requests travel by themselves, and so overtake packs that are still gathering.
        with ThreadPoolExecutor(16) as pool:
            steps = pool.map(least_step, ["", "x" * 10_000] * 8, timeout=PATIENCE_S)
            self.assertGreaterEqual(min(steps), 0)


if __name__ == "__main__":
    unittest.main()
