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
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from demolib.cluster import Cluster, ClusterError, cpu_seconds_of, die_with_parent, free_ports
from demolib.resp import Redis, ReplyError

HOST = "127.0.0.1"
PATIENCE_S = 60
ROUNDS = 3  # the stores take turns, so that a slow minute of the machine does not fall on one
HEAD = ["load", "store", "a second", "servers' time for 1,000", "memory", "50 %", "99 %", "99.9 %"]
CSV_HEAD = ["Load, connections", "Store", "Requests/s", "CPU time per 1000 requests", "Memory", "Median",
            "99th percentile", "99.9th percentile"]
KEYS = 1000  # as in bench/peers/load.cc
MIXED = "90% linearizable reads"
# The load's keys match only the last pattern.
RULE = "~session:* %R~config:* ~lock:* ~key:* &news:* +@read +@write +@connection -@dangerous"


class Load(NamedTuple):
    kind: str
    connections: int
    depth: int = 1
    options: tuple[str, ...] = ()  # of the load generator; bench/peers/plan.h explains them

    def is_linearizable(self) -> bool:
        return "--linearizable" in self.options

    def name(self) -> str:
        pipelines = f", pipelines of {self.depth}" if self.depth > 1 else ""
        kind = MIXED if self.kind == "mixed" else f"{'linearizable ' * self.is_linearizable()}{self.kind}"
        return f"{kind}, {self.connections}{pipelines}"


LOADS = [*(Load(kind, count) for kind in ("writes", "reads") for count in (1, 64, 256)),
         Load("reads", 64, 16)]
LINEARIZABLE_LOADS = [Load(kind, count, options=("--linearizable",))
                      for kind, count in (("reads", 1), ("reads", 64), ("mixed", 256))]


class Store(NamedTuple):
    name: str
    protocol: str
    port: int
    servers: list[int]  # their process ids
    user: str = ""  # as whom the connections log in
    more_ports: tuple[int, ...] = ()  # The connections take `port` and these in turn.


class Run(NamedTuple):
    rate: float
    cpu_s: float  # for 1,000
    memory_mib: float
    waits_ms: list[float]
    requests: int


Comparison = dict[str, Run]  # by the name of the store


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


def spawn(stack: ExitStack, directory: str, *command: str) -> subprocess.Popen[bytes]:
    if shutil.which(command[0]) is None:
        raise ClusterError(f"{command[0]} is not installed: run tools/setup --peers")
    process = stack.enter_context(subprocess.Popen(
        command, cwd=directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        preexec_fn=die_with_parent))
    stack.callback(process.kill)
    return process


def has_etcd(notes: list[str]) -> bool:
    if shutil.which("etcd") is None:
        notes.append("etcd is missing, because it is not installed: run tools/setup --peers.")
        return False
    return True


def etcd_commands(clients: list[int], inner: list[int], outer: list[int],
                  *options: str) -> list[list[str]]:
    """Each member listens for the others on its `inner` port, which they reach through its `outer` one."""
    url = f"http://{HOST}:"
    members = ",".join(f"m{i}={url}{port}" for i, port in enumerate(outer))
    return [["etcd", f"--name=m{i}", f"--initial-cluster={members}",
             f"--listen-client-urls={url}{port}", f"--advertise-client-urls={url}{port}",
             f"--listen-peer-urls={url}{inner[i]}",
             f"--initial-advertise-peer-urls={url}{outer[i]}", *options]
            for i, port in enumerate(clients)]


def spawn_etcd(stack: ExitStack, directory: str, clients: list[int], inner: list[int],
               outer: list[int], *options: str) -> list[int]:
    return [spawn(stack, directory, *command).pid
            for command in etcd_commands(clients, inner, outer, *options)]


def start_etcd(stack: ExitStack, directory: str) -> Store:
    """Clients speak to its leader, which is fastest."""
    clients, members = free_ports(3), free_ports(3)
    pids = spawn_etcd(stack, directory, clients, members, members)
    return Store("etcd", "etcd", wait_for_port("etcd", clients, leads_etcd), pids)


def start_redis(stack: ExitStack, directory: str) -> Store:
    ports = free_ports(1)
    pid = spawn(stack, directory, "redis-server", "--bind", HOST, "--port", str(ports[0]),
                "--save", "", "--appendonly", "yes", "--appendfsync", "always").pid
    return Store("redis-server", "redis", wait_for_port("redis-server", ports, takes_writes), [pid])


def start_steward(stack: ExitStack, directory: str, program: Path) -> Store:
    return start_site(stack, new_site(directory, program))


def new_site(directory: str, program: Path) -> Cluster:
    return Cluster(program, directory, "paxos", "pbft", sites=1, shaped=False)


def with_local_reads(cluster: Cluster, store: Store) -> Store:
    """The same store, through a second gateway with the same key."""
    port = cluster.start_gateway(0, f"gateway-{cluster.sites[0]}", "--local-reads")
    return store._replace(port=wait_for_port(store.name, [port], takes_writes))


