"""Sites in network namespaces of their own, with slow links that TCP sees as real ones.

Each namespace has one TUN device, and a child process carries the packets between them. The calling
thread moves into a further namespace, which reaches all sites without delay, so nothing touches the
machine's network. This needs root and `ip`."""

import collections
import contextlib
import ctypes
import fcntl
import multiprocessing
import os
import select
import struct
import subprocess
import time

from cluster_case import Cluster
from demolib.cluster import die_with_parent

CLONE_NEWNET = 0x40000000
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
# A link drops a packet that would have to wait for longer.
BUFFER_S = 0.2
LIBC = ctypes.CDLL(None, use_errno=True)


def is_available():
    return os.geteuid() == 0 and os.access("/dev/net/tun", os.W_OK)


def address_of(site):
    return f"10.0.0.{site + 1}"


def check(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), "cannot change the network namespace")


def current_namespace():
    return open("/proc/thread-self/ns/net", "rb")


class Link:
    """One direction between two sites."""

    def __init__(self, device, bits_per_s, latency_s):
        self.device, self.bits_per_s, self.latency_s = device, bits_per_s, latency_s
        self.busy_until = 0.0
        self.packets = collections.deque()  # each with the time of its arrival

    def accepts(self, packet):
        now = time.monotonic()
        if self.busy_until - now > BUFFER_S:
            return False
        self.busy_until = max(now, self.busy_until) + len(packet) * 8 / self.bits_per_s
        self.packets.append((self.busy_until + self.latency_s, packet))
        return True

    def deliver(self):
        while self.packets and self.packets[0][0] <= time.monotonic():
            os.write(self.device, self.packets.popleft()[1])


class WideNetwork(contextlib.ExitStack):
    def __init__(self, sites, bits_per_s, latency_s):
        super().__init__()
        outside = self.enter_context(current_namespace())
        self.callback(lambda: check(LIBC.setns(outside.fileno(), CLONE_NEWNET)))
        self._namespaces, self._devices = [], []
        for place in range(sites + 1):
            self._enter_new_namespace(address_of(place))
        self._links = {(one, other): Link(self._devices[other].fileno(), bits_per_s, latency_s)
                       for one in range(sites) for other in range(sites) if one != other}
        self._carried = multiprocessing.RawValue("q", 0)
        router = multiprocessing.get_context("fork").Process(target=self._route, daemon=True)
        router.start()
        self.callback(router.join)
        self.callback(router.kill)

    def carried_bytes(self):
        """Of all links between sites, including the headers of the packets."""
        return self._carried.value

    @contextlib.contextmanager
    def inside(self, site):
        """The sockets and processes that this thread makes meanwhile belong to that site."""
        check(LIBC.setns(self._namespaces[site].fileno(), CLONE_NEWNET))
        try:
            yield
        finally:
            check(LIBC.setns(self._namespaces[-1].fileno(), CLONE_NEWNET))

    def _enter_new_namespace(self, address):
        check(LIBC.unshare(CLONE_NEWNET))
        self._namespaces.append(self.enter_context(current_namespace()))
        device = self.enter_context(open("/dev/net/tun", "r+b", buffering=0))
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"wide", IFF_TUN | IFF_NO_PI))
        os.set_blocking(device.fileno(), False)
        self._devices.append(device)
        for words in ("link set lo up", "link set wide txqueuelen 5000 up",
                      f"address add {address}/24 dev wide"):
            subprocess.run(["ip", *words.split()], check=True)

    def _route(self):
        die_with_parent()
        while True:
            for device in select.select(self._devices, [], [], 0.002)[0]:
                while packet := device.read(2048):
                    self._forward(self._devices.index(device), packet)
            for link in self._links.values():
                link.deliver()

    def _forward(self, source, packet):
        version, target = packet[0] >> 4, packet[19] - 1
        if version != 4 or target not in range(len(self._devices)):
            return
        if (source, target) not in self._links:
            self._devices[target].write(packet)
        elif self._links[source, target].accepts(packet):
            self._carried.value += len(packet)


class WideCluster(Cluster):
    """Each site runs in its namespace of `network`, where its gateway listens on the loopback."""

    def __init__(self, network, *arguments):
        super().__init__(*arguments)
        self.network = network

    def write_file(self):
        super().write_file()
        text = self.file.read_text().replace("[[site]]", '[[site]]\ngateway_host = "127.0.0.1"')
        for (site, _), port in self.server_ports.items():
            text = text.replace(f"127.0.0.1:{port}", f"{address_of(site)}:{port}")
        self.file.write_text(text)

    def start_site(self, site, programs=None):
        with self.network.inside(site):
            super().start_site(site, programs)
