"""What clients of a site that is cut off are told, through a gateway that moves and one that stays,
and what becomes of their writes in a stall."""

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


class Stall(HttpCase):
    local = "pbft"
    sites = 1
    clients = ("strict",)

    def test_a_resend_and_a_write_behind_its_timeout_are_not_executed(self):
        http = free_ports(1)[0]
        port = self.cluster.start_gateway(0, "strict", "--write-timeout", "2s", "--http", str(http))
        wait_for("the gateway is ready", lambda: fetch(http, "/ready")[0] == 200)
        waiting = self.enterContext(Redis("127.0.0.1", port, PATIENCE_S))
        waiting.command("SET", "count", 0)
        for server in 2, 3:
            self.cluster.kill_server(0, server)
        waiting.send([("SET", "sent", 1)])
        with self.assertRaises(TimeoutError), Redis("127.0.0.1", port, 3) as impatient:
            impatient.command("INCR", "count")
        waiting.send([("SET", "queued", 1)])
        resending = self.enterContext(Redis("127.0.0.1", port, PATIENCE_S))
        resending.send([("INCR", "count")])
        for server in 2, 3:
            self.cluster.start_server(0, server)
        self.assertIn("CLUSTERDOWN", str(waiting.receive(2)[1]))
        self.assertEqual(waiting.command("EXISTS", "queued"), 0)
        # The original may have missed its window, in which case the resend takes its place.
        self.assertRegex(str(resending.receive(1)[0]), "^1$|UNKNOWN|CLUSTERDOWN")
        self.assertLessEqual(int(waiting.command("GET", "count")), 1)


if __name__ == "__main__":
    unittest.main()
