"""An update that does not end: servers say so and stop, and the manual's recipe saves the data."""

import os
import re
import subprocess
import unittest

from cluster_case import PATIENCE_S, Cluster, ClusterCase, Redis, wait_for
from demolib.cluster import free_ports
from monitored_case import fetch

ENDLESS = "an endless update"
HANGING = [os.environ["LYING_SERVER"], "--hang-on", ENDLESS]
WRITES = 20


class Stuck(ClusterCase):
    sites = 1

    @classmethod
    def start(cls):
        cls.cluster.start({server: HANGING for server in cls.cluster.live_servers()})

    def holders(self):
        return [(0, server) for server in range(self.cluster.servers_at(0))
                if not self.cluster.is_trusted_node(0, server)]

    def start_holders(self, *more):
        """Returns the HTTP port of the last one."""
        for holder, port in zip(self.holders(), free_ports(len(self.holders()))):
            self.cluster.start_server(*holder, HANGING, more=("--http", str(port), *more))
        return port

    def expect_stuck_and_stop(self, times):
        cluster = self.cluster
        for holder in self.holders():
            wait_for("the log says so",
                     lambda: cluster.log(*holder).count("stuck in one step for 3 s") == times)
        code, report = cluster.health()
        self.assertEqual((code, report["healthy"]), (5, False))
        self.assertRegex("\n".join(report["problems"]), "stuck in one step.*docs/recovery.md")
        for _, server in self.holders():
            self.assertGreaterEqual(report["servers"][server]["stuck_s"], 3)
        for holder in self.holders():
            self.assertEqual(cluster.stop_server(*holder), 0)

    def restore_into_new_cluster(self, snapshot):
        (self.directory / "new").mkdir()
        new = Cluster(self.cluster.steward, self.directory / "new", "paxos", "single", 1, False)
        self.addCleanup(new.stop)
        new.write_file()
        new.make_keys()
        new.start_server(0, 0)
        new.run_as("operator", "restore", snapshot)
        port = new.start_gateway(0, "gateway-amsterdam")
        wait_for("the new gateway listens", lambda: self.listens(port))
        return Redis("127.0.0.1", port, timeout_s=PATIENCE_S)

    def test_the_data_outlasts_an_endless_update(self):
        cluster = self.cluster
        wait_for("the gateway listens", lambda: self.listens(cluster.gateway_ports[0]))
        with Redis("127.0.0.1", cluster.gateway_ports[0], timeout_s=0.5) as impatient:
            with self.redis() as redis:
                for _ in range(WRITES):
                    redis.command("INCR", "count")
            with self.assertRaises(OSError):
                impatient.command("SET", "key", ENDLESS)
        self.expect_stuck_and_stop(1)

        port = self.start_holders()
        wait_for("the metric rises",
                 lambda: re.search(r"\nsteward_stuck_seconds [1-9]", fetch(port, "/metrics")[1]))
        self.assertIn("is stuck", fetch(port, "/ready")[1])
        self.expect_stuck_and_stop(2)

        self.start_holders("--frozen")
        wait_for("the servers have replayed their logs", lambda: all(
            "--frozen" in getattr(cluster.status().get(holder), "silent", "")
            for holder in self.holders()))
        snapshot = str(self.directory / "snapshot")
        subprocess.run([cluster.steward, "backup", "--cluster", cluster.file, "--keys",
                        cluster.folder("client-operator"), "--snapshot", snapshot, "--allow-stale"],
                       timeout=PATIENCE_S, check=True)
        with self.restore_into_new_cluster(snapshot) as redis:
            self.assertEqual(redis.command("INCR", "count"), WRITES + 1)


if __name__ == "__main__":
    unittest.main()
