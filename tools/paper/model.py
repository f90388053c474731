"""Checks the simulator against real processes: three sites of four servers on this machine.

The costs of this machine come from another cluster, one site with one writer, so the comparison is a
prediction. Each site has one writer, because a gateway puts concurrent writes under one signature,
and simulated clients do not."""

import concurrent.futures
import os
import statistics
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from demolib import peers
from demolib.cluster import Cluster
from paper.figures import LATENCY, RATE
from paper.points import Point, Runner

HEAD = ["protocol", "writers", "real updates/s", "simulated", "ratio", "real latency", "simulated"]
WRITER = peers.Load("writes", 1)
SECONDS = 8
SITES = 3


def sync_time_us(directory: str) -> int:
    times = []
    with open(Path(directory) / "synced", "wb", buffering=0) as file:
        for _ in range(200):
            begun = time.perf_counter()
            file.write(bytes(1000))
            os.fdatasync(file.fileno())
            times.append(time.perf_counter() - begun)
    return round(statistics.median(times) * 1e6)


def machine_options(program: Path, driver: Path, runner: Runner) -> tuple[str, ...]:
    """Whatever processor time the default costs do not explain is charged to sending messages."""
    with tempfile.TemporaryDirectory(prefix="steward-model-") as directory, ExitStack() as stack:
        sync_us = sync_time_us(directory)
        real_us = peers.run(driver, peers.start_steward(stack, directory, program), WRITER, 4).cpu_s * 1e3
    site = Point("paxos", "pbft", sites=1, servers=4, testbed="")
    simulated = runner.run(site)
    explained_us = site.servers * simulated["processor_load"] / RATE.of(simulated) * 1e6
    send_us = round(max(real_us - explained_us, 0) / simulated["per_update"]["messages"])
    return f"--cores={os.cpu_count()}", f"--sync={sync_us}us", f"--cost=send={send_us}us"


def real_rate(program: Path, driver: Path, wide: str) -> float:
    """The rate of all sites together."""
    with tempfile.TemporaryDirectory(prefix="steward-model-") as directory, ExitStack() as stack:
        cluster = Cluster(program, directory, wide, "pbft", sites=SITES)
        stack.callback(cluster.stop)
        cluster.write_file()
        cluster.make_keys()
        cluster.start()
        stores = [peers.Store("Steward", "redis",
                              peers.wait_for_port("Steward", [port], peers.takes_writes), [])
                  for port in cluster.gateway_ports]
        with concurrent.futures.ThreadPoolExecutor(len(stores)) as pool:
            runs = list(pool.map(lambda store: peers.run(driver, store, WRITER, SECONDS), stores))
    return sum(run.rate for run in runs)


def compare(program: Path, driver: Path, runner: Runner) -> tuple[str, list[list[str]]]:
    """The options that describe this machine, and the rows under HEAD."""
    options = machine_options(program, driver, runner)
    rows = []
    for name, wide in (("Paxos over PBFT", "paxos"), ("Steward", "steward")):
        real = real_rate(program, driver, wide)
        simulated = runner.run(Point(wide, "pbft", sites=SITES, servers=4, testbed="pairs",
                                     clients=SITES, duration_s=SECONDS / 2, options=options,
                                     has_windows=True))
        rate = RATE.of(simulated)
        rows.append([name, str(SITES), f"{real:.1f}", f"{rate:.1f}", f"{rate / real:.2f}",
                     f"{SITES / real * 1e3:.0f} ms", f"{LATENCY.of(simulated):.0f} ms"])
    return " ".join(options), rows
