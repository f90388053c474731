"""One client cannot harm the others. While one does its worst, another writes one small value after
the other. Each acknowledged write is counted, and no leader may be replaced. How long the other
waited is printed and not judged, since that depends on the machine."""

import contextlib
import multiprocessing
import os
import statistics
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for

# Of each measurement; more for figures that are to be quoted.
SECONDS = float(os.environ.get("FAIRNESS_SECONDS", "2"))
HALF_A_MEGABYTE = b"v" * 500_000
PROCESSES = multiprocessing.get_context("fork")


def repeat(port, connections, commands, running, stop, results):
    """In a process of its own, so that it does not hold up the one that measures. Gives the number
    of rounds that were answered, and the first words of the errors among the answers."""
    def one(number):
        rounds, errors = 0, set()
        with Redis("127.0.0.1", port, PATIENCE_S) as redis:
            while not stop.is_set():
                replies = redis.pipeline(commands(number))
                errors |= {" ".join(str(reply).split()[:3]) for reply in replies
                           if isinstance(reply, ReplyError)}
                rounds += 1
                running.set()
        return rounds, errors

    with ThreadPoolExecutor(connections) as pool:
        rounds, errors = zip(*pool.map(one, range(connections)))
    results.put((sum(rounds), set().union(*errors)))


def large_values(number):
    return [("MSET", f"a{number}", HALF_A_MEGABYTE, f"b{number}", HALF_A_MEGABYTE),
            ("INCR", "rounds")]


class FairnessCase(ClusterCase):
    """The greedy one is at the gateway of site 0; the other beside it, and then at another one."""

    local = "pbft"
    clients = ("other", "flood", "repeats")
    seconds = SECONDS

    @classmethod
    def start(cls):
        cls.cluster.start()
        cls.port = cls.cluster.gateway_ports[0]
        cls.ports = {"same gateway": cls.port, "another key": cls.cluster.start_gateway(0, "other")}
        for port in cls.ports.values():
            wait_for("the gateway listens", lambda port=port: cls.listens(port))

    def setUp(self):
        self.asker = self.enterContext(self.redis())
        self.asker.pipeline([("FLUSHALL",), ("SET", "other", 10**9)])
        self.other = 10**9
        self.views = self.views_now()
        self.alone = statistics.median(self.waits(self.port, self.seconds / 3))

    def views_now(self):
        return {at: (one.local_view, one.wide_view) for at, one in self.wait_equal().items()}

    def waits(self, port, seconds):
        waits = []
        with Redis("127.0.0.1", port, PATIENCE_S) as redis:
            while sum(waits) < seconds:
                begun = time.monotonic()
                self.other += 1
                self.assertEqual(redis.command("INCR", "other"), self.other)
                waits.append(time.monotonic() - begun)
        return waits

    def measure(self):
        for where, port in self.ports.items():
            waits = self.waits(port, self.seconds)
            median = statistics.median(waits)
            print(f"\n  {where}: median {median * 1e3:.1f} ms, {median / self.alone:.1f} times that "
                  f"alone; mean {statistics.mean(waits) * 1e3:.1f}, longest {max(waits) * 1e3:.0f}",
                  end=" ", flush=True)

    def measure_beside(self, connections, commands, errors=()):
        """How many rounds the greedy one had answered."""
        running, stop, results = PROCESSES.Event(), PROCESSES.Event(), PROCESSES.Queue()
        greedy = PROCESSES.Process(target=repeat, daemon=True,
                                   args=(self.port, connections, commands, running, stop, results))
        begun = time.monotonic()
        greedy.start()
        self.addCleanup(greedy.kill)
        self.assertTrue(running.wait(PATIENCE_S))
        self.measure()
        stop.set()
        rounds, seen = results.get(timeout=PATIENCE_S)
        print(f"\n  the greedy one: {rounds} rounds in {time.monotonic() - begun:.1f} s", end=" ")
        self.assertEqual(seen, set(errors))
        return rounds

    def measure_beside_a_flood(self, name, copies):
        with subprocess.Popen([os.environ["FLOODING_CLIENT"], self.cluster.file,
                               self.cluster.folder(f"client-{name}"), name, str(copies)]) as flood:
            try:
                wait_for("the flood is executed", lambda: self.counter("flood") > 1000 / copies)
                self.measure()
                self.assertIsNone(flood.poll())
            finally:
                flood.kill()
        print(f"\n  the greedy one: {self.counter('flood')} updates", end=" ")
        wait_for("the flood has ebbed", self.nothing_waits)

    def nothing_waits(self):
        """But for this question. A counter that stands still may only rest."""
        return all(one.counters["bytes.from_clients"] < 4096 for one in self.cluster.status().values())

    def counter(self, key):
        return self.asker.command("INCRBY", key, 0)

    def tearDown(self):
        self.assertEqual(self.views_now(), self.views, "a leader was replaced")
        servers = self.cluster.status().values()
        print(f"\n  the largest server: {max(one.resident_bytes for one in servers) >> 20} MiB",
              end=" ", flush=True)
        for one in servers:
            self.assertEqual([name for name in one.counters
                              if "server frame" in name or "forwarded frame" in name], [])


