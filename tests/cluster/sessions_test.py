"""Gateways that share a key, large answers beside small writes, and a follower that hangs."""

import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import PATIENCE_S, ClusterCase, Redis, wait_for

LARGE = b"x" * 500_000


def ask(port, times, *command):
    with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
        return [redis.command(*command) for _ in range(times)]


class Sessions(ClusterCase):
    local = "pbft"
    sites = 1
    gateway_options = ("--local-reads",)  # A linearizable read is ordered if it takes long.

    @classmethod
    def start(cls):
        cls.cluster.start()
        second = cls.cluster.start_gateway(0, f"gateway-{cls.cluster.sites[0]}")
        cls.ports = (cls.cluster.gateway_ports[0], second)
        wait_for("the gateways listen", lambda: all(map(cls.listens, cls.ports)))

    def count_beside_readers(self, port, readers):
        """Each INCR, through either gateway, is executed once and gets its own result."""
        ask(port, 1, "SET", "large", LARGE)
        with ThreadPoolExecutor(readers + 4) as pool:
            reads = [pool.submit(ask, port, 2, "GET", "large") for _ in range(readers)]
            counts = [pool.submit(ask, one, 25, "INCR", self.id()) for one in self.ports * 2]
        self.assertEqual(sorted(n for one in counts for n in one.result()), list(range(1, 101)))
        self.assertTrue(all(one.result() == [LARGE] * 2 for one in reads))

    def test_large_results_in_the_order_cost_no_write(self):
        self.count_beside_readers(self.ports[1], 30)

    def test_large_reads_are_not_ordered(self):
        for port in self.ports:  # Until agreed time ticks, idle gateways order barriers.
            ask(port, 1, "DEL", "large")
        before = self.client_updates()
        self.count_beside_readers(self.ports[0], 30)
        self.assertEqual(self.client_updates() - before, 101)

    def test_writes_go_on_whichever_follower_hangs(self):
        """tests/scenarios counts the time-outs."""
        for server in (1, 2, 3):
            counter = f"without {server}"
            ask(self.ports[0], 1, "SET", counter, "0")
            self.cluster.pause_server(0, server)
            try:
                began = time.monotonic()
                self.assertEqual(ask(self.ports[0], 50, "INCR", counter)[-1], 50)
                print(f"50 writes without server {server}: {time.monotonic() - began:.1f} s")
            finally:
                self.cluster.resume_server(0, server)
            self.wait_equal()


if __name__ == "__main__":
    unittest.main()
