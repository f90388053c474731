"""An operator learns that a server is ignored, and can hear it again, keep it or replace it."""

import os
import subprocess
import unittest

from changing_cluster import ChangingCluster, new_address
from cluster_case import ClusterCase, wait_for

CONVICT = 0


class Convict(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1

    def restart(self, server, *more, convicts=False):
        self.cluster.stop_server(0, server)
        if convicts:
            subprocess.run([os.environ["PLANT_EVIDENCE"], self.cluster.data(0, server),
                            str(CONVICT)], check=True)
        self.cluster.start_server(0, server, more=more)

    def expect_advice(self, server, words):
        start = f"server {self.cluster.label(0, server)} {words}"
        wait_for(f"status says: {start}", lambda: any(
            line.startswith(start) and line.endswith("--hear-convicted")
            for line in self.cluster.health()[1]["problems"]))

    def write(self):
        with self.redis() as redis:
            self.assertEqual(redis.command("SET", "key", "value"), b"OK")

    def test_the_operator_has_a_way_out(self):
        cluster = self.cluster
        name = cluster.member(0, CONVICT)["name"]
        wait_for("the gateway listens", lambda: self.listens(cluster.gateway_ports[0]))
        self.write()
        self.restart(1, convicts=True)
        self.expect_advice(1, "says that it ignores")
        for server in 2, 3:
            self.restart(server, convicts=True)
        self.expect_advice(CONVICT, "is ignored")
        self.write()

        cluster.stop_server(0, 3)
        self.assertEqual(cluster.health()[0], 5)
        for server in 1, 2:
            self.restart(server, "--hear-convicted")
        self.write()
        cluster.start_server(0, 3)
        for server in 1, 2:
            self.restart(server)
        self.write()
        wait_for("the others vote", lambda: not any(
            cluster.member(0, server).get("silent", True) for server in (1, 2, 3)))

        # The evidence outlives a change, even to a protocol that trusts its servers.
        said = cluster.change("cluster set", "site.amsterdam.protocol=paxos")
        self.assertIn(f"Nobody waits for server {name}", said)
        self.write()
        self.expect_advice(CONVICT, "is ignored")

        cluster.change("cluster replace-server", "--server", name, "--address", new_address())
        self.assertEqual([one["evidence"] for one in cluster.wait_settled(2)], [[]] * 4)
        self.write()


if __name__ == "__main__":
    unittest.main()
