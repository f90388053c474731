"""Experiments that the papers did not make. They use today's costs, and sites of four servers or,
under Paxos, of three."""

from collections.abc import Callable
from dataclasses import replace

from paper.figures import (AMPLIFICATION, GOODPUT, LATENCY, LINK_LIMIT, PROCESSOR, RATE, RECOVERY,
                           Curve, Experiment, Mark, Panel)
from paper.points import Point

STEWARD = Point("steward", "pbft", sites=3, servers=4, testbed="pairs")
SYSTEMS = {
    "Steward": STEWARD,
    "Paxos over Paxos": replace(STEWARD, wide="paxos", local="paxos", servers=3),
    "PBFT over Paxos": replace(STEWARD, wide="pbft", local="paxos", sites=4, servers=3,
                               cross_site_answers=True),
    "Paxos over PBFT": replace(STEWARD, wide="paxos"),
    "PBFT over PBFT": replace(STEWARD, wide="pbft", sites=4, cross_site_answers=True),
    "flat PBFT": replace(STEWARD, wide="pbft", local="single", sites=4, servers=1,
                         cross_site_answers=True),
}
ATTACKED = SYSTEMS | {
    "Paxos over trusted": replace(STEWARD, wide="paxos", local="trusted", servers=3, executors=3),
    "one site": replace(STEWARD, wide="paxos", sites=1, latency_ms=0, duration_s=0.5),
}
ATTACKS = {
    "Within the allowances": ["slow-leader", "slow-link", "slow-entry", "slow-site", "slow-all"],
    "Beyond the allowances": ["stalling-leader", "stalling-link", "stalling-entry", "stalling-site",
                              "slow-disk"],
    "Other faults": ["crashed", "wrong-shares", "silent-forwarder", "flood", "false-alarms",
                     "byzantine-site"],
}


def applies(system: Point, attack: str) -> bool:
    """The leaders and forwarders of trusted sites only crash, and their executors may lie."""
    if attack.endswith("-site"):
        return system.wide == "pbft"
    if attack in ("crashed", "slow-disk"):
        return system.servers > 1
    if attack == "slow-all":
        return system.wide == "pbft" or system.local in ("pbft", "trusted")
    if attack.endswith("-entry"):
        return system.local in ("pbft", "trusted")
    if attack.endswith("-link") and system.wide == "steward":
        return False
    needs_links = attack.endswith(("-link", "-forwarder")) or attack == "wrong-shares"
    return system.local == "pbft" and (system.sites > 1 or not needs_links)


def with_few_clients(system: Point) -> Point:
    return replace(system, clients=12, duration_s=2 * system.duration_s, has_windows=True)


def near_saturation(system: Point) -> Point:
    """These clients keep the busiest link or processor in use for most of the time."""
    return replace(system, clients=200 if system.sites == 1 else 300 * system.sites,
                   has_windows=True)


def attacks(quick: bool) -> Experiment:
    """Each point simulates ten seconds before it measures, which is costly near saturation."""
    def panel(title: str, names: list[str], load: Callable[[Point], Point]) -> Panel:
        curves = []
        for colour, (label, system) in enumerate(ATTACKED.items()):
            attacked: dict[float, Point] = {x: replace(load(system), attack=name)
                                            for x, name in enumerate(names) if applies(system, name)}
            if attacked and (not quick or label in ("Paxos over PBFT", "flat PBFT")):
                curves.append(Curve(label, colour, attacked, dict.fromkeys(attacked, load(system))))
        return Panel(title, "", RATE, curves, categories=names, y_label="ratio to no attack",
                     marks=[Mark(-1, 1, label="no attack")])

    panels = [panel(title, names, with_few_clients) for title, names in ATTACKS.items()]
    panels += [] if quick else [panel("Near saturation", ["slow-all"], near_saturation)]
    return Experiment("Throughput under attack", 1, panels, prints_table=True)


def with_limits(curves: list[Curve]) -> list[Curve]:
    return [*curves, *(replace(curve, label=f"{curve.label}: what the links allow",
                               metric=LINK_LIMIT, dashed=True) for curve in curves)]


def some_systems() -> list[tuple[int, str, Point]]:
    return [(colour, label, system) for colour, (label, system) in enumerate(SYSTEMS.items())
            if system.local == "pbft"]


