"""The leader site is killed, then the next one is cut off for longer than the others keep what it
misses, while clients work at the gateways of all sites: each time another site takes over, who is
cut off reads all the time, who comes back is level with the others while they go on, and nothing
acknowledged is lost."""

import threading
import unittest

from cluster_case import PATIENCE_S, ClusterCase, Writer, wait_for

from demolib.history import check
from demolib.resp import ReplyError
from demolib.workload import Gateway, Workload


class Reader:
    """Reads one key through one gateway until it is stopped, or until an answer is wrong or none."""

    PAUSE_S = 0.01

    def __init__(self, redis, key, value):
        self.answers = 0
        self.wrong = None
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._work, args=(redis, key, value), daemon=True)
        self._thread.start()

    def stop(self):
        self._stop.set()
        self._thread.join(PATIENCE_S + 10)

    def _work(self, connection, key, value):
        with connection as redis:
            while self.wrong is None and not self._stop.wait(self.PAUSE_S):
                try:
                    answer = redis.command("GET", key)
                except (OSError, ReplyError) as error:
                    answer = error
                if answer == value:
                    self.answers += 1
                else:
                    self.wrong = answer


INTERVAL = 32


class LeaderSite(ClusterCase):
    """Three sites of four servers over a wide area that shapes little, so that it can be cut."""

    local = "pbft"
    topology = ('shape = true', 'wide_latency = "1ms"')
    timeouts = ('view_change = "1s"', 'client_retry = "1s"', 'link = "500ms"')
    ordering = (f"wide_checkpoint_interval = {INTERVAL}",)
    gateway_options = ("--stay",)  # Their progress then shows that of their sites.

    CUT = 1

    def setUp(self):
        # The gateway of the site that is cut off answers reads by itself.
        gateways = [Gateway(name, port, site != self.CUT) for site, (name, port) in
                    enumerate(zip(self.cluster.sites, self.cluster.gateway_ports))]
        self.work = Workload(gateways, self.id(), seed=self.id(), breaks=0)
        self.addCleanup(self.work.stop)
        self.progress(range(3))

    def progress(self, sites, operations=3):
        """Until each client of these sites has so many more updates acknowledged."""
        clients = [one for one in self.work.clients
                   if self.work.gateways.index(one.gateway) in sites]
        targets = [len(one.updates) + operations for one in clients]
        wait_for(f"every client of sites {list(sites)} has {operations} more updates acknowledged",
                 lambda: all(len(one.updates) >= target
                             for one, target in zip(clients, targets)))

    def leads(self, *sites):
        """Until all live servers that answer follow the same one of these."""
        def followed():
            found = {(one.leader_site, one.wide_changing) for one in self.cluster.status().values()}
            return len(found) == 1 and found <= {(site, False) for site in sites}
        wait_for(f"one of sites {sites} leads", followed)

    def counted(self, name, sites):
        return sum(one.counters.get(name, 0) for one in self.cluster.status().values()
                   if one.id[0] in sites)

    def level(self):
        """Has the site that was cut off come to where the others are?"""
        servers = self.cluster.status().values()
        ahead = max(one.sequence for one in servers if one.id[0] != self.CUT)
        return all(one.sequence + INTERVAL > ahead for one in servers)

    def test_lost_and_cut_off(self):
        down = [(0, server) for server in range(4)]
        self.cluster.kill_servers(down)
        self.progress((1, 2))
        self.leads(1)
        for site, server in down:
            self.cluster.start_server(site, server)
        self.progress(range(3))
        self.leads(1)

        with self.redis(self.CUT) as redis:
            redis.command("SET", "written before the cut", "1")
        reader = Reader(self.redis(self.CUT), "written before the cut", b"1")
        self.addCleanup(reader.stop)
        self.cluster.cut(self.CUT)
        before = reader.answers
        self.progress((0, 2))
        writer = Writer(self.cluster.gateway_ports[2], "writer")
        self.addCleanup(writer.stop)
        wait_for("the others have dropped what they held for the site",
                 lambda: self.counted("machine.link: pruned", (0,))
                 and self.counted("machine.link: pruned", (2,)))
        wait_for("the site that is cut off answers reads", lambda: reader.answers > before + 100)
        self.cluster.cut(self.CUT, heal=True)
        wait_for("the site that was cut off is level with the others", self.level)
        self.progress(range(3))
        self.leads(0, 2)  # a slow machine may replace one more
        reader.stop()
        self.assertIsNone(reader.wrong)

        writer.stop()
        with self.redis(self.CUT) as redis:
            writer.verify(self, redis)
        self.assertTrue(self.work.stop(), "a client hangs")
        operations = self.work.history() + self.work.final_reads(self.work.gateways[0])
        for bad in check(operations):
            self.fail(bad)
        self.wait_equal()


if __name__ == "__main__":
    unittest.main()