def start_steward_with_rules(stack: ExitStack, directory: str, program: Path) -> Store:
    """Both the gateway's key and the user have a rule. The user needs no password, because hashing
    it for each connection would take longer than a run."""
    def knows_user(port: int) -> bool:
        with Redis(HOST, port, PATIENCE_S) as redis:
            return bool(redis.command("AUTH", "bench", "any") == b"OK")

    cluster = new_site(tempfile.mkdtemp(dir=directory), program)
    cluster.gateway_options = ("--local-reads",)
    store = start_site(stack, cluster)._replace(name="Steward with rules", user="bench")
    cluster.set_rule("--key", f"gateway-{cluster.sites[0]}", RULE)
    cluster.set_rule("--user", store.user, f"on nopass {RULE}")
    wait_for_port(store.name, [store.port], knows_user)
    return store


def start_site(stack: ExitStack, cluster: Cluster) -> Store:
    stack.callback(cluster.stop)
    cluster.write_file()
    cluster.make_keys()
    cluster.start()
    return Store("Steward", "redis", wait_for_port("Steward", cluster.gateway_ports, takes_writes),
                 [cluster.pid(*server) for server in cluster.live_servers()])


def resident_kib(pid: int) -> int:
    return int(re.findall(r"VmRSS:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[0])


def run(driver: Path, store: Store, load: Load, seconds: float, rate: float = 0,
        under: Sequence[str] = ()) -> Run:
    """`under` is a command that runs the load generator."""
    before = sum(map(cpu_seconds_of, store.servers))
    ports = ",".join(map(str, (store.port, *store.more_ports)))
    command = [str(word) for word in (driver, store.protocol, ports, load.kind, load.connections,
                                      load.depth, seconds, rate, *load.options)]
    if store.user:
        command.append(store.user)
    done = subprocess.run([*under, *command], capture_output=True, text=True, check=False)
    if done.returncode != 0 or not done.stdout:
        raise ClusterError(f"{store.name} failed at {load.kind}: {done.stderr.strip()}")
    count, took_s, *waits_ms = map(float, done.stdout.split())
    return Run(count / took_s, (sum(map(cpu_seconds_of, store.servers)) - before) / count * 1000,
               sum(map(resident_kib, store.servers)) / 1024, waits_ms, int(count))


def fill(driver: Path, store: Store) -> None:
    """Writes each key once."""
    run(driver, store, Load("writes", 64), seconds=1, rate=KEYS)


def median_runs(driver: Path, stores: list[Store], load: Load, seconds: float,
                rate: float = 0) -> list[Run]:
    """For each store, the run with the median rate. If `rate` sets that, the median wait decides."""
    rounds = [[run(driver, store, load, seconds, rate) for store in stores] for _ in range(ROUNDS)]
    return [sorted(runs, key=lambda one: one.waits_ms[0] if rate else one.rate)[ROUNDS // 2]
            for runs in zip(*rounds)]


def compare(driver: Path, stores: list[Store], load: Load, seconds: float) -> Comparison:
    """Waits are at half of the rate of the slowest."""
    print(f"bench: {load.name()}", file=sys.stderr)
    medians = median_runs(driver, stores, load, seconds)
    pace = min(medians).rate / 2
    return {store.name: one._replace(waits_ms=run(driver, store, load, seconds, pace).waits_ms)
            for store, one in zip(stores, medians)}


def measure(steward: Path, driver: Path, seconds: float, with_rules: bool) -> dict[Load, Comparison]:
    with tempfile.TemporaryDirectory(prefix="steward-peers-") as directory, ExitStack() as stack:
        etcd, cluster = start_etcd(stack, directory), new_site(directory, steward)
        by_default = start_site(stack, cluster)
        stores = [etcd, with_local_reads(cluster, by_default), start_redis(stack, directory)]
        if with_rules:
            stores.insert(2, start_steward_with_rules(stack, directory, steward))
        for store in stores:
            fill(driver, store)
        results = {load: compare(driver, stores, load, seconds) for load in LOADS}
        results |= {load: compare(driver, [etcd, by_default], load, seconds) for load in LINEARIZABLE_LOADS}
    return results


def rows(results: dict[Load, Comparison]) -> list[list[str]]:
    """The rows under HEAD, with ratios against etcd."""
    return [[load.name() if name == "etcd" else "", name,
             f"{one.rate:,.0f} ({one.rate / runs['etcd'].rate:.2f}×)",
             f"{one.cpu_s:.3f} s ({one.cpu_s / runs['etcd'].cpu_s:.2f}×)",
             f"{one.memory_mib:.0f} MiB ({one.memory_mib / runs['etcd'].memory_mib:.2f}×)",
             *(f"{wait:.1f} ms" for wait in one.waits_ms)]
            for load, runs in results.items() for name, one in runs.items()]


def csv_rows(results: dict[Load, Comparison]) -> list[list[str]]:
    """The rows under CSV_HEAD."""
    return [[load.name(), name, f"{one.rate:.0f}", f"{one.cpu_s:.3f} s", f"{one.memory_mib:.0f} MiB",
             *(f"{wait:.1f} ms" for wait in one.waits_ms)]
            for load, runs in results.items() for name, one in runs.items()]