def sites(quick: bool) -> Experiment:
    """The load is about what keeps the leader site's uplink busy. PBFT among 32 sites takes too
    long to simulate."""
    def point(system: Point, count: int) -> Point:
        return replace(system, sites=count, testbed="uplinks", cross_site_answers=False,
                       clients=max(3000 // count, 2 * count), duration_s=0.5,
                       ordering=("wide_checkpoint_interval = 64",))

    counts = [3, 8] if quick else [3, 5, 8, 16, 32]
    curves = [Curve(label, colour, {max(count, system.sites): point(system, max(count, system.sites))
                                    for count in counts if count <= 16 or system.wide != "pbft"})
              for colour, label, system in some_systems()]
    panels = [Panel("Throughput", "sites", RATE, with_limits(curves), logarithmic="xy"),
              Panel("Latency under that load", "sites", LATENCY, curves, logarithmic="x")]
    return Experiment("More sites, with uplinks of 10 Mbit/s", 2, panels)


def fast_links(quick: bool) -> Experiment:
    """A point with large updates at 1 Gbit/s needs up to 10 GB of memory."""
    clients = {200: {10: 1500, 100: 2400, 1000: 2400}, 16384: {10: 30, 100: 240, 1000: 900}}
    rates = [10, 100] if quick else [10, 100, 1000]
    panels = []
    for payload, by_rate in clients.items():
        curves = [Curve(label, colour, {rate: replace(system, rate_mbit=rate, payload=payload,
                                                      clients=by_rate[rate], cross_site_answers=False)
                                        for rate in rates})
                  for colour, label, system in some_systems()]
        panels.append(Panel(f"Updates of {payload:,} bytes", "Mbit/s on each link", RATE,
                            with_limits(curves), logarithmic="xy"))
    return Experiment("Faster links", 2, panels)


def overload(quick: bool) -> Experiment:
    """The capacity is the rate of one link, because the leader site sends each update over each of
    its links."""
    def points(system: Point, loads: list[float]) -> dict[float, Point]:
        thin = replace(system, latency_ms=25, rate_mbit=2, clients=72, payload=50_000,
                       has_windows=True)
        return {load: replace(thin, options=("--overload=30", "--stated-rate=none",
                                             f"--offered={load * thin.rate_mbit:g}Mbit/s"))
                for load in loads}

    curves = []
    for colour, label, system in some_systems():
        if system.wide == "pbft":
            continue
        curves.append(Curve(label, colour, points(system, [0.5, 10] if quick else [0.5, 1, 3, 10])))
    x_label = "offered load, in multiples of a link's rate"
    panels = [Panel("Goodput", x_label, GOODPUT, curves, logarithmic="x"),
              Panel("Bytes on all links", x_label, AMPLIFICATION, curves, logarithmic="xy"),
              Panel("Recovery after the load", x_label, RECOVERY, curves, logarithmic="x")]
    return Experiment("Overload: 3 sites of 4 servers, and unstated links of 2 Mbit/s", 3, panels)


def batching(quick: bool) -> Experiment:
    steward = replace(STEWARD, sites=5, options=("--cost=share=2.5ms,combine=450us,site_verify=30us",))
    wide_open = ("local_window = 64", "wide_window = 64")
    systems = {"Steward, unoptimised": (replace(steward, form="unoptimised"), 100),
               "Steward, optimised": (replace(steward, form="optimised"), 500),
               "Steward, batched": (replace(steward, ordering=wide_open), 4000),
               "Paxos over PBFT, batched": (replace(steward, wide="paxos", ordering=wide_open), 4000)}
    clients = [100, 2000] if quick else [5, 100, 500, 2000, 4000]
    curves = [Curve(label, colour, {n: replace(system, clients=n) for n in clients if n <= most})
              for colour, (label, (system, most)) in enumerate(systems.items())]
    panels = [Panel("Throughput", "clients", RATE, curves, logarithmic="x"),
              Panel("Latency", "clients", LATENCY, curves, logarithmic="x")]
    return Experiment("What batching gains: 5 sites of 4 servers, 10 Mbit/s for each pair", 2, panels)


def trusted_nodes(quick: bool) -> Experiment:
    """The links are fast, so that the sites and not the wide area set the limit."""
    base = replace(STEWARD, wide="paxos", rate_mbit=100)
    faults = [1, 2] if quick else [1, 2, 5]
    systems = {"PBFT sites": {f: replace(base, servers=3 * f + 1) for f in faults},
               "trusted sites": {f: replace(base, local="trusted", servers=3, executors=2 * f + 1)
                                 for f in faults}}

    def curves(clients: int, pause_s: float = 0) -> list[Curve]:
        return [Curve(label, colour, {f: replace(point, clients=clients, pause_s=pause_s)
                                      for f, point in points.items()})
                for colour, (label, points) in enumerate(systems.items())]

    alone, loaded = curves(1, 0.25), curves(2400)
    panels = [Panel("Latency of a lone client", "f", LATENCY, alone),
              Panel("Throughput with 2,400 clients", "f", RATE, loaded),
              Panel("Processor time, lone client", "f", PROCESSOR, alone, logarithmic="y"),
              Panel("Processor time, 2,400 clients", "f", PROCESSOR, loaded)]
    return Experiment("With and without trusted nodes: 3 sites, Paxos between them", 2, panels)
