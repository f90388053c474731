"""Bits flip in the stored records of running and stopped servers. No client sees a wrong value, no
server stops or loses its vote, and the servers repair each other."""

import socket
import subprocess
import unittest

from cluster_case import PATIENCE_S, ClusterCase, LoadedCase, wait_for

KEYS = 3000
SERVERS = [(0, server) for server in range(4)]


def value(key):
    return f"<value of {key}>".encode().ljust(3000, b".")


def flip_a_bit_of(key, data):
    """In every copy of that value, of which one is live. The file may be in use."""
    flipped = 0
    for file in data.glob("*.records"):
        try:
            with open(file, "r+b", buffering=0) as opened:
                content = opened.read()
                at = content.find(value(key))
                while at >= 0:
                    opened.seek(at + 100)
                    flipped += opened.write(b"/")
                    at = content.find(value(key), at + 1)
        except FileNotFoundError:
            pass  # the server has just dropped it
    return flipped


class BitRot(LoadedCase):
    local = "pbft"
    sites = 1
    ordering = ("checkpoint_interval = 16",)
    OPTIONS = ("--cache", "0B", "--scrub-interval", "2s")

    @classmethod
    def start(cls):
        cls.cluster.start()
        cls.cluster.kill_servers(SERVERS)
        for server in SERVERS:
            cls.cluster.start_server(*server, more=cls.OPTIONS)
        wait_for("the gateway listens", lambda: cls.listens(cls.cluster.gateway_ports[0]))
        with cls.redis() as redis:
            for first in range(0, KEYS, 50):
                redis.pipeline([("SET", key, value(key)) for key in range(first, first + 50)])
            for number in range(40):
                redis.command("SET", "past a checkpoint", number)

    def verify(self, server):
        return subprocess.run(
            [self.cluster.steward, "verify", "--data", str(self.cluster.data(*server))],
            capture_output=True, text=True, timeout=PATIENCE_S, check=False)

    def read_all(self):
        with self.redis() as redis:
            for first in range(0, KEYS, 100):
                keys = range(first, first + 100)
                self.assertEqual(redis.command("MGET", *keys), [value(key) for key in keys])

    def all_are_repaired(self):
        """Each has finished a whole scrub since now, and found nothing."""
        before = {one.id: one.records["scrubs"] for one in self.wait_equal().values()}

        def scrubbed():
            now = self.equal()
            return now and all(
                one.records["damaged_ranges"] == 0 and not one.silent
                and abs(one.records["scrubs"] - before[one.id]) >= 2 for one in now.values())

        wait_for("all have scrubbed their records and vote", scrubbed)
        for server in SERVERS:
            self.assertNotIn("has forgotten", self.cluster.log(*server))
            self.assertEqual(self.cluster.stop_server(*server), 0)
            result = self.verify(server)
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn("are intact", result.stdout)
            self.cluster.start_server(*server, more=self.OPTIONS)
            wait_for("all vote and hear each other", lambda: self.connected() and not any(
                one.silent for one in self.cluster.status().values()))
        self.wait_equal()

    def test_three_of_four_under_load(self):
        self.write_at([0])
        processes = [self.cluster.pid(*server) for server in SERVERS]
        for read_at_once in (False, True):
            for number, server in enumerate(SERVERS[:3]):
                for key in range(100 * number + 50 * read_at_once, KEYS, 500):
                    self.assertGreater(flip_a_bit_of(key, self.cluster.data(*server)), 0)
            if read_at_once:
                self.read_all()
            self.progress(200)
        self.stop_writers()
        self.read_all()
        with self.redis() as redis:
            self.writers[0].verify(self, redis)
        self.cluster.check_alive()
        self.assertEqual([self.cluster.pid(*server) for server in SERVERS], processes)
        self.all_are_repaired()
        for server in SERVERS[:3]:
            self.assertIn("damaged", self.cluster.log(*server))

    def test_lost_files_of_a_stopped_server(self):
        victim = SERVERS[3]
        self.assertIn("stop it first", self.verify(victim).stderr)
        self.cluster.stop_server(*victim)
        for file in self.cluster.data(*victim).glob("*.records"):
            file.unlink()
        result = self.verify(victim)
        self.assertEqual(result.returncode, 1)
        self.assertIn("start the server as usual", result.stderr)
        self.cluster.start_server(*victim, more=self.OPTIONS)
        self.read_all()
        self.all_are_repaired()

    def test_status_says_when_they_were_scrubbed(self):
        wait_for("the cluster is healthy", lambda: self.cluster.health()[0] == 0)
        wait_for("status tells of the scrubs", lambda: "last finished a scrub of their records"
                 in self.cluster.run_as("operator", "status"))


class BitRotInTheOnlyServer(ClusterCase):
    sites = 1
    ordering = ("checkpoint_interval = 16",)

    def test_it_serves_the_rest_and_exits_when_a_request_meets_the_damage(self):
        cluster = self.cluster
        redis = self.enterContext(self.redis())
        redis.pipeline([("SET", key, value(key)) for key in range(300)])
        for number in range(40):
            redis.command("SET", "past a checkpoint", number)
        cluster.stop_server(0, 0)
        self.assertGreater(flip_a_bit_of(7, cluster.data(0, 0)), 0)
        cluster.start_server(0, 0)
        wait_for("status advises a backup", lambda: any(
            "no other copy" in problem for problem in cluster.health()[1]["problems"]))
        self.assertEqual(redis.command("GET", 8), value(8))

        with socket.create_connection(("127.0.0.1", cluster.gateway_ports[0])) as reader:
            reader.sendall(b"GET 7\r\n")
            wait_for("the server exits", lambda: cluster.ended(0, 0) is not None)
        self.assertIn("restore a backup", cluster.log(0, 0))


if __name__ == "__main__":
    unittest.main()
