"""Real TCP over links whose rate the cluster file does not state, or states wrongly. An overload ends
with its load, and `status` says what to set. STEWARD_LOAD_S changes the length of the overload."""

import functools
import os
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import wide_network
from cluster_case import PATIENCE_S, ClusterCase, wait_for

LOAD_S = float(os.environ.get("STEWARD_LOAD_S", 60))
# These two only define the recovery time that is printed.
SLOW_S = 2
CALM_S = 10


@unittest.skipUnless(wide_network.is_available(), "network namespaces need root and /dev/net/tun")
class WideCase(ClusterCase):
    bits_per_s = 2e6
    latency_s = 0.025
    value_bytes = 50_000
    writers = 36
    keys_of_writer = 4
    most_link_bytes_per_byte = 7

    @classmethod
    def setUpClass(cls):
        cls.network = cls.enterClassContext(
            wide_network.WideNetwork(cls.sites, cls.bits_per_s, cls.latency_s))
        cls.cluster_type = functools.partial(wide_network.WideCluster, cls.network)
        super().setUpClass()

    def setUp(self):
        self.pool = self.enterContext(ThreadPoolExecutor(self.writers + self.sites))
        self.load_ends, self.test_ends = threading.Event(), threading.Event()
        self.addCleanup(self.load_ends.set)
        self.addCleanup(self.test_ends.set)
        self.values = {}
        for site in range(self.sites):
            with self.network.inside(site):
                wait_for("the gateway listens",
                         functools.partial(self.listens, self.cluster.gateway_ports[site]))
            with self.redis(site) as redis:
                redis.command("SET", "ready", site)

    @classmethod
    def redis(cls, site=0):
        with cls.network.inside(site):
            return super().redis(site)

    def write_values(self, user):
        """Returns the acknowledged bytes. A write that fails makes the test fail."""
        writes = 0
        with self.redis(user % self.sites) as redis:
            while not self.load_ends.is_set():
                key = f"value:{user}:{writes % self.keys_of_writer}"
                value = os.urandom(self.value_bytes)
                redis.command("SET", key, value)
                self.values[key] = value
                writes += 1
        return writes * self.value_bytes

    def start_load(self):
        return [self.pool.submit(self.write_values, user) for user in range(self.writers)]

    def report(self):
        return self.cluster.health()[1]

    def follow(self, advice):
        """Runs the command, and returns the rate that the configuration then states."""
        print(advice["text"], advice["command"], sep="\n", flush=True)
        program, noun, verb, *settings = advice["command"].split()
        self.assertEqual(program, "steward")
        self.cluster.run_as("operator", f"{noun} {verb}", *settings, timeout_s=PATIENCE_S)
        links = wait_for("the links are measured again", lambda: self.report()["wide_links"])
        return links[0]["stated_bits_per_s"]


class ComposedOverload(WideCase):
    local = "pbft"

    def append_items(self, site):
        """A light client. Returns its items by their positions in the list."""
        items = {}
        with self.redis(site) as redis:
            while not self.test_ends.wait(1):
                item, began = f"{site}:{len(items)}".encode(), time.monotonic()
                items[redis.command("RPUSH", "items", item)] = item
                self.answered[site] = time.monotonic()
                if self.answered[site] - began > SLOW_S:
                    self.last_slow = self.answered[site]
        return items

    def memory_mib(self, field):
        sizes = []
        for server in self.cluster.live_servers():
            with open(f"/proc/{self.cluster.pid(*server)}/status", encoding="ascii") as lines:
                sizes += [int(line.split()[1]) >> 10 for line in lines if line.startswith(field)]
        return sizes

    def watch_load(self):
        """Returns all advice that `status` has given."""
        end, advice = time.monotonic() + LOAD_S, []
        while time.monotonic() < end:
            time.sleep(2)
            advice.append(self.report()["wide_rate_advice"])
        return [one for one in advice if one]

    def check_data(self, appended):
        items = sorted(pair for one in appended for pair in one.items())
        self.wait_equal()
        for site in range(self.sites):
            with self.redis(site) as redis:
                self.assertEqual(list(enumerate(redis.command("LRANGE", "items", 0, -1), 1)), items)
                self.assertEqual([key for key, value in self.values.items()
                                  if redis.command("GET", key) != value], [])

    def test_the_overload_ends_with_its_load(self):
        self.assertIsNone(self.report()["wide_rate_advice"])
        self.answered, self.last_slow = [0.0] * self.sites, 0.0
        memory, carried = self.memory_mib("VmRSS"), self.network.carried_bytes()
        light = [self.pool.submit(self.append_items, site) for site in range(self.sites)]
        began, heavy = time.monotonic(), self.start_load()
        advice = self.watch_load()
        self.load_ends.set()
        ended = time.monotonic()
        written = sum(one.result() for one in heavy)
        rate = written / (time.monotonic() - began)
        wait_for("all light clients get prompt answers", lambda: any(one.done() for one in light)
                 or min(self.answered) > max(ended, self.last_slow) + CALM_S)
        self.test_ends.set()
        cost = (self.network.carried_bytes() - carried) / written
        growth = [peak - before for peak, before in zip(self.memory_mib("VmHWM"), memory)]
        print(f"\n{type(self).__name__}: {rate / 1000:.0f} kB/s, recovery in "
              f"{max(0, self.last_slow - ended):.0f} s, {cost:.1f} link bytes per byte, "
              f"peak growth of memory in MiB {growth}", flush=True)

        self.check_data([one.result() for one in light])
        self.assertEqual({(one["limit"], one["setting"]) for one in advice}, {("link", "missing")})
        wait_for("the advice ends", lambda: self.report()["wide_rate_advice"] is None)
        self.assertAlmostEqual(self.follow(advice[-1]), self.bits_per_s, delta=self.bits_per_s / 2)
        self.assertLessEqual(cost, self.most_link_bytes_per_byte)


class StewardOverload(ComposedOverload):
    wide = "steward"


class OverloadOfSmallValues(ComposedOverload):
    bits_per_s = 500e3
    value_bytes = 1500
    writers = 240
    most_link_bytes_per_byte = 9.4  # That is twice what the simulator needs without any repeat.
    keys_of_writer = 1  # The check reads each key at each site, one after the other.


class UnderstatedRate(WideCase):
    bits_per_s = 200e6
    latency_s = 0.1
    topology = ('wide_rate = "4Mbit/s"', 'wide_latency = "100ms"')

    def test_status_says_that_the_window_is_the_limit(self):
        def look():
            time.sleep(1)
            code, report = self.cluster.health()
            return code == 0 and report["wide_rate_advice"]

        heavy = self.start_load()
        advice = wait_for("a healthy cluster gives advice", look)
        self.load_ends.set()
        self.assertTrue(all(one.result() for one in heavy))
        self.assertEqual((advice["limit"], advice["setting"]), ("window", "too_low"))
        self.assertGreater(self.follow(advice), 8e6)


if __name__ == "__main__":
    unittest.main()
