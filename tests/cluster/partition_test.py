"""What clients of a site that is cut off are told, through a gateway that moves and one that stays."""

import unittest
from contextlib import suppress

from cluster_case import PATIENCE_S, Redis, wait_for
from demolib.cluster import free_ports
from monitored_case import HttpCase, fetch


class Partition(HttpCase):
    topology = ("shape = true", 'wide_latency = "1ms"')
    clients = ("staying",)

    def connect(self, port, timeout_s=PATIENCE_S):
        return self.enterContext(Redis("127.0.0.1", port, timeout_s))

    def logged(self, client, text):
        return text in (self.cluster.logs / f"gateway-of-{client}.log").read_text()

    def test_no_client_is_misled(self):
        http = free_ports(1)[0]
        port = self.cluster.start_gateway(2, "staying", "--stay", "--http", str(http))
        wait_for("the gateway is ready", lambda: fetch(http, "/ready")[0] == 200)
        east, moving = (self.connect(self.cluster.gateway_ports[site]) for site in (0, 2))
        local = self.connect(port)
        for value in range(10):
            east.command("SET", "access", value)
            self.assertEqual(local.command("GET", "access"), b"%d" % value)
        local.command("SET", "access", "granted")
        local.command("READONLY")

        self.cluster.cut(2)
        with suppress(TimeoutError), Redis("127.0.0.1", port, 2) as impatient:
            self.fail(impatient.command("SET", "access", "granted again"))
        east.command("SET", "access", "revoked")
        with self.assertRaises(TimeoutError):
            self.connect(port, 1).command("GET", "access")
        self.assertEqual(moving.command("INCR", "moves"), 1)
        self.assertEqual(moving.command("GET", "access"), b"revoked")
        self.assertTrue(self.logged("gateway-chennai", "moving from site chennai"))
        wait_for("the move is exported", lambda: self.value("chennai", "steward_gateway_away") == 1)
        wait_for("one gateway is ready", lambda: fetch(self.ports["chennai"], "/ready")[0] == 200)
        wait_for("the other is not", lambda: "no site that orders" in fetch(http, "/ready")[1])
        self.assertEqual(local.command("GET", "access"), b"granted")

        self.cluster.cut(2, heal=True)
        wait_for("the old write is refused", lambda: b"steward_refused_writes:0"
                 not in local.command("INFO", "steward") and local.command("GET", "moves"))
        wait_for("the gateway returns", lambda: self.value("chennai", "steward_gateway_away") == 0)
        wait_for("the other is ready", lambda: fetch(http, "/ready")[0] == 200)
        local.command("READWRITE")
        self.assertEqual(local.command("GET", "access"), b"revoked")
        self.assertEqual(moving.command("INCR", "moves"), 2)


if __name__ == "__main__":
    unittest.main()
