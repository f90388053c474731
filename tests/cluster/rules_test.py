"""A cluster that began with the rules of the first release, and goes on by newer ones."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import ClusterError, LoadedCase, wait_for

OLDEST_FORMAT = ord("4")
NEWEST = 10  # of the rules


class Rules(LoadedCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)
    keygen = ("--rules=0",)

    def format_of(self, server):
        """What the marks of its store say."""
        content = (self.cluster.data(0, server) / "STEWARD").read_bytes()
        formats = {content[slot + len("steward store ")] for slot in (0, 4096)}
        self.assertEqual(len(formats), 1)
        return formats.pop()

    def write_as(self, user):
        with self.redis() as client:
            client.command("CLIENT", "SETNAME", f"user{user}")
            client.command("DEL", "nothing")

    def followed(self):
        return {one.rules for one in self.cluster.status().values()}

    def test_operators_raise_them_once_all_servers_are_ready(self):
        cluster = self.cluster
        self.write_at([0])
        self.assertIn("4 of 4 servers follow rules 0", cluster.rules())
        with self.assertRaisesRegex(ClusterError, "steward rules --raise"):
            cluster.maxmemory("1GiB")
        cluster.graph("mark", "client:gateway-amsterdam/nobody")
        with self.assertRaisesRegex(ClusterError, "not told apart"):
            cluster.graph("mark", "client:gateway-amsterdam/no name")
        with ThreadPoolExecutor(50) as pool:
            list(pool.map(self.write_as, range(1000)))
        with self.assertRaisesRegex(ClusterError, "names are used up"):
            cluster.graph("mark", "client:gateway-amsterdam/user1000")
        cluster.stop_server(0, 3)
        with self.assertRaisesRegex(ClusterError, r"server amsterdam-\w+ \(0\.3 at"):
            cluster.rules("--raise")
        self.assertEqual(self.followed(), {0})
        self.assertEqual(self.format_of(0), OLDEST_FORMAT)
        cluster.start_server(0, 3)
        wait_for("all are connected", self.connected)

        self.assertIn(f"the cluster follows rules {NEWEST}", cluster.rules("--raise"))
        wait_for("all servers follow them", lambda: self.followed() == {NEWEST})
        self.assertEqual({self.format_of(server) for server in range(4)}, {OLDEST_FORMAT + NEWEST})
        self.assertIn("maxmemory is 1073741824", cluster.maxmemory("1GiB"))
        self.assertRegex(cluster.log(0, 3), rf"order of operator at sequence \d+: rules {NEWEST}")
        self.progress(5)

        for server in range(4):
            self.assertEqual(cluster.stop_server(0, server), 0)
            if server == 2:
                cluster.wipe_server(0, server)
            cluster.start_server(0, server)
            wait_for("it follows them again", lambda: len(self.followed()) == 1 and self.connected())
        wait_for("the store of one that takes the state is marked",
                 lambda: self.format_of(2) == OLDEST_FORMAT + NEWEST)
        self.stop_writers()
        self.wait_equal()
        self.assertEqual(self.followed(), {NEWEST})
        with self.redis() as redis:
            self.writers[0].verify(self, redis)


if __name__ == "__main__":
    unittest.main()
