"""One site of Steward beside etcd and redis-server, on one disk and under the same load: what
`tools/bench peers` measures. All three sync what they write before they answer."""

import http.client
import json
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from demolib.cluster import Cluster, ClusterError, cpu_seconds_of, die_with_parent, free_ports
from demolib.resp import Redis, ReplyError

HOST = "127.0.0.1"
PATIENCE_S = 60
ROUNDS = 3  # the stores take turns, so that a slow minute of the machine does not fall on one
HEAD = ["load", "store", "a second", "servers' time for 1,000", "memory", "50 %", "99 %", "99.9 %"]


class Load(NamedTuple):
    kind: str
    connections: int
    depth: int = 1


LOADS = [*(Load(kind, count) for kind in ("writes", "reads") for count in (1, 64, 256)),
         Load("reads", 64, 16)]


class Store(NamedTuple):
    name: str
    protocol: str
    port: int
    servers: list[int]  # their process ids


class Run(NamedTuple):
    rate: float
    cpu_s: float  # for 1,000
    memory_mib: float
    waits_ms: list[float]


def wait_for_port(name: str, ports: list[int], serves: Callable[[int], bool]) -> int:
    deadline = time.monotonic() + PATIENCE_S
    while time.monotonic() < deadline:
        for port in ports:
            try:
                if serves(port):
                    return port
            except (OSError, ReplyError):
                pass
        time.sleep(0.1)
    raise ClusterError(f"{name} does not answer within {PATIENCE_S} s")


def takes_writes(port: int) -> bool:
    with Redis(HOST, port, PATIENCE_S) as redis:
        return bool(redis.command("DEL", "nothing") == 0)


def leads_etcd(port: int) -> bool:
    member = http.client.HTTPConnection(HOST, port, timeout=5)
    member.request("POST", "/v3/maintenance/status", "{}")
    status = json.load(member.getresponse())
    return "leader" in status and status["leader"] == status["header"]["member_id"]


def spawn(stack: ExitStack, directory: str, *command: str) -> int:
    if shutil.which(command[0]) is None:
        raise ClusterError(f"{command[0]} is not installed: run tools/setup --peers")
    process = stack.enter_context(subprocess.Popen(
        command, cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        preexec_fn=die_with_parent))
    stack.callback(process.kill)
    return process.pid


def start_etcd(stack: ExitStack, directory: str) -> Store:
    """Clients speak to its leader, which is fastest."""
    ports = free_ports(6)
    urls = [f"http://{HOST}:{port}" for port in ports]
    members = ",".join(f"m{i}={urls[3 + i]}" for i in range(3))
    pids = [spawn(stack, directory, "etcd", f"--name=m{i}", f"--initial-cluster={members}",
                  f"--listen-client-urls={urls[i]}", f"--advertise-client-urls={urls[i]}",
                  f"--listen-peer-urls={urls[3 + i]}",
                  f"--initial-advertise-peer-urls={urls[3 + i]}") for i in range(3)]
    return Store("etcd", "etcd", wait_for_port("etcd", ports[:3], leads_etcd), pids)


def start_redis(stack: ExitStack, directory: str) -> Store:
    ports = free_ports(1)
    pid = spawn(stack, directory, "redis-server", "--bind", HOST, "--port", str(ports[0]),
                "--save", "", "--appendonly", "yes", "--appendfsync", "always")
    return Store("redis-server", "redis", wait_for_port("redis-server", ports, takes_writes), [pid])


def start_steward(stack: ExitStack, directory: str, program: Path) -> Store:
    cluster = Cluster(program, directory, "paxos", "pbft", sites=1, shaped=False)
    stack.callback(cluster.stop)
    cluster.write_file()
    cluster.make_keys()
    cluster.start()
    return Store("Steward", "redis", wait_for_port("Steward", cluster.gateway_ports, takes_writes),
                 [cluster.pid(*server) for server in cluster.live_servers()])


def resident_kib(pid: int) -> int:
    return int(re.findall(r"VmRSS:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[0])


def run(driver: Path, store: Store, load: Load, seconds: float, rate: float = 0) -> Run:
    before = sum(map(cpu_seconds_of, store.servers))
    command = [str(word) for word in (driver, store.protocol, store.port, *load, seconds, rate)]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise ClusterError(f"{store.name} failed at {load.kind}: {done.stderr.strip()}")
    count, took_s, *waits_ms = map(float, done.stdout.split())
    return Run(count / took_s, (sum(map(cpu_seconds_of, store.servers)) - before) / count * 1000,
               sum(map(resident_kib, store.servers)) / 1024, waits_ms)


def compare(driver: Path, stores: list[Store], load: Load, seconds: float) -> list[list[str]]:
    """Ratios are against the first store. Waits are at half of the rate of the slowest."""
    name = f"{load.kind}, {load.connections}" + (f" × {load.depth}" if load.depth > 1 else "")
    print(f"bench: {name}", file=sys.stderr)
    rounds = [[run(driver, store, load, seconds) for store in stores] for _ in range(ROUNDS)]
    medians: list[Run] = [sorted(runs)[ROUNDS // 2] for runs in zip(*rounds)]
    base = medians[0]
    rows = []
    for store, one in zip(stores, medians):
        paced = run(driver, store, load, seconds, min(medians).rate / 2)
        rows.append([name if one is base else "", store.name,
                     f"{one.rate:,.0f} ({one.rate / base.rate:.2f}×)",
                     f"{one.cpu_s:.3f} s ({one.cpu_s / base.cpu_s:.2f}×)",
                     f"{one.memory_mib:.0f} MiB ({one.memory_mib / base.memory_mib:.2f}×)",
                     *(f"{wait:.1f} ms" for wait in paced.waits_ms)])
    return rows


def measure(steward: Path, driver: Path, seconds: float) -> list[list[str]]:
    """The rows under HEAD."""
    with tempfile.TemporaryDirectory(prefix="steward-peers-") as directory, ExitStack() as stack:
        stores = [start_etcd(stack, directory), start_steward(stack, directory, steward),
                  start_redis(stack, directory)]
        rows = [row for load in LOADS for row in compare(driver, stores, load, seconds)]
    return rows
