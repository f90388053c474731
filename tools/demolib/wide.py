"""Three sites of four Steward servers beside three members of etcd, on the same emulated links: what
`tools/bench wide` measures. Steward's own emulation is off, and both stores cross one relay."""

import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from demolib import peers
from demolib.cluster import LATENCY_MS, Cluster, ClusterError, free_ports
from demolib.peers import HOST, Comparison, Store
from demolib.relay import Relay, measure_link
from demolib.wide_loads import FULL, LIGHT, WideLoad, row

SITES = 3
MBITS = 10
STORE_NAMES = {"paxos": "Steward", "steward": "Steward protocol"}  # by the `wide` of the cluster file
# etcd's guide to tuning asks for a heartbeat of one round trip, and an election timeout of at least ten.
ETCD_TIMEOUTS = [f"--heartbeat-interval={2 * LATENCY_MS}", f"--election-timeout={40 * LATENCY_MS}"]

# One store, as it appears to clients at the "leader" site, at an "other" one, and at "all" sites.
Entrances = dict[str, Store]


class Links(NamedTuple):
    mbits: int = MBITS
    compress: bool = False


def entrances(store: Store, other_ports: list[int]) -> Entrances:
    return {"leader": store, "other": store._replace(port=other_ports[0]),
            "all": store._replace(more_ports=tuple(other_ports))}


def start_etcd(stack: ExitStack, directory: str, relay: Relay) -> Entrances:
    clients, inner = free_ports(SITES), free_ports(SITES)
    outer = [relay.expose(port, site) for site, port in enumerate(inner)]
    pids = peers.spawn_etcd(stack, directory, clients, inner, outer, *ETCD_TIMEOUTS)
    for site, pid in enumerate(pids):
        relay.place(pid, site)
    leader = peers.wait_for_port("etcd", clients, peers.leads_etcd)
    return entrances(Store("etcd", "etcd", leader, pids), sorted(set(clients) - {leader}))


def start_steward(cluster: Cluster, relay: Relay) -> Entrances:
    """Each site has its own cluster file, which gives the relay's ports for the servers of the other
    sites. Traffic within a site therefore bypasses the relay."""
    cluster.write_file()
    cluster.make_keys()
    outer = {server: relay.expose(port, server[0]) for server, port in cluster.server_ports.items()}
    direct = cluster.file
    cluster.needs_founding = False  # The relay must first know the servers.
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
    cluster.found()
    ports = [peers.wait_for_port("Steward", [port], peers.takes_writes)
             for port in cluster.gateway_ports]
    pids = [cluster.pid(*server) for server in cluster.live_servers()]
    return entrances(Store(STORE_NAMES[cluster.wide], "redis", ports[0], pids), ports[1:])


def make_cluster(steward: Path, directory: str, protocol: str, links: Links) -> Cluster:
    return Cluster(steward, tempfile.mkdtemp(dir=directory), protocol, "pbft", sites=SITES, shaped=False,
                   top=['compression = "may-reveal-secrets"'] if links.compress else [],
                   topology=[f'wide_latency = "{LATENCY_MS}ms"', f'wide_rate = "{links.mbits}Mbit/s"'])


def has_first_leaders(cluster: Cluster, stores: list[Entrances]) -> bool:
    etcd = [store["leader"].port for store in stores if store["leader"].protocol == "etcd"]
    return not any(one.wide_view for one in cluster.status().values()) and all(map(peers.leads_etcd, etcd))


def compare(driver: Path, stores: list[Entrances], wide: WideLoad, seconds: float) -> Comparison:
    entered = [store[wide.site] for store in stores]
    names = [store.name for store in entered]
    print(f"bench: {' and '.join(names)}: {wide.name}, {wide.load.connections}, {wide.site}", file=sys.stderr)
    return dict(zip(names, peers.median_runs(driver, entered, wide.load, seconds, wide.rate)))


def measure_cluster(driver: Path, cluster: Cluster, stores: list[Entrances], seconds: float,
                    notes: list[str]) -> dict[WideLoad, Comparison]:
    """Full links come last, so that their backlog cannot disturb the other loads."""
    for store in stores:
        peers.fill(driver, store["leader"])
    results = {wide: compare(driver, stores, wide, seconds) for wide in LIGHT
               if wide.both_protocols or cluster.wide != "steward"}
    if not has_first_leaders(cluster, stores):
        raise ClusterError("a leader was replaced during the measurement; repeat it on an idle machine")
    results |= {wide: compare(driver, stores, wide, seconds) for wide in FULL}
    if not has_first_leaders(cluster, stores):
        names = " or ".join(store["leader"].name for store in stores)
        notes.append(f"The leader of {names} was replaced while the links were full, so do not rely on "
                     "those rows.")
    return results


def measure(steward: Path, driver: Path, seconds: float,
            links: Links) -> tuple[list[list[str]], list[str]]:
    """The rows under wide_loads.HEAD, and notes about them. The default protocols take turns with etcd.
    The Steward protocol runs afterwards, so that only twelve servers share the processors."""
    with tempfile.TemporaryDirectory(prefix="steward-wide-") as directory, ExitStack() as stack:
        relay = Relay(stack, SITES, LATENCY_MS / 1e3, links.mbits * 1e6)
        round_trip_s, bits_per_s = measure_link(relay)
        notes = [f"The links should have a round trip of {2 * LATENCY_MS} ms and {links.mbits} Mbit/s. "
                 f"They had {round_trip_s * 1e3:.1f} ms and {bits_per_s / 1e6:.2f} Mbit/s."]
        results: dict[WideLoad, Comparison] = {wide: {} for wide in LIGHT + FULL}
        for protocol in STORE_NAMES:
            with ExitStack() as running:
                with_etcd = protocol == "paxos" and peers.has_etcd(notes)
                stores = [start_etcd(running, directory, relay)] if with_etcd else []
                cluster = make_cluster(steward, directory, protocol, links)
                running.callback(cluster.stop)
                stores.append(start_steward(cluster, relay))
                for wide, runs in measure_cluster(driver, cluster, stores, seconds, notes).items():
                    results[wide] |= runs
    return [row(wide, name, run, runs.get("etcd"))
            for wide, runs in results.items() for name, run in runs.items()], notes
