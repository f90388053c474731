"""One site answers linearizable reads without ordering them. Its servers verify on several threads,
as they do on a large machine."""

import threading
import unittest

from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import Cluster
from demolib.resp import Redis


class ThreadedCluster(Cluster):
    def start_server(self, site, server, program=(), keys=None, more=()):
        super().start_server(site, server, program, keys, (*more, "--threads", "4"))


class QuorumReads(ClusterCase):
    cluster_type = ThreadedCluster
    local = "pbft"
    sites = 1
    clients = ("reader",)

    def test_reads_see_the_writes_of_another_gateway(self):
        port = self.cluster.start_gateway(0, "reader")
        self.addCleanup(self.cluster.kill_gateway, "reader")
        wait_for("the second gateway listens", lambda: self.listens(port))
        stale = []

        def write_and_read(key):
            with self.redis() as writer, Redis("127.0.0.1", port, PATIENCE_S) as reader:
                for _ in range(100):
                    written = writer.command("INCR", key)
                    stale.append(int(reader.command("GET", key) or 0) < written)

        threads = [threading.Thread(target=write_and_read, args=(f"n{i}",)) for i in range(4)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(stale, [False] * 400)

    def test_reads_order_nothing_with_a_server_down(self):
        self.cluster.stop_server(0, 3)
        self.addCleanup(self.cluster.start_server, 0, 3)
        with self.redis() as redis:
            redis.command("SET", "greeting", "hello")

            # A busy machine can make a read time out, after which it is rightly ordered.
            def orders_nothing():
                before = self.client_updates()
                for _ in range(20):
                    self.assertEqual(redis.command("GET", "greeting"), b"hello")
                return self.client_updates() == before

            wait_for("twenty reads need no update", orders_nothing)


if __name__ == "__main__":
    unittest.main()