class OneSite(FairnessCase):
    sites = 1

    def test_large_values(self):
        rounds = self.measure_beside(40, large_values)
        self.assertEqual(self.counter("rounds"), rounds)
        self.assertEqual(self.asker.command("GET", "b39"), HALF_A_MEGABYTE)

    def test_floods_of_small_ones(self):
        rounds = self.measure_beside(100, lambda _: [("INCR", "small")] * 500)
        self.assertEqual(self.counter("small"), 500 * rounds)

    def test_readers_who_never_read(self):
        self.asker.command("SET", "large", HALF_A_MEGABYTE)
        with contextlib.ExitStack() as readers:
            for number in range(20):
                reader = readers.enter_context(self.redis())
                reader.send([("GET", "large"), ("INCR", f"read{number}")] * 100)
            self.measure()
            # One that reads after all has lost nothing.
            for count in range(1, 101):
                self.assertEqual(reader.receive(2), [HALF_A_MEGABYTE, count])

    def test_slow_commands(self):
        self.asker.pipeline([("SET", f"{'a' * 200}{i}", "") for i in range(10_000)])
        slow = [("KEYS", f"*{'a?' * 50}b*")] * 40
        rounds = self.measure_beside(4, lambda _: [*slow, ("INCR", "rounds")], ["ERR too much"])
        self.assertEqual(self.counter("rounds"), rounds)

    def test_a_full_maxmemory(self):
        self.cluster.maxmemory("4MiB")
        self.addCleanup(self.cluster.maxmemory, "0")
        self.measure_beside(40, lambda number: [("SET", f"k{number}", HALF_A_MEGABYTE)],
                            ["OOM command not"])
        self.assertEqual(len(self.asker.command("KEYS", "k*")), 8)

    def test_one_key_at_full_speed(self):
        self.measure_beside_a_flood("flood", copies=1)

    def test_one_key_that_repeats_itself(self):
        self.measure_beside_a_flood("repeats", copies=50)


class Integrated(FairnessCase):
    wide = "steward"
    sites = 1

    test_large_values = OneSite.test_large_values
    test_one_key_at_full_speed = OneSite.test_one_key_at_full_speed


class ThreeSites(FairnessCase):
    """50 ms and 10 Mbit/s apart: a megabyte takes 0.8 s."""

    shaped = True
    seconds = max(SECONDS, 6)

    def crossed(self):
        return sum(peer["bytes_out"] for (site, _), one in self.cluster.status().items()
                   for peer in one.peers if peer["site"] != site)

    def test_large_values(self):
        before = self.crossed()
        rounds = self.measure_beside(40, lambda number: [("SET", f"k{number}", HALF_A_MEGABYTE),
                                                         ("INCR", "rounds")])
        self.assertEqual(self.counter("rounds"), rounds)
        copies = (self.crossed() - before) / (rounds * len(HALF_A_MEGABYTE))
        print(f"\n  each value crossed {copies:.2f} times, for two other sites", end=" ")
        self.assertLess(copies, 4)


if __name__ == "__main__":
    unittest.main()
