"""Wide-area links for any program that speaks TCP: a relay on the loopback that delays bytes.

Each ordered pair of sites has one link, whose rate all its connections share. The relay ends TCP on
both sides, so it has no packet headers, losses or congestion control. It needs neither root nor netem.
"""

import os
import queue
import socket
import statistics
import struct
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from itertools import permutations
from pathlib import Path

from demolib.cluster import ClusterError, free_ports

HOST = "127.0.0.1"
TURN_BYTES = 8 << 10  # the most that one connection sends before the others have their turn
NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST = 4, 20, 1  # from the headers of Linux

# Bytes with the time at which they arrive. No bytes stand for the end of the stream.
InFlight = queue.SimpleQueue[tuple[float, bytes]]


def in_background(work: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


def sleep_until(moment: float) -> None:
    if (left := moment - time.monotonic()) > 0:
        time.sleep(left)


def without_nagle(connection: socket.socket) -> socket.socket:
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


def shut_down(connection: socket.socket) -> None:
    """Unlike close(), this also wakes a thread that waits for the socket."""
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


class Link:
    """One direction between two sites."""

    def __init__(self, latency_s: float, bits_per_s: float) -> None:
        self._latency_s = latency_s
        self._bits_per_s = bits_per_s
        self._free_at = 0.0
        self._lock = threading.Lock()

    def carry(self, source: socket.socket, target: socket.socket) -> None:
        """Returns when `source` has ended and all its bytes have arrived."""
        in_flight: InFlight = queue.SimpleQueue()
        delivery = in_background(self._deliver, in_flight, target)
        with suppress(OSError):
            while data := source.recv(TURN_BYTES):
                begins, ends = self._reserve(len(data))
                in_flight.put((ends + self._latency_s, data))
                # A connection has at most one turn waiting, which makes the shares equal.
                sleep_until(begins)
        in_flight.put((time.monotonic() + self._latency_s, b""))
        delivery.join()

    def _reserve(self, size: int) -> tuple[float, float]:
        """When the link begins to send so many bytes, and when it has sent them."""
        with self._lock:
            begins = max(self._free_at, time.monotonic())
            self._free_at = begins + 8 * size / self._bits_per_s
            return begins, self._free_at

    @staticmethod
    def _deliver(in_flight: InFlight, target: socket.socket) -> None:
        with suppress(OSError):
            while True:
                arrival, data = in_flight.get()
                sleep_until(arrival)
                if not data:
                    break
                target.sendall(data)
        shut_down(target)


def inode_of_caller(accepted: socket.socket) -> int | None:
    """The inode of the socket at the other end of a connection within this machine.

    It asks sock_diag(7) for this one socket. /proc/net/tcp also lists all recently closed ones, and
    after a benchmark, reading it for each connection takes longer than a handshake may."""
    host = socket.inet_aton(HOST)
    ends = struct.pack("!HH16s16s", accepted.getpeername()[1], accepted.getsockname()[1], host, host)
    any_state = no_cookie = -1
    request = struct.pack("=BB2xi36s4xq", socket.AF_INET, socket.IPPROTO_TCP, any_state, ends,
                          no_cookie)
    header = struct.pack("=IHH8x", 16 + len(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_SOCK_DIAG) as kernel:
        kernel.send(header + request)
        kind, inode = struct.unpack_from("=4xH78xI", kernel.recv(4096))
    return int(inode) if kind == SOCK_DIAG_BY_FAMILY else None


def require_sock_diag() -> None:
    with socket.create_server((HOST, 0)) as listener, \
            socket.create_connection(listener.getsockname()), listener.accept()[0] as accepted, \
            suppress(OSError):
        if inode_of_caller(accepted) is not None:
            return
    raise ClusterError("the relay needs sock_diag(7), which this kernel or sandbox does not offer; "
                       "try 'modprobe tcp_diag'")


def open_files(pid: int) -> list[str]:
    """The names of what the process has open, as in /proc."""
    names = []
    with suppress(OSError):
        for descriptor in Path(f"/proc/{pid}/fd").iterdir():
            with suppress(OSError):
                names.append(os.readlink(descriptor))
    return names


class Relay:
    """All connections come from the same address, so the calling process tells their site. The relay
    closes a connection from a process that has not been placed at another site than its target."""

    def __init__(self, stack: ExitStack, sites: int, latency_s: float, bits_per_s: float) -> None:
        require_sock_diag()
        self._stack = stack
        self._links = {pair: Link(latency_s, bits_per_s) for pair in permutations(range(sites), 2)}
        self._site_of: dict[int, int] = {}
        self._site_of_file: dict[str, int] = {}
        self._searching = threading.Lock()

    def place(self, pid: int, site: int) -> None:
        self._site_of[pid] = site

    def expose(self, port: int, site: int) -> int:
        """Returns the port at which the other sites reach `port` of `site`."""
        outer: int = free_ports(1)[0]
        listener = self._stack.enter_context(socket.create_server((HOST, outer)))
        self._stack.callback(shut_down, listener)
        in_background(self._accept, listener, port, site)
        return outer

    def _accept(self, listener: socket.socket, port: int, site: int) -> None:
        with suppress(OSError):
            while True:
                in_background(self._serve, listener.accept()[0], port, site)

    def _site_of_caller(self, caller: socket.socket) -> int | None:
        """One search serves all connections that wait. A search for each would take longer than their
        handshakes may, when a hundred begin together."""
        name = f"socket:[{inode_of_caller(caller)}]"
        with self._searching:
            if name not in self._site_of_file:
                self._site_of_file = {file: site for pid, site in list(self._site_of.items())
                                      for file in open_files(pid)}
            return self._site_of_file.get(name)

    def _serve(self, caller: socket.socket, port: int, site: int) -> None:
        with caller, suppress(OSError):
            origin = self._site_of_caller(caller)
            if origin is None or origin == site:
                return
            with without_nagle(socket.create_connection((HOST, port))) as callee:
                back = in_background(self._links[site, origin].carry, callee, without_nagle(caller))
                self._links[origin, site].carry(caller, callee)
                back.join()


def receive(connection: socket.socket, size: int) -> None:
    if len(connection.recv(size, socket.MSG_WAITALL)) != size:
        raise OSError("the relay has closed a connection")


def time_round_trip(near: socket.socket, far: socket.socket) -> float:
    begun = time.monotonic()
    for sender, receiver in ((near, far), (far, near)):
        sender.sendall(b".")
        receive(receiver, 1)
    return time.monotonic() - begun


def measure_link(relay: Relay) -> tuple[float, float]:
    """The round trip between sites 0 and 1 in seconds, and the bits per second that two connections
    get together. It places this process at site 0."""
    relay.place(os.getpid(), 0)
    with socket.create_server((HOST, 0)) as listener, ExitStack() as stack:
        listener.settimeout(60)
        port = relay.expose(listener.getsockname()[1], 1)
        pairs = [(stack.enter_context(without_nagle(socket.create_connection((HOST, port)))),
                  stack.enter_context(without_nagle(listener.accept()[0]))) for _ in range(2)]
        round_trip_s = statistics.median(time_round_trip(*pairs[0]) for _ in range(7))
        size = 64 * TURN_BYTES
        begun = time.monotonic()
        for near, _ in pairs:
            in_background(near.sendall, bytes(size))
        for _, far in pairs:
            receive(far, size)
        sending_s = time.monotonic() - begun - round_trip_s / 2
    return round_trip_s, 8 * size * len(pairs) / sending_s
