"""What `tools/bench import` measures: `steward import` beside `redis-cli --pipe` into a gateway."""

import re
import subprocess
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from demolib.cluster import Cluster, ClusterError, free_ports
from demolib.peers import HOST, spawn, start_site, takes_writes, wait_for_port
from demolib.resp import Redis

HEAD = ["Data", "Way", "Seconds", "Values/s", "Checking", "Copying", "Comparing"]
PATIENCE_S = 3600
# Each is the body of a Lua loop that stores `value` as the value with the number `i`.
DATA = {
    "strings": "redis.call('SET', 'key:' .. i, value)",
    "hashes of 10": "redis.call('HSET', 'key:' .. math.floor(i / 10), i % 10, value)",
    "one list": "redis.call('RPUSH', 'key', value)",
    "one sorted set": "redis.call('ZADD', 'key', i, value)",
}


def fill_and_rewrite(port: int, body: str, values: int) -> None:
    with Redis(HOST, port, PATIENCE_S) as redis:
        redis.command("FLUSHALL")
        redis.command("EVAL", f"for i = 1, {values} do local value = redis.sha1hex(i) {body} end", 0)
        redis.command("BGREWRITEAOF")
        while b"aof_rewrite_in_progress:1" in redis.command("INFO", "persistence"):
            time.sleep(0.1)


def load(program: Path, servers: int, file: Path, source: str | None) -> tuple[float, list[str]]:
    """Fills a new cluster, through the pipe if there is no source. Returns the seconds in all, and
    those of each step."""
    with ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="steward-bench-"))
        cluster = Cluster(program, directory, "paxos", "single" if servers == 1 else "pbft", sites=1,
                          shaped=False)
        port = start_site(stack, cluster).port
        words = ([program, "import", source, "--cluster", cluster.file, "--keys", cluster.keys] if source
                 else ["redis-cli", "-h", HOST, "-p", port, "--pipe", "--pipe-timeout", 0])
        begun = time.monotonic()
        done = subprocess.run(list(map(str, words)), stdin=stack.enter_context(file.open("rb")),
                              capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise ClusterError(f"{words[0]} failed: {done.stderr[-500:]}")
        seconds = time.monotonic() - begun
    return seconds, re.findall(r" in ([\d.]+) s$", done.stderr, re.M) or [""] * 3


def measure(program: Path, values: int, servers: int) -> list[list[str]]:
    rows = []
    with ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="steward-bench-"))
        ports = free_ports(1)
        spawn(stack, directory, "redis-server", "--bind", HOST, "--port", str(ports[0]), "--save", "",
              "--dir", directory, "--aof-use-rdb-preamble", "no")
        port = wait_for_port("redis-server", ports, takes_writes)
        for name, body in DATA.items():
            fill_and_rewrite(port, body, values)
            file = max(Path(directory).glob("appendonlydir/*.base.aof"))
            ways = {"pipe": None, "import of the file": str(file),
                    "import from Redis": f"redis://{HOST}:{port}"}
            times = {way: load(program, servers, file, source) for way, source in ways.items()}
            rows += [[name, way, f"{seconds:.2f}",
                      f"{values / seconds:,.0f} ({times['pipe'][0] / seconds:.2f}×)", *steps]
                     for way, (seconds, steps) in times.items()]
    return rows
