"""Puts three members of etcd through the failures and restarts that tools/failover measures."""

import http.client
import itertools
import signal
import subprocess
import threading
import time
from contextlib import ExitStack, closing, suppress

from demolib import peers
from demolib.cluster import LATENCY_MS, ClusterError, free_ports
from demolib.failover import PATIENCE_S, SETTLE_S, UPDATES, longest_gap
from demolib.relay import Relay, in_background
from demolib.wide import ETCD_TIMEOUTS, MBITS

MEMBERS = 3
PUT = '{"key": "a2V5", "value": "dmFsdWU="}'


class EtcdFailover:
    """`stack` stops the members and the clients. With `is_wide`, each member is a site."""

    def __init__(self, stack: ExitStack, directory: str, clients: int, is_wide: bool) -> None:
        self._stack = stack
        self._directory = directory
        self._ports, inner = free_ports(MEMBERS), free_ports(MEMBERS)
        self._relay = Relay(stack, MEMBERS, LATENCY_MS / 1e3, MBITS * 1e6) if is_wide else None
        outer = [self._relay.expose(port, site) if self._relay else port
                 for site, port in enumerate(inner)]
        self._commands = peers.etcd_commands(self._ports, inner, outer,
                                             *(ETCD_TIMEOUTS if is_wide else ()))
        self._members = [self._start(member) for member in range(MEMBERS)]
        # etcd drops the writes that are on their way to a lost leader, and says so only after 7 s.
        self._retry_s = 0.3 if is_wide else 0.1
        self._acknowledged: list[list[float]] = [
            [] for _ in range(clients * (MEMBERS if is_wide else 1))]
        self._stop = threading.Event()
        for client in range(len(self._acknowledged)):
            stack.callback(in_background(self._write, client).join)
        stack.callback(self._stop.set)

    def kill_leader(self) -> float:
        """Returns the pause in seconds."""
        self._progress()
        leader = self._ports.index(peers.wait_for_port("etcd", self._ports, peers.leads_etcd))
        begun = self._end(leader, signal.SIGKILL)
        pause_s = self._pause_since(begun)
        self._bring_back(leader)
        return pause_s

    def restart_all(self) -> list[float]:
        """Returns the longest pause without a restart, and then that of each member's restart."""
        self._progress()
        begun = time.monotonic()
        time.sleep(SETTLE_S)
        pauses = [self._pause_since(begun)]
        for member in range(MEMBERS):
            begun = self._end(member, signal.SIGTERM)
            self._bring_back(member)
            pauses.append(self._pause_since(begun))
        return pauses

    def _start(self, member: int) -> subprocess.Popen[bytes]:
        process = peers.spawn(self._stack, self._directory, *self._commands[member])
        if self._relay:
            self._relay.place(process.pid, member)
        return process

    def _end(self, member: int, how: signal.Signals) -> float:
        """Returns the time of the signal, once writes go on without the member."""
        begun = time.monotonic()
        self._members[member].send_signal(how)
        self._members[member].wait(PATIENCE_S)
        self._progress()
        return begun

    def _bring_back(self, member: int) -> None:
        def takes_writes(port: int) -> bool:
            with closing(http.client.HTTPConnection(peers.HOST, port, timeout=1)) as connection:
                return self._put(connection)

        self._members[member] = self._start(member)
        peers.wait_for_port("etcd", [self._ports[member]], takes_writes)
        time.sleep(SETTLE_S)
        self._progress()

    def _pause_since(self, begun: float) -> float:
        return longest_gap(itertools.chain(*self._acknowledged), begun, time.monotonic())

    def _progress(self) -> None:
        deadline = time.monotonic() + PATIENCE_S
        for times, target in [(times, len(times) + UPDATES) for times in self._acknowledged]:
            while len(times) < target:
                if time.monotonic() > deadline:
                    raise ClusterError(f"a client of etcd has had no answers for {PATIENCE_S} s")
                time.sleep(0.005)

    @staticmethod
    def _put(connection: http.client.HTTPConnection) -> bool:
        with suppress(OSError, http.client.HTTPException):
            connection.request("POST", "/v3/kv/put", PUT)
            response = connection.getresponse()
            response.read()
            return response.status == http.HTTPStatus.OK
        return False

    def _write(self, client: int) -> None:
        """After each failure, the client turns to the next member."""
        for turn in itertools.count(client):
            port = self._ports[turn % MEMBERS]
            with closing(http.client.HTTPConnection(peers.HOST, port, self._retry_s)) as connection:
                while not self._stop.is_set() and self._put(connection):
                    self._acknowledged[client].append(time.monotonic())
            if self._stop.wait(0.005):
                return
