"""In flat PBFT with cross-site answers, the clients of the Byzantine server get right answers."""

import os
import unittest

from cluster_case import ClusterCase, wait_for

BYZANTINE_SITE = 2


class ByzantineOwnSite(ClusterCase):
    wide = "pbft"
    sites = 4
    top = ("cross_site_answers = true",)

    @classmethod
    def start(cls):
        cls.cluster.start({(BYZANTINE_SITE, 0): [os.environ["LYING_SERVER"]]})

    @staticmethod
    def fact(redis, name):
        lines = redis.command("INFO", "steward").decode().splitlines()
        return int(dict(line.split(":", 1) for line in lines if ":" in line)[name])

    def write_and_read(self, redis, key):
        for number in range(1, 11):
            self.assertEqual(redis.command("INCR", key), number)
            self.assertEqual(redis.command("GET", key), str(number).encode())

    def test_its_gateway_answers_rightly_and_counts_the_wrong_answers(self):
        with self.redis(BYZANTINE_SITE) as redis:
            self.write_and_read(redis, "beside the Byzantine server")
            self.assertEqual(self.fact(redis, "steward_servers"), 4)
            wait_for("the gateway notices", lambda: self.fact(redis, "steward_wrong_answers") > 0)

    def test_wait_counts_the_rest_of_a_quorum(self):
        with self.redis() as redis:
            self.assertEqual(redis.pipeline([("SET", "a", 1), ("WAIT", 1, 0), ("WAIT", 9, 0)]), [b"OK", 2, 2])

    def test_its_gateway_goes_on_without_it(self):
        self.cluster.kill_server(BYZANTINE_SITE, 0)
        self.addCleanup(self.cluster.start_server, BYZANTINE_SITE, 0, [os.environ["LYING_SERVER"]])
        with self.redis(BYZANTINE_SITE) as redis:
            self.write_and_read(redis, "without the Byzantine server")


if __name__ == "__main__":
    unittest.main()
