"""One client cannot harm the others. While one does its worst, another writes one small value after
the other. Each acknowledged write is counted, and no leader may be replaced. How long the other
waits depends on the machine, so `tools/bench fairness` measures that."""

import os
import unittest

from cluster_case import ClusterCase, wait_for

from demolib import greedy
from demolib.greedy import HALF_A_MEGABYTE


class FairnessCase(ClusterCase):
    """The greedy one is at the gateway of site 0; the other beside it, and then at another one."""

    local = "pbft"
    clients = ("other", "flood", "repeats")
    seconds = 2  # for which the other writes at each gateway

    @classmethod
    def start(cls):
        cls.cluster.start()
        cls.port = cls.cluster.gateway_ports[0]
        cls.ports = [cls.port, cls.cluster.start_gateway(0, "other")]
        for port in cls.ports:
            wait_for("the gateway listens", lambda port=port: cls.listens(port))

    def setUp(self):
        self.asker = self.enterContext(self.redis())
        greedy.reset(self.asker)
        self.views = self.views_now()

    def views_now(self):
        return {at: (one.local_view, one.wide_view) for at, one in self.wait_equal().items()}

    def write_modestly(self):
        before = self.counter("other")
        writes = sum(len(greedy.modest_writes(port, self.seconds)) for port in self.ports)
        self.assertEqual(self.counter("other"), before + writes)

    def write_beside(self, load, errors=()):
        """How many rounds the greedy one had answered."""
        with load as outcome:
            self.write_modestly()
        self.assertEqual(outcome.errors, set(errors))
        return outcome.rounds

    def write_beside_a_flood(self, client, copies):
        with greedy.flood(self.cluster, os.environ["FLOODING_CLIENT"], client, copies):
            self.write_modestly()

    def counter(self, key):
        return self.asker.command("INCRBY", key, 0)

    def tearDown(self):
        self.assertEqual(self.views_now(), self.views, "a leader was replaced")
        for one in self.cluster.status().values():
            self.assertEqual([name for name in one.counters
                              if "server frame" in name or "forwarded frame" in name], [])


class OneSite(FairnessCase):
    sites = 1

    def test_large_values(self):
        rounds = self.write_beside(greedy.large_values(self.port))
        self.assertEqual(self.counter("rounds"), rounds)
        self.assertEqual(self.asker.command("GET", "b39"), HALF_A_MEGABYTE)

    def test_floods_of_small_ones(self):
        rounds = self.write_beside(greedy.small_values(self.port))
        self.assertEqual(self.counter("small"), 500 * rounds)

    def test_readers_who_never_read(self):
        with greedy.idle_readers(self.port) as reader:
            self.write_modestly()
            # One that reads after all has lost nothing.
            for count in range(1, 101):
                self.assertEqual(reader.receive(2), [HALF_A_MEGABYTE, count])

    def test_slow_commands(self):
        rounds = self.write_beside(greedy.slow_commands(self.port), ["ERR too much"])
        self.assertEqual(self.counter("rounds"), rounds)

    def test_a_full_maxmemory(self):
        self.write_beside(greedy.full_memory(self.cluster), ["OOM command not"])
        self.assertEqual(len(self.asker.command("KEYS", "k*")), 8)

    def test_one_key_at_full_speed(self):
        self.write_beside_a_flood("flood", copies=1)

    def test_one_key_that_repeats_itself(self):
        self.write_beside_a_flood("repeats", copies=50)


class Integrated(FairnessCase):
    wide = "steward"
    sites = 1

    test_large_values = OneSite.test_large_values
    test_one_key_at_full_speed = OneSite.test_one_key_at_full_speed


class ThreeSites(FairnessCase):
    """50 ms and 10 Mbit/s apart: a megabyte takes 0.8 s."""

    shaped = True
    seconds = 6

    def test_large_values(self):
        before = greedy.bytes_between_sites(self.cluster)
        rounds = self.write_beside(greedy.large_values_over_slow_links(self.port))
        self.assertEqual(self.counter("rounds"), rounds)
        crossed = greedy.bytes_between_sites(self.cluster) - before
        self.assertLess(crossed / (rounds * len(HALF_A_MEGABYTE)), 4, "copies for two other sites")


if __name__ == "__main__":
    unittest.main()
