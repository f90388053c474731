"""Measures how long a modest client waits beside each of the greedy loads."""

import contextlib
import statistics
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path

from demolib import greedy
from demolib.cluster import Cluster

HEAD = ["cluster", "greedy client", "modest client", "median ms", "times alone", "longest ms",
        "largest server MiB"]

Load = Callable[[Cluster], contextlib.AbstractContextManager[object]]


def listens(port: int) -> bool:
    try:
        greedy.connect(port).close()
    except OSError:
        return False
    return True


@contextlib.contextmanager
def running(program: Path, wide: str, sites: int) -> Iterator[tuple[Cluster, dict[str, int]]]:
    """Yields a cluster, and the ports at which the modest client is measured."""
    with tempfile.TemporaryDirectory(prefix="steward-bench-") as directory:
        cluster = Cluster(program, directory, wide, "pbft", sites, shaped=sites > 1)
        try:
            cluster.write_file()
            cluster.make_keys("--client=other", "--client=flood", "--client=repeats")
            cluster.start()
            ports = {"same gateway": cluster.gateway_ports[0],
                     "another key": cluster.start_gateway(0, "other")}
            greedy.wait_until("the gateways listen", lambda: all(map(listens, ports.values())))
            yield cluster, ports
        finally:
            cluster.stop()


def rows_of(cluster: Cluster, ports: dict[str, int], name: str, load: Load,
            seconds: float) -> Iterator[list[str]]:
    print(f"bench: {cluster.name()}, {name}", file=sys.stderr)
    with greedy.connect(cluster.gateway_ports[0]) as redis:
        greedy.reset(redis)
    alone = statistics.median(greedy.modest_writes(cluster.gateway_ports[0], seconds / 3))
    with load(cluster):
        measured = {where: greedy.modest_writes(port, seconds) for where, port in ports.items()}
    largest = max(one.resident_bytes for one in cluster.status().values())
    for where, waits in measured.items():
        median = statistics.median(waits)
        yield [cluster.name(), name, where, f"{median * 1e3:.1f}", f"{median / alone:.1f}",
               f"{max(waits) * 1e3:.0f}", str(largest >> 20)]


def measure(program: Path, flooding_client: Path, seconds: float) -> list[list[str]]:
    loads: dict[str, Load] = {
        "large values": lambda cluster: greedy.large_values(cluster.gateway_ports[0]),
        "small values": lambda cluster: greedy.small_values(cluster.gateway_ports[0]),
        "never reads": lambda cluster: greedy.idle_readers(cluster.gateway_ports[0]),
        "slow commands": lambda cluster: greedy.slow_commands(cluster.gateway_ports[0]),
        "full maxmemory": greedy.full_memory,
        "full speed": lambda cluster: greedy.flood(cluster, flooding_client, "flood", 1),
        "50 copies": lambda cluster: greedy.flood(cluster, flooding_client, "repeats", 50),
    }
    over_slow_links: dict[str, Load] = {
        "large values": lambda cluster: greedy.large_values_over_slow_links(cluster.gateway_ports[0])}
    runs = [("paxos", 1, loads, seconds),
            ("steward", 1, {name: loads[name] for name in ("large values", "full speed")}, seconds),
            ("paxos", 3, over_slow_links, max(seconds, 6))]
    rows: list[list[str]] = []
    for wide, sites, chosen, duration in runs:
        with running(program, wide, sites) as (cluster, ports):
            for name, load in chosen.items():
                rows += rows_of(cluster, ports, name, load, duration)
    return rows
