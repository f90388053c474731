"""A library client's reads are linearizable unless it asks for local ones, and its scripts that may
only read cost it no result of a write."""

import os
import select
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


def send(client, *words):
    print(*words, sep="\t", end="\n\n", file=client.stdin, flush=True)


def ask(client, *words):
    send(client, *words)
    return client.stdout.readline().strip()


class LibraryCase(ClusterCase):
    clients = ("app",)

    def start_client(self, site, *options):
        client = self.enterContext(subprocess.Popen(
            [os.environ["LIBRARY_CLIENT"], self.cluster.file, self.cluster.folder("client-app"), "app",
             str(site), *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(client.kill)
        return client


class KindsOfRead(LibraryCase):
    topology = ("shape = true", 'wide_latency = "5ms"')

    def test_default_reads_miss_no_write_and_local_ones_go_on_in_a_partition(self):
        writer = self.enterContext(self.redis(1))
        default, local = self.start_client(2), self.start_client(2, "--local-reads")
        for value in range(10):
            writer.command("SET", "access", value)
            self.assertEqual(ask(default, "GET", "access"), f"+{value}")
        self.assertEqual(ask(local, "SET", "access", "granted"), "+OK")

        self.cluster.cut(2)
        writer.command("SET", "access", "revoked")
        send(default, "GET", "access")
        self.assertEqual(ask(local, "GET", "access"), "+granted")
        self.assertEqual(select.select([default.stdout], [], [], 1)[0], [])
        self.cluster.cut(2, heal=True)
        self.assertEqual(default.stdout.readline(), "+revoked\n")


class StalledClient(LibraryCase):
    sites = 1

    def test_large_reads_evict_no_job(self):
        cluster = self.cluster
        cluster.scripts("--allow", "all")
        redis = self.enterContext(self.redis())
        redis.command("SET", "large", "x" * 500_000)
        redis.pipeline([("LPUSH", "jobs", "j" * 100_000)] * JOBS)
        client = self.start_client(0)
        self.assertEqual(ask(client, "INCR", "connected"), "+1")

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
