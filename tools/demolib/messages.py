"""Publish and subscribe at one site of four servers, beside redis-server: what `tools/bench messages`
measures. One Python thread is all clients, so it limits the rates of a fast store."""

import resource
import select
import socket
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from demolib import peers
from demolib.cluster import Cluster, ClusterError, cpu_seconds_of
from demolib.peers import HOST, PATIENCE_S
from demolib.relay import without_nagle
from demolib.resp import Redis

HEAD = ["Figure", "Steward", "redis-server"]
SUBSCRIBERS = 5000
PIPELINE = 50
IDLE_CONNECTIONS = 300
IDLE_TOPICS = 100  # of each idle connection
BURST = 1000
TEXT = b"m" * 100
PAUSE_S = 0.005  # between writes, so that each finds the store at rest

Figures = Iterator[tuple[str, str]]


def bulks(*words: bytes) -> bytes:
    return b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


def message(channel: bytes, text: bytes) -> bytes:
    return b"*3\r\n" + bulks(b"message", channel, text)


class Clients:
    """Connections that check every byte which they receive. They last as long as the stack."""

    def __init__(self, stack: ExitStack, port: int) -> None:
        self._stack = stack
        self._port = port
        self._poll = stack.enter_context(select.epoll())
        self._sockets: dict[int, socket.socket] = {}

    def connect(self) -> int:
        connection = without_nagle(socket.create_connection((HOST, self._port), PATIENCE_S))
        connection.settimeout(None)
        self._sockets[connection.fileno()] = self._stack.enter_context(connection)
        self._poll.register(connection, select.EPOLLIN)
        return connection.fileno()

    def send(self, client: int, commands: bytes) -> None:
        self._sockets[client].sendall(commands)

    def subscribe(self, channels: dict[int, bytes]) -> None:
        for client, channel in channels.items():
            self.send(client, b"SUBSCRIBE %s\r\n" % channel)
        self.receive({client: b"*3\r\n" + bulks(b"subscribe", channel) + b":1\r\n"
                      for client, channel in channels.items()})

    def receive(self, expected: dict[int, bytes]) -> dict[int, float]:
        """Returns the time at which each client had all of its bytes."""
        missing = dict(expected)
        arrivals: dict[int, float] = {}
        while len(arrivals) < len(expected):
            if not (ready := self._poll.poll(PATIENCE_S)):
                raise ClusterError(f"a reply or message has not arrived within {PATIENCE_S} s")
            now = time.monotonic()
            for client, _ in ready:
                data = self._sockets[client].recv(1 << 16)
                if not data or not missing.get(client, b"").startswith(data):
                    raise ClusterError(f"a client has unexpectedly received {data[:200]!r}")
                missing[client] = missing[client][len(data):]
                if not missing[client]:
                    arrivals[client] = now
        return arrivals


def rounds(seconds: float) -> Iterator[None]:
    """Yields for so long, and at least once."""
    end = time.monotonic() + seconds
    yield
    while time.monotonic() < end:
        yield


def delays(port: int, seconds: float) -> Figures:
    """A delay is negative if the message arrives before the write's reply."""
    with Redis(HOST, port, PATIENCE_S) as redis:
        redis.command("CONFIG", "SET", "notify-keyspace-events", "K$")
    for verb, reply, channel, text in (("PUBLISH", b":1\r\n", b"name", TEXT),
                                       ("SET", b"+OK\r\n", b"__keyspace@0__:name", b"set")):
        with ExitStack() as stack:
            clients = Clients(stack, port)
            writer, subscriber = clients.connect(), clients.connect()
            clients.subscribe({subscriber: channel})
            after_reply, after_request = [], []
            for _ in rounds(seconds):
                time.sleep(PAUSE_S)
                sent = time.monotonic()
                clients.send(writer, b"%s name %s\r\n" % (verb.encode(), TEXT))
                arrivals = clients.receive({writer: reply, subscriber: message(channel, text)})
                after_reply.append((arrivals[subscriber] - arrivals[writer]) * 1e3)
                after_request.append((arrivals[subscriber] - sent) * 1e3)
        yield f"{verb}: request to message, median", f"{statistics.median(after_request):.2f} ms"
        yield f"{verb}: reply to message, median", f"{statistics.median(after_reply):.2f} ms"
        yield (f"{verb}: reply to message, 99th percentile",
               f"{sorted(after_reply)[len(after_reply) * 99 // 100]:.2f} ms")


