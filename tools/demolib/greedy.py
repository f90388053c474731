"""Loads with which one client tries to harm the others, and the modest client beside it. The test
cluster.fairness checks counts under these loads, and `tools/bench fairness` measures waits."""

import contextlib
import multiprocessing
import subprocess
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from multiprocessing.queues import Queue
from multiprocessing.synchronize import Event
from pathlib import Path

from demolib.cluster import Cluster, ClusterError
from demolib.resp import Redis, ReplyError

TIMEOUT_S = 90  # bounds a hang
HALF_A_MEGABYTE = b"v" * 500_000
PROCESSES = multiprocessing.get_context("fork")

Command = tuple[object, ...]
Pipeline = Callable[[int], list[Command]]  # what the connection with this number sends each round


def connect(port: int) -> Redis:
    return Redis("127.0.0.1", port, TIMEOUT_S)


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_S
    while not condition():
        if time.monotonic() > deadline:
            raise ClusterError(f"waited {TIMEOUT_S} s in vain until {what}")
        time.sleep(0.1)


def modest_writes(port: int, seconds: float) -> list[float]:
    """Increments one counter for so long, checks every answer, and returns the waits."""
    waits: list[float] = []
    with connect(port) as redis:
        # The value keeps its length, so it can be written when memory is full.
        expected = redis.command("INCRBY", "other", 0)
        while sum(waits) < seconds:
            begun = time.monotonic()
            expected += 1
            if (answer := redis.command("INCR", "other")) != expected:
                raise ClusterError(f"the modest client's counter is {answer}, not {expected}")
            waits.append(time.monotonic() - begun)
    return waits


def reset(redis: Redis) -> None:
    redis.pipeline([("FLUSHALL",), ("SET", "other", 10**9)])


@dataclass
class Outcome:
    rounds: int = 0  # pipelines that were answered
    errors: set[str] = field(default_factory=set)  # the first words of the errors among the answers


def _repeat(port: int, connections: int, commands: Pipeline, running: Event, stop: Event,
            results: "Queue[Outcome]") -> None:
    def one(number: int) -> Outcome:
        outcome = Outcome()
        with connect(port) as redis:
            while not stop.is_set():
                replies = redis.pipeline(commands(number))
                outcome.errors |= {" ".join(str(reply).split()[:3]) for reply in replies
                                   if isinstance(reply, ReplyError)}
                outcome.rounds += 1
                running.set()
        return outcome

    with ThreadPoolExecutor(connections) as pool:
        outcomes = list(pool.map(one, range(connections)))
    results.put(Outcome(sum(each.rounds for each in outcomes),
                        {error for each in outcomes for error in each.errors}))


@contextlib.contextmanager
def pipelines(port: int, connections: int, commands: Pipeline) -> Iterator[Outcome]:
    """Repeats pipelines in a process of its own. The outcome is filled in when the block ends."""
    running, stop = PROCESSES.Event(), PROCESSES.Event()
    results: "Queue[Outcome]" = PROCESSES.Queue()
    greedy = PROCESSES.Process(target=_repeat, daemon=True,
                               args=(port, connections, commands, running, stop, results))
    greedy.start()
    try:
        wait_until("the greedy client is answered", running.is_set)
        outcome = Outcome()
        yield outcome
        stop.set()
        final = results.get(timeout=TIMEOUT_S)
        outcome.rounds, outcome.errors = final.rounds, final.errors
    finally:
        greedy.kill()


def large_values(port: int) -> contextlib.AbstractContextManager[Outcome]:
    return pipelines(port, 40, lambda number: [
        ("MSET", f"a{number}", HALF_A_MEGABYTE, f"b{number}", HALF_A_MEGABYTE), ("INCR", "rounds")])


def large_values_over_slow_links(port: int) -> contextlib.AbstractContextManager[Outcome]:
    return pipelines(port, 40,
                     lambda number: [("SET", f"k{number}", HALF_A_MEGABYTE), ("INCR", "rounds")])


def small_values(port: int) -> contextlib.AbstractContextManager[Outcome]:
    return pipelines(port, 100, lambda _: [("INCR", "small")] * 500)


def slow_commands(port: int) -> contextlib.AbstractContextManager[Outcome]:
    with connect(port) as redis:
        redis.pipeline([("SET", f"{'a' * 200}{i}", "") for i in range(10_000)])
    slow: list[Command] = [("KEYS", f"*{'a?' * 50}b*")] * 40
    return pipelines(port, 4, lambda _: [*slow, ("INCR", "rounds")])


@contextlib.contextmanager
def full_memory(cluster: Cluster) -> Iterator[Outcome]:
    cluster.maxmemory("4MiB")
    try:
        with pipelines(cluster.gateway_ports[0], 40,
                       lambda number: [("SET", f"k{number}", HALF_A_MEGABYTE)]) as outcome:
            yield outcome
    finally:
        cluster.maxmemory("0")


@contextlib.contextmanager
def idle_readers(port: int) -> Iterator[Redis]:
    """Twenty connections ask for 50 MB each and do not read it. Yields the last of them."""
    with contextlib.ExitStack() as readers:
        readers.enter_context(connect(port)).command("SET", "large", HALF_A_MEGABYTE)
        for number in range(20):
            reader = readers.enter_context(connect(port))
            reader.send([("GET", "large"), ("INCR", f"read{number}")] * 100)
        yield reader


@contextlib.contextmanager
def flood(cluster: Cluster, program: Path, client: str, copies: int) -> Iterator[None]:
    """The program signs updates with this client's key at full speed, and sends so many copies."""
    command = [program, cluster.file, cluster.folder(f"client-{client}"), client, str(copies)]
    with subprocess.Popen(command) as process, connect(cluster.gateway_ports[0]) as redis:
        try:
            wait_until("the flood is executed",
                       lambda: redis.command("INCRBY", "flood", 0) > 1000 / copies)
            yield
            if process.poll() is not None:
                raise ClusterError(f"the flooding client ended with code {process.returncode}")
        finally:
            process.kill()
    # A counter that stands still may only be throttled, so this looks at the servers' queues.
    wait_until("the flood has ebbed", lambda: all(one.counters["bytes.from_clients"] < 4096
                                                  for one in cluster.status().values()))


def bytes_between_sites(cluster: Cluster) -> int:
    return sum(peer["bytes_out"] for (site, _), one in cluster.status().items()
               for peer in one.peers if peer["site"] != site)
