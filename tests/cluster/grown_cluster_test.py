"""A cluster grows from one site to three. Its first site is then lost with all its files, and is
rebuilt on clean machines from backups of its key folders."""

import shutil
import signal
import unittest

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase, Redis, wait_for
from site_loss_case import is_served

FIRST_SITE = [(0, server) for server in range(4)]


class GrownCluster(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1
    clients = ("without-chain",)

    @classmethod
    def start(cls):
        shutil.copytree(cls.cluster.keys, cls.directory / "backup")
        cls.cluster.start()

    def ask(self, port, *words):
        wait_for("the gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            return redis.command(*words)

    def add_site(self, name, *more):
        address = new_address()
        command = self.cluster.command("cluster add-site", "--name", name, "--protocol", "single",
                                       "--address", address, "--out", "new", *more)
        self.cluster.follow(command)
        self.joined.append(f"joined-{address.split(':')[1]}")

    def grow(self):
        self.add_site("west")
        self.add_site("north", "--set", "site_faults=1")

    def lose_first_site(self):
        self.cluster.kill_servers(FIRST_SITE)
        for server in FIRST_SITE:
            self.cluster.wipe_server(*server)

    def rebuild_first_site(self, backup, name):
        """Returns the port of a new gateway of that site, with that client's key and no chain."""
        cluster, machines = self.cluster, self.directory / name
        shutil.copytree(self.directory / backup, machines)
        usual = cluster.file, cluster.keys
        cluster.keys = machines
        for site, server in FIRST_SITE:
            cluster.file = shutil.copy(usual[0], machines / f"server-{server}.toml")
            cluster.start_server(site, server)
        cluster.file = shutil.copy(usual[0], machines / "gateway.toml")
        port = cluster.start_gateway(0, name)
        cluster.file, cluster.keys = usual
        return port

    def signal_other_sites(self, number):
        for name in self.joined:
            self.cluster.signal_process(name, number)

    def test_no_acknowledged_write_is_lost(self):
        cluster, self.joined = self.cluster, []
        informed = cluster.gateway_ports[0]
        self.assertEqual(self.ask(informed, "INCR", "count"), 1)
        self.grow()
        for count in range(2, 10):
            self.assertEqual(self.ask(informed, "INCR", "count"), count)
        cluster.wait_settled(2)
        self.assertTrue((cluster.folder("server-0-0") / "cluster.chain").exists())

        # The backup has no chain, and at first nobody can offer one.
        self.lose_first_site()
        self.signal_other_sites(signal.SIGSTOP)
        uninformed = self.rebuild_first_site("backup", "without-chain")
        wait_for("the gateway listens", lambda: self.listens(uninformed))
        for port in uninformed, informed:
            self.assertFalse(is_served(port, "GET", "count"))
        self.assertIn("has been founded already", cluster.ask("cluster found", code=3)["error"])

        self.signal_other_sites(signal.SIGCONT)
        wait_for("status asks for a readmission", lambda: cluster.health()[1]["sites_to_readmit"] == [0])
        cluster.change("cluster readmit", "--site", "amsterdam")
        self.assertEqual(self.ask(informed, "INCR", "count"), 10)
        self.assertEqual(self.ask(uninformed, "INCR", "count"), 11)
        cluster.wait_settled(3)


if __name__ == "__main__":
    unittest.main()
