"""A cluster grows from one site to three. Its first site is then lost with all its files, and is
rebuilt on clean machines from backups of its key folders."""

import shutil
import signal
import subprocess
import unittest

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase, ClusterError, Redis, wait_for

FIRST_SITE = [(0, server) for server in range(4)]


class GrownCluster(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1
    clients = ("without-chain", "with-chain")

    @classmethod
    def start(cls):
        for copy in "forgotten", "ceremony", "safe/of/keys":
            shutil.copytree(cls.cluster.keys, cls.directory / copy)
        cls.cluster.start()

    def ask(self, port, *words):
        wait_for("the gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            return redis.command(*words)

    def add_site(self, name, *more):
        """The operator's --keys is a whole directory of `steward keygen`."""
        address = new_address()
        command = self.cluster.command("cluster add-site", "--name", name, "--protocol", "single",
                                       "--address", address, "--out", "new", *more)
        command[command.index("--keys") + 1] = "ceremony"
        said = self.cluster.follow(command)
        self.joined.append(f"joined-{address.split(':')[1]}")
        return said

    def chains_in(self, directory):
        """The content of each chain file below the directory, by the name of its folder."""
        return {file.parent.name: file.read_bytes()
                for file in (self.directory / directory).rglob("cluster.chain")}

    def grow(self):
        cluster = self.cluster
        subprocess.run([cluster.steward, "keygen", "--cluster", cluster.file, "--out",
                        self.directory / "safe/other-cluster"], check=True, capture_output=True)
        for wrong, reason in ("safe/other-cluster", "no key folder"), ("missing", "cannot search"):
            with self.assertRaisesRegex(ClusterError, reason):
                self.add_site("west", "--key-backup", wrong)
        self.assertFalse((self.directory / "new").exists())

        said = self.add_site("west", "--key-backup", "safe")
        self.assertIn("\n  safe/of/keys/server-0-3\n", said)
        self.assertIn("into every other backup of a key folder", said)
        chain = cluster.file.with_suffix(".chain").read_bytes()
        expected = {folder.name: chain for folder in (self.directory / "forgotten").iterdir()
                    if folder.is_dir()}
        self.assertEqual(self.chains_in("safe/of/keys"), expected)
        self.assertEqual(self.chains_in("ceremony"), expected)
        self.assertEqual(self.chains_in("safe/other-cluster"), {})

        self.assertNotIn("backup", self.add_site("north", "--set", "site_faults=1"))
        self.assertEqual(self.chains_in("ceremony"), expected)

    def lose_first_site(self):
        self.cluster.kill_servers(FIRST_SITE)
        for server in FIRST_SITE:
            self.cluster.wipe_server(*server)

    def rebuild_first_site(self, backup, name):
        """Returns the port of a new gateway of that site, with that client's key and no chain."""
        cluster, machines = self.cluster, self.directory / name
        shutil.copytree(self.directory / backup, machines)
        (machines / f"client-{name}/cluster.chain").unlink(missing_ok=True)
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

        # No command has seen this backup, and at first nobody can offer the chain. A gateway that
        # knows the epoch waits for the right answer, although the rebuilt servers give another one.
        self.lose_first_site()
        self.signal_other_sites(signal.SIGSTOP)
        uninformed = self.rebuild_first_site("forgotten", "without-chain")
        self.assertIsNone(self.ask(uninformed, "GET", "count"))
        with self.assertRaises(TimeoutError), Redis("127.0.0.1", informed, timeout_s=6) as redis:
            redis.command("GET", "count")
        self.signal_other_sites(signal.SIGCONT)
        self.assertEqual(self.ask(informed, "INCR", "count"), 10)
        cluster.wait_settled(2)
        self.assertEqual(self.ask(uninformed, "INCR", "count"), 11)

        # The first add-site has updated this backup, so even the first answer is right.
        self.lose_first_site()
        self.signal_other_sites(signal.SIGSTOP)
        uninformed = self.rebuild_first_site("safe/of/keys", "with-chain")
        wait_for("the gateway listens", lambda: self.listens(uninformed))
        with self.assertRaises(TimeoutError), Redis("127.0.0.1", uninformed, timeout_s=6) as redis:
            redis.command("GET", "count")
        self.signal_other_sites(signal.SIGCONT)
        self.assertEqual(self.ask(uninformed, "INCR", "count"), 12)
        cluster.wait_settled(2)

        # Any change updates the backups that it is given, but only once it is finished.
        backup = "--key-backup", "forgotten/server-0-0"
        cluster.ask("cluster set", "timeouts.fair=30s", "--no-wait", *backup)
        self.assertEqual(self.chains_in("forgotten"), {})
        self.assertEqual(cluster.ask("cluster resume", *backup)["updated_key_folders"], [backup[1]])
        self.assertEqual(list(self.chains_in("forgotten")), ["server-0-0"])


if __name__ == "__main__":
    unittest.main()
