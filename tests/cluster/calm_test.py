"""Twelve servers and a thousand clients share this machine for ten minutes. They are all slow, but
none is slower than the others, so no leader and no link may be replaced."""

import subprocess
import time
import unittest

from cluster_case import ClusterCase

DURATION_S = 600
CONNECTIONS_OF_SITE = 334


class TwelveServers(ClusterCase):
    local = "pbft"
    shaped = True

    def load(self, port):
        process = subprocess.Popen(
            ["redis-benchmark", "-h", "127.0.0.1", "-p", str(port), "-t", "set", "-r", "10000",
             "-d", "200", "-c", str(CONNECTIONS_OF_SITE), "-l", "-q"], stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def test_overload_replaces_nobody(self):
        loads = [self.load(port) for port in self.cluster.gateway_ports]
        end = time.monotonic() + DURATION_S
        executed = 0
        while time.monotonic() < end:
            time.sleep(20)
            self.assertEqual([one.poll() for one in loads], [None] * len(loads))
            health = self.cluster.health()[1]
            self.assertEqual(health["replaced_for_slowness"], [])
            servers = [one for one in health["servers"] if one["reachable"]]
            self.assertEqual({(one["local_view"], one["wide_view"]) for one in servers}, {(0, 0)})
            before, executed = executed, max(one["updates_executed"] for one in servers)
            executed -= sum(one["counters"].get("server.clock: reported", 0) for one in servers)
            self.assertGreater(executed, before)


if __name__ == "__main__":
    unittest.main()
