"""What `tools/bench collections` measures: writes to small and large collections beside SET, and what
a large collection costs in memory and to delete."""

import csv
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from demolib.cluster import Cluster, ClusterError
from demolib.peers import HOST, ROUNDS, Store, resident_kib, start_site
from demolib.resp import Redis, ReplyError

HEAD = ["Servers", "Command", "Figure", "Value", "Ratio"]
CONNECTIONS = 64
SMALL_KEYS = 1000
MEMBERS_AT_ONCE = 2000
PATIENCE_S = 600
RANDOM = "__rand_int__"  # redis-benchmark replaces each by a number of 12 digits.
ARGUMENTS = {"GET": 0, "SET": 1, "HSET": 2, "LPUSH": 1, "SADD": 1, "ZADD": 2}  # after the key
WRITES = ["HSET", "LPUSH", "SADD", "ZADD"]
LARGE = "large"
LARGE_RANGE = 2_000_000_000  # Nearly every member that is drawn from it is new.

Rows = list[list[str]]


class Load(NamedTuple):
    store: Store
    command: str
    key: str
    numbers: int

    def rate(self, requests: int) -> float:
        words = ["redis-benchmark", "-h", HOST, "-p", self.store.port, "--csv", "-c", CONNECTIONS,
                 "-n", max(requests, CONNECTIONS), "-r", self.numbers,
                 self.command, self.key, *[RANDOM] * ARGUMENTS[self.command]]
        done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise ClusterError(f"redis-benchmark failed at {self.command}: {done.stderr.strip()}")
        return float(next(csv.DictReader(done.stdout.splitlines()))["rps"])


def small(store: Store, command: str) -> Load:
    return Load(store, command, f"{'SET' if command == 'GET' else command}:{RANDOM}", SMALL_KEYS)


def median_rates(loads: list[Load], seconds: float) -> list[float]:
    """The loads take turns, and each runs for about `seconds` in all."""
    rounds = [[load.rate(SMALL_KEYS) for load in loads]]  # This one only sizes the next.
    for _ in range(ROUNDS):
        rounds.append([load.rate(int(rate * seconds / ROUNDS)) for load, rate in zip(loads, rounds[-1])])
    return [statistics.median(rates) for rates in zip(*rounds[1:])]


def start(stack: ExitStack, program: Path, servers: int) -> Store:
    directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="steward-bench-"))
    local = "single" if servers == 1 else "pbft"
    store = start_site(stack, Cluster(program, directory, "paxos", local, sites=1, shaped=False))
    with Redis(HOST, store.port, PATIENCE_S) as redis:  # An older baseline lacks --local-reads.
        redis.command("CONFIG", "SET", "steward-read", "local")
    return store


def string_rows(store: Store, baseline: Store, seconds: float) -> Rows:
    rows = []
    for command in ("SET", "GET"):
        old, new = median_rates([small(baseline, command), small(store, command)], seconds)
        rows += [[command, "baseline", f"{old:,.0f}/s", ""],
                 [command, "beside the baseline", f"{new:,.0f}/s", f"{new / old:.2f} of the baseline"]]
    return rows


def small_rows(store: Store, seconds: float) -> Rows:
    commands = ["SET", *WRITES]
    rates = median_rates([small(store, command) for command in commands], seconds)
    return [[command, "small", f"{rate:,.0f}/s", f"{rate / rates[0]:.2f} of SET"]
            for command, rate in zip(commands, rates)]


def used_bytes(redis: Redis) -> int:
    return int(redis.command("INFO", "memory").split(b"used_memory:")[1].split()[0])


def grow(store: Store, redis: Redis, command: str, members: int) -> Rows:
    rows, size, begun = [], 0, time.monotonic()
    spacing = LARGE_RANGE // members  # Random scores then fall all over a sorted set.
    for target in (members // 4, members // 2, members):
        while size < target:
            numbers = range(size, min(target, size + MEMBERS_AT_ONCE))
            redis.command(command, LARGE, *(b"%012d" % (number * spacing) for number in numbers
                                            for _ in range(ARGUMENTS[command])))
            size = numbers.stop
        rows.append([f"memory at {size:,} members", f"{max(map(resident_kib, store.servers)) >> 10} MiB", ""])
    return [*rows, ["loading", f"{members / (time.monotonic() - begun):,.0f} members/s", ""],
            ["used_memory", f"{used_bytes(redis) / members:.0f} B/member", ""]]


def delete(redis: Redis, empty_bytes: int) -> Rows:
    begun = time.monotonic()
    redis.command("DEL", LARGE)
    answered = time.monotonic()
    while (left := used_bytes(redis) - empty_bytes) > 0:
        if time.monotonic() > begun + PATIENCE_S:
            raise ClusterError(f"{left:,} bytes are still in use {PATIENCE_S} s after DEL")
        time.sleep(0.02)
    return [["DEL", f"{(answered - begun) * 1000:.1f} ms", ""],
            ["until used_memory is back", f"{time.monotonic() - begun:.2f} s", ""]]


def large_rows(store: Store, command: str, members: int, seconds: float) -> Rows:
    with Redis(HOST, store.port, PATIENCE_S) as redis:
        empty_bytes = used_bytes(redis)
        rows = grow(store, redis, command, members)
        loads = [small(store, "SET"), small(store, command)]
        strings, few, many = median_rates([*loads, Load(store, command, LARGE, LARGE_RANGE)], seconds)
        rows.append([f"{members:,} members", f"{many:,.0f}/s",
                     f"{many / strings:.2f} of SET, {many / few:.2f} of small"])
        for load in loads:
            redis.command("DEL", *(load.key.replace(RANDOM, f"{key:012}") for key in range(SMALL_KEYS)))
        return rows + delete(redis, empty_bytes)


def measure(program: Path, baseline: Path | None, members: int, servers: int, seconds: float) -> Rows:
    """Each large collection gets a new site of so many `servers`, and so starts with empty caches."""
    with ExitStack() as stack:
        store = start(stack, program, 4)
        rows = string_rows(store, start(stack, baseline, 4), seconds) if baseline else []
        rows = [["4", *row] for row in rows + small_rows(store, seconds)]
    for command in WRITES:
        print(f"bench: {command} with {members:,} members", file=sys.stderr)
        with ExitStack() as stack:
            try:
                rows += [[str(servers), command, *row]
                         for row in large_rows(start(stack, program, servers), command, members, seconds)]
            except ReplyError as error:
                raise ClusterError(f"the collection for {command} was refused: {error}") from error
    return rows
