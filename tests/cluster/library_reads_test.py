"""The scripts of a library client that may only read cost it no result of a write."""

import os
import signal
import subprocess
import time
import unittest

from cluster_case import ClusterCase

JOBS = 5
# The library packs small requests together, and a pack has a bounded result.
PADDING = "x" * 8200
POP = f"EVAL\treturn {{redis.call('LPOP', KEYS[1])}}\t1\tjobs\t{PADDING}\n"
READ = f"EVAL_RO\tlocal v = redis.call('GET', KEYS[1]) return {{v, v, v, v}}\t1\tlarge\t{PADDING}\n"


class StalledClient(ClusterCase):
    sites = 1
    clients = ("app",)

    def test_large_reads_evict_no_job(self):
        cluster = self.cluster
        cluster.scripts("--allow", "all")
        redis = self.enterContext(self.redis())
        redis.command("SET", "large", "x" * 500_000)
        redis.pipeline([("LPUSH", "jobs", "j" * 100_000)] * JOBS)
        client = self.enterContext(subprocess.Popen(
            [os.environ["LIBRARY_CLIENT"], cluster.file, cluster.folder("client-app"), "app", "0"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(client.kill)
        print("INCR\tconnected\n", file=client.stdin, flush=True)
        self.assertEqual(client.stdout.readline(), "+1\n")

        # The pauses only make it likely that the replies pile up at the server.
        cluster.pause_server(0, 0)
        print((POP + 7 * READ) * JOBS, file=client.stdin, flush=True)
        time.sleep(0.3)
        client.send_signal(signal.SIGSTOP)
        cluster.resume_server(0, 0)
        time.sleep(2)
        client.send_signal(signal.SIGCONT)

        self.assertEqual({client.stdout.readline() for _ in range(8 * JOBS)}, {"+\n"})
        self.assertEqual(redis.command("LLEN", "jobs"), 0)


if __name__ == "__main__":
    unittest.main()
