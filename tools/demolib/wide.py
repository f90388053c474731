"""Three sites of four Steward servers beside three members of etcd, on the same emulated links: what
`tools/bench wide` measures. Steward's own emulation is off, and both stores cross one relay."""

import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from demolib import peers
from demolib.cluster import LATENCY_MS, Cluster, ClusterError, free_ports
from demolib.peers import HOST, Load, Store
from demolib.relay import Relay, measure_link

SITES = 3
MBITS = 10
HEAD = ["Connections", "Client's site", "Store", "Writes/s", "Median", "99th percentile",
        "CPU time per 1000 writes"]
LOADS = [(1, "leader"), (1, "other"), (64, "leader"), (256, "leader")]
# etcd's guide to tuning asks for a heartbeat of one round trip, and an election timeout of at least ten.
ETCD_TIMEOUTS = [f"--heartbeat-interval={2 * LATENCY_MS}", f"--election-timeout={40 * LATENCY_MS}"]

Entrances = dict[str, Store]  # one store, as the clients of the "leader" site and of an "other" see it


def entrances(store: Store, other_port: int) -> Entrances:
    return {"leader": store, "other": store._replace(port=other_port)}


def start_etcd(stack: ExitStack, directory: str, relay: Relay) -> Entrances:
    clients, inner = free_ports(SITES), free_ports(SITES)
    outer = [relay.expose(port, site) for site, port in enumerate(inner)]
    pids = peers.spawn_etcd(stack, directory, clients, inner, outer, *ETCD_TIMEOUTS)
    for site, pid in enumerate(pids):
        relay.place(pid, site)
    leader = peers.wait_for_port("etcd", clients, peers.leads_etcd)
    return entrances(Store("etcd", "etcd", leader, pids), min(set(clients) - {leader}))


def start_steward(cluster: Cluster, relay: Relay) -> Entrances:
    """Each site has its own cluster file, which gives the relay's ports for the servers of the other
    sites. Traffic within a site therefore bypasses the relay."""
    cluster.write_file()
    cluster.make_keys()
    outer = {server: relay.expose(port, server[0]) for server, port in cluster.server_ports.items()}
    direct = cluster.file
    for site in range(SITES):
        text = direct.read_text()
        for server, port in cluster.server_ports.items():
            if server[0] != site:
                text = text.replace(f'"{HOST}:{port}"', f'"{HOST}:{outer[server]}"')
        cluster.file = direct.with_name(f"site-{site}.toml")
        cluster.file.write_text(text)
        cluster.start_site(site)
        for index in range(cluster.servers_at(site)):
            relay.place(cluster.pid(site, index), site)
    cluster.file = direct
    ports = [peers.wait_for_port("Steward", [port], peers.takes_writes)
             for port in cluster.gateway_ports]
    pids = [cluster.pid(*server) for server in cluster.live_servers()]
    return entrances(Store("Steward", "redis", ports[0], pids), ports[1])


def check_leaders(cluster: Cluster, stores: list[Entrances]) -> None:
    etcd = [store["leader"].port for store in stores if store["leader"].protocol == "etcd"]
    if any(one.wide_view for one in cluster.status().values()) or not all(map(peers.leads_etcd, etcd)):
        raise ClusterError("a leader was replaced during the measurement; repeat it on an idle machine")


def measure(steward: Path, driver: Path, seconds: float) -> tuple[list[list[str]], list[str]]:
    """The rows under HEAD, and notes about them."""
    with tempfile.TemporaryDirectory(prefix="steward-wide-") as directory, ExitStack() as stack:
        relay = Relay(stack, SITES, LATENCY_MS / 1e3, MBITS * 1e6)
        round_trip_s, bits_per_s = measure_link(relay)
        notes = [f"The links should have a round trip of {2 * LATENCY_MS} ms and {MBITS} Mbit/s. "
                 f"They had {round_trip_s * 1e3:.1f} ms and {bits_per_s / 1e6:.2f} Mbit/s."]
        stores = [start_etcd(stack, directory, relay)] if peers.has_etcd(notes) else []
        cluster = Cluster(steward, directory, "paxos", "pbft", sites=SITES, shaped=False, topology=[
            f'wide_latency = "{LATENCY_MS}ms"', f'wide_rate = "{MBITS}Mbit/s"'])
        stack.callback(cluster.stop)
        stores.append(start_steward(cluster, relay))
        rows = []
        for connections, site in LOADS:
            print(f"bench: writes, {connections}, at the {site} site", file=sys.stderr)
            entered = [store[site] for store in stores]
            runs = peers.median_runs(driver, entered, Load("writes", connections), seconds)
            rows += [[str(connections), site, store.name, f"{run.rate:.1f}",
                      *(f"{wait:.1f} ms" for wait in run.waits_ms[:2]), f"{run.cpu_s:.3f} s"]
                     for store, run in zip(entered, runs)]
        check_leaders(cluster, stores)
    return rows, notes
