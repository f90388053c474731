"""A site serves 1,000 clients at once, with one key or with a key for each."""

import unittest

from cluster_case import wait_for
from crowd_case import GATEWAY, CrowdCase

COUNT = 1000


class ManyGateways(CrowdCase):
    local = "pbft"
    clients = tuple(f"app{number}" for number in range(COUNT))

    def serve(self, count, *clients):
        wait_for("earlier clients have left", lambda: max(self.counters("net.clients")) < 10)
        with self.redis() as redis:
            redis.command("DEL", "many")
            self.assertEqual(self.start_crowd(count, *clients), ["OK"] * COUNT)
            self.assertEqual(redis.command("GET", "many"), str(COUNT).encode())
        wait_for("all reach every server", lambda: min(self.counters("net.clients")) > COUNT)
        self.assertNotIn("clients_refused", str(self.cluster.health()[1]["problem_codes"]))
        for server in range(4):
            self.assertNotRegex(self.cluster.log(0, server), "no room|cut off")

    def test_with_one_key(self):
        self.serve(COUNT, GATEWAY)

    def test_with_many_keys(self):
        self.serve(1, *self.clients)


if __name__ == "__main__":
    unittest.main()
