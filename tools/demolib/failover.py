"""Kills the leader of a flat PBFT cluster, or cuts off the leader site of one of three sites, again
and again under a workload, or restarts all servers in turn. tools/failover shows the results."""

import time
from collections import namedtuple
from collections.abc import Iterable

from demolib.cluster import Cluster, ClusterError
from demolib.history import check
from demolib.resp import Redis
from demolib.workload import Gateway, Workload

PATIENCE_S = 60
# A repetition is over after so many updates of each client before the leader is lost and after it.
UPDATES = 5
# A restarted server runs for so long before the next one stops.
SETTLE_S = 1.0

# gap_s: the longest time without an acknowledged update, from the last one before the kill until
# work had gone on. wait_s: the longest that one client waited for one answer. faults: what the
# history shows that should not be.
Kill = namedtuple("Kill", "leader gap_s wait_s back_s updates unknown faults")


def longest_gap(moments: Iterable[float], begun: float, until: float) -> float:
    """Returns the longest interval without any of the moments that ends between the two times."""
    times = sorted(one for one in moments if one < until) + [until]
    return max(after - before for before, after in zip(times, times[1:]) if after > begun)


def new_cluster(steward, directory, timeouts=(), sites=1, wide="paxos"):
    """One site of four servers: PBFT as it is without sites, with views that change. Or several,
    far from each other."""
    return Cluster(steward, directory, wide, "pbft", sites=sites, shaped=sites > 1,
                   timeouts=timeouts)


class Failover:
    """Each repetition has keys of its own, which are looked at again at the end."""

    def __init__(self, cluster, clients, pause_s=0.0):
        self.cluster = cluster
        self.clients = clients
        self.pause_s = pause_s
        self.expected = {}  # what the keys of earlier repetitions held

    def start(self):
        self.cluster.write_file()
        self.cluster.make_keys()
        self.cluster.start()
        self.wait("all servers are connected", self.connected)

    def leads(self):
        """(view, index) of the leader, or None."""
        return self.cluster.leaders()[0]

    def lose(self, leader):
        self.cluster.kill_server(0, leader)

    def give_back(self, leader):
        self.cluster.start_server(0, leader)

    def servers_of(self, leader):
        return [(0, leader)]

    def left(self, work, _leader):
        """The clients that are still served."""
        return work.clients

    def kill_once(self, number):
        """One repetition: the leader is lost under the workload and comes back."""
        work = self.wait("the gateways answer", lambda: self.new_work(number))
        try:
            self.progress(work.clients)
            view, leader = self.wait("there is a leader", self.leads)
            self.lose(leader)
            killed = time.monotonic()
            left = self.left(work, leader)
            self.progress(left)
            until = time.monotonic()
            led_on = self.leads() == (view, leader)
            self.give_back(leader)
            self.wait("who led has caught up", lambda: self.caught_up(self.servers_of(leader)))
            back_s = time.monotonic() - until
        finally:
            stopped = work.stop()
        faults = self.faults_of(work, stopped)
        if led_on:
            faults.append(f"view {view} went on without its leader")
        gap_s = longest_gap(work.updates(), killed, until)
        wait_s = max(one.completed - one.invoked for client in left for one in client.operations
                     if one.known())
        return Kill(leader, gap_s, wait_s, back_s, len(work.updates()), work.unknown(), faults)

    def restart_once(self, number: int, server: tuple[int, int] | None) -> tuple[float, list[str]]:
        """Stops the server, if one is given, with SIGTERM and starts it again. Returns the longest
        pause at any one gateway, and the faults. Reads count, because they are linearizable."""
        work = self.wait("the gateways answer", lambda: self.new_work(number))
        try:
            self.progress(work.clients, 2)
            begun = time.monotonic()
            if server:
                self.cluster.stop_server(*server)
                self.progress(work.clients, 2)
                self.cluster.start_server(*server)
            time.sleep(SETTLE_S)
            self.progress(work.clients, 2)
            until = time.monotonic()
        finally:
            stopped = work.stop()
        # `steward status` takes enough processor time to cause a pause of its own.
        self.wait("all servers have caught up", lambda: self.connected() and self.equal())
        answers = [[one.completed for client in work.clients if client.gateway == gateway
                    for one in client.operations if one.known()] for gateway in work.gateways]
        return max(longest_gap(one, begun, until) for one in answers), self.faults_of(work, stopped)

    def faults_of(self, work: Workload, has_stopped: bool) -> list[str]:
        final = work.final_reads(work.gateways[0])
        self.expected.update((one.key, one.result) for one in final)
        return check(work.history() + final) + ([] if has_stopped else ["a client hangs"])

    def lost_since(self):
        """Keys that no longer hold what they held at the end of their repetition."""
        self.wait("all servers have the same digest at the same sequence", self.equal)
        port = self.cluster.gateway_ports[0]
        with Redis("127.0.0.1", port, PATIENCE_S) as redis:
            return [key for key, value in self.expected.items()
                    if redis.command("GET", key) != value]

    def new_work(self, number):
        gateways = [Gateway(f"gateway {site}", port, strong=True)
                    for site, port in enumerate(self.cluster.gateway_ports)]
        try:
            return Workload(gateways, f"kill {number}", self.clients, number, self.pause_s)
        except OSError:
            return None

    def progress(self, clients, updates=UPDATES):
        targets = [len(one.updates) + updates for one in clients]
        self.wait("work goes on", lambda: all(
            len(one.updates) >= target for one, target in zip(clients, targets)), 0.005)

    def connected(self):
        servers = self.cluster.status()
        return (set(servers) == set(self.cluster.live_servers())
                and all(one.connected() for one in servers.values()))

    def caught_up(self, those):
        servers = self.cluster.status()
        if not self.connected() or not set(those) <= set(servers):
            return False
        known = max(one.sequence for one in servers.values())
        again = self.cluster.status()
        return all(one in again and again[one].sequence >= known for one in those)

    def equal(self):
        servers = self.cluster.status()
        states = {(one.sequence, one.digest, one.updates) for one in servers.values()}
        return set(servers) == set(self.cluster.live_servers()) and len(states) == 1

    def wait(self, what, condition, pause_s=0.1):
        deadline = time.monotonic() + PATIENCE_S
        while True:
            value = condition()
            if value:
                return value
            self.cluster.check_alive()
            if time.monotonic() > deadline:
                raise ClusterError(f"after {PATIENCE_S} s still not: {what}")
            time.sleep(pause_s)


class SiteFailover(Failover):
    """The site that leads is cut off from the others, and the clients there with it."""

    away = None  # which site

    def leads(self):
        said = {(one.wide_view, one.leader_site) for one in self.cluster.status().values()
                if not one.wide_changing and one.id[0] != self.away}
        return said.pop() if len(said) == 1 else None

    def lose(self, leader):
        self.cluster.cut(leader)
        self.away = leader

    def give_back(self, leader):
        self.cluster.cut(leader, heal=True)
        self.away = None

    def servers_of(self, leader):
        return [one for one in self.cluster.live_servers() if one[0] == leader]

    def left(self, work, leader):
        return [one for one in work.clients if one.gateway != work.gateways[leader]]