def crowd(port: int, pid: int, channels: int, seconds: float) -> Figures:
    """The subscribers share so many channels. `pid` is the process that holds their connections."""
    title = f"{SUBSCRIBERS:,} subscribers, {'one channel' if channels == 1 else 'a channel each'}"
    names = [b"%d-of-%d" % (number, channels) for number in range(channels)]
    with ExitStack() as stack:
        clients = Clients(stack, port)
        publisher = clients.connect()
        subscribers = {clients.connect(): names[number % channels] for number in range(SUBSCRIBERS)}
        begun = time.monotonic()
        clients.subscribe(subscribers)
        yield f"{title}: time to subscribe", f"{time.monotonic() - begun:.2f} s"
        for depth in (1, PIPELINE) if channels == 1 else (1,):
            commands = b"".join(b"PUBLISH %s %s\r\n" % (name, TEXT) for name in names) * depth
            expected = {client: message(name, TEXT) * depth for client, name in subscribers.items()}
            expected[publisher] = b":%d\r\n" % (SUBSCRIBERS // channels) * channels * depth
            begun, cpu_s, deliveries = time.monotonic(), cpu_seconds_of(pid), 0
            for _ in rounds(seconds):
                clients.send(publisher, commands)
                clients.receive(expected)
                deliveries += SUBSCRIBERS * depth
            load = f"{title}, pipelines of {depth}" if depth > 1 else title
            yield f"{load}: deliveries/s", f"{deliveries / (time.monotonic() - begun):,.0f}"
            yield f"{load}: CPU time for one", f"{(cpu_seconds_of(pid) - cpu_s) / deliveries * 1e6:.1f} µs"
            yield f"{load}: memory", f"{peers.resident_kib(pid) / 1024:.0f} MiB"


def beside_idle(port: int, verb: bytes, topics: list[bytes], seconds: float) -> str:
    """The rate of one busy channel, while other connections subscribe to these silent topics."""
    confirmations = b"".join(b"*3\r\n" + bulks(verb, topic) + b":%d\r\n" % count
                             for count, topic in enumerate(topics, 1))
    with ExitStack() as stack:
        clients = Clients(stack, port)
        idle = [clients.connect() for _ in range(IDLE_CONNECTIONS if topics else 0)]
        for client in idle:
            clients.send(client, b" ".join([verb, *topics]) + b"\r\n")
        clients.receive(dict.fromkeys(idle, confirmations))
        publisher, reader, channel = clients.connect(), clients.connect(), b"the-busy-channel"
        clients.subscribe({reader: channel})
        begun, messages = time.monotonic(), 0
        for _ in rounds(seconds):
            clients.send(publisher, b"PUBLISH %s %s\r\n" % (channel, TEXT) * BURST)
            clients.receive({publisher: b":1\r\n" * BURST, reader: message(channel, TEXT) * BURST})
            messages += BURST
        elapsed_s = time.monotonic() - begun
    return f"{messages / elapsed_s:,.0f}"


def idle_figures(store: peers.Store, seconds: float) -> Figures:
    silent = [b"silent:%d" % number for number in range(IDLE_TOPICS)]
    beside = f"beside {IDLE_CONNECTIONS * IDLE_TOPICS:,} idle subscriptions to"
    cases: list[tuple[str, bytes, list[bytes]]] = [
        ("alone", b"subscribe", []),
        (f"{beside} channels", b"subscribe", silent),
        (f"{beside} patterns", b"psubscribe", [b"*:" + one for one in silent])]
    for title, verb, topics in cases:
        yield f"One subscriber {title}: messages/s", beside_idle(store.port, verb, topics, seconds)
        wait_until_gone(store)


def figures(store: peers.Store, pid: int, seconds: float) -> Figures:
    print(f"bench: {store.name}", file=sys.stderr)
    yield from delays(store.port, 2 * seconds)
    yield "Memory without subscribers", f"{peers.resident_kib(pid) / 1024:.0f} MiB"
    for channels in (SUBSCRIBERS, 1):
        yield from crowd(store.port, pid, channels, seconds)
        wait_until_gone(store)
    yield from idle_figures(store, seconds)


def wait_until_gone(store: peers.Store) -> None:
    with Redis(HOST, store.port, PATIENCE_S) as redis:
        for _ in rounds(PATIENCE_S):
            if not redis.command("PUBSUB", "CHANNELS"):
                return
            time.sleep(0.1)
    raise ClusterError(f"{store.name} still lists subscribers that have left")


def measure(program: Path, seconds: float) -> list[list[str]]:
    """The rows under HEAD."""
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if most_files < SUBSCRIBERS + 1000:
        raise ClusterError(f"too few files can be open: raise `ulimit -Hn` to {SUBSCRIBERS + 1000}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with tempfile.TemporaryDirectory(prefix="steward-messages-") as directory, ExitStack() as stack:
        redis = peers.start_redis(stack, directory)
        cluster = Cluster(program, directory, "paxos", "pbft", sites=1, shaped=False)
        steward = peers.start_site(stack, cluster)
        gateway, = set(cluster.pids()) - set(steward.servers)
        ours = dict(figures(steward, gateway, seconds))
        theirs = dict(figures(redis, redis.servers[0], seconds))
    return [[name, figure, theirs[name]] for name, figure in ours.items()]
