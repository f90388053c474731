"""The experiments of the papers: five sites of sixteen servers. A quick run has only the papers'
costs, and fewer points."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from paper.figures import LATENCY, RATE, WIDE_BYTES, Curve, Experiment, Mark, Metric, Panel
from paper.points import Figures, Point

STEWARD = Point("steward", "pbft")
# Classic PBFT is one site whose servers stand in five places. It repeats messages less eagerly than
# on a local network, and has time for what waits on a full link.
FLAT = Point("paxos", "pbft", sites=1, places=5,
             timeouts=('status_interval = "5s"', 'idle_status_interval = "5s"', 'view_change = "60s"',
                       'view_change_cap = "60s"', 'client_retry = "30s"', 'fair = "100s"'))
# Like two-phase commit, it has one server in each place, and a round trip for each update.
CLASSIC_PAXOS = replace(FLAT, local="paxos", servers=5, form="unoptimised")
# With the default window, the votes for many small batches would fill the leader site's uplink.
SINGLE_SITES = Point("pbft", "single", sites=16, servers=1, places=5, cross_site_answers=True,
                     ordering=("wide_window = 4",))
# Saturated unoptimised sites take seconds for an update, and would replace correct leaders.
PATIENT = ('view_change = "20s"', 'link = "30s"', 'retransmit = "10s"', 'client_retry = "20s"',
           'fair = "100s"')
COMPOSITIONS = {"Steward": STEWARD,
                "Paxos over Paxos": Point("paxos", "paxos", timeouts=PATIENT),
                "PBFT over Paxos": Point("pbft", "paxos", timeouts=PATIENT),
                "Paxos over PBFT": Point("paxos", "pbft", timeouts=PATIENT),
                "PBFT over PBFT": Point("pbft", "pbft", timeouts=PATIENT)}
# The papers measured the first two.
RIVALS = {"Steward, unoptimised": replace(STEWARD, form="unoptimised"),
          "flat PBFT, unoptimised": replace(FLAT, form="unoptimised"),
          "Steward, batched": STEWARD, "flat PBFT, batched": FLAT}
COSTS = {"papers": "the papers' costs", "today": "today's costs"}
PEAK = "the paper's peak"


def costs_of(quick: bool) -> list[str]:
    return ["papers"] if quick else list(COSTS)


def over_clients(systems: dict[str, Point], clients: list[int], **settings: Any) -> list[Curve]:
    return [Curve(label, colour, {n: replace(system, clients=n, **settings) for n in clients})
            for colour, (label, system) in enumerate(systems.items())]


def headline(quick: bool) -> Experiment:
    systems = {"Steward protocol: 5 sites of 16 servers": STEWARD,
               "flat PBFT: 16 servers in 5 places": FLAT,
               "Paxos over PBFT: 5 sites of 16 servers": Point("paxos", "pbft")}
    curves = over_clients(systems, [1, 30, 300] if quick else [1, 15, 30, 100, 300, 1000])
    curves.append(Curve("flat PBFT as 16 sites of one server", 3,
                        {n: replace(SINGLE_SITES, clients=n) for n in (1, 15, 30)}))
    panels = [Panel(title, "clients", metric, curves, logarithmic="x")
              for title, metric in (("Throughput", RATE), ("Latency", LATENCY))]
    return Experiment("Five places, 50 ms apart, with uplinks of 10 Mbit/s", 2, panels)


def bandwidth(quick: bool) -> Experiment:
    peaks = {10: (84, 58), 5: (84, 26), 2.5: (84, 6)}
    latencies = {10: (190, 336), 5: (190, 600), 2.5: (190, 5000)}
    clients = [1, 15, 30] if quick else [1, 5, 15, 30, 100]
    panels = []
    for costs in costs_of(quick):
        for metric in (RATE, LATENCY):
            for rate in peaks:
                marks = ([Mark(colour, y, label=PEAK) for colour, y in enumerate(peaks[rate])]
                         if metric is RATE else
                         [Mark(colour, y, 15) for colour, y in enumerate(latencies[rate])])
                panels.append(Panel(f"{rate} Mbit/s, {COSTS[costs]}", "clients", metric,
                                    over_clients(RIVALS, clients, rate_mbit=rate, costs=costs),
                                    marks if costs == "papers" else [], "xy"))
    return Experiment("E1. Writes at three bandwidths", 3, panels)


def read_mixes(quick: bool) -> Experiment:
    mixes = [0, 50, 100] if quick else [0, 25, 50, 75, 90, 100]
    marks = {RATE: [Mark(0, 3400, 100), Mark(1, 95, 100)],
             LATENCY: [Mark(0, 2.9, 100), Mark(1, 105, 100)]}
    panels = []
    for costs in costs_of(quick):
        curves = [Curve(label, colour, {reads: replace(system, clients=10, reads=reads, costs=costs,
                                                       duration_s=0.05 if reads == 100 else 3)
                                        for reads in mixes})
                  for colour, (label, system) in enumerate(list(RIVALS.items())[:2])]
        panels += [Panel(COSTS[costs].capitalize(), "reads (%)", metric, curves,
                         marks[metric] if costs == "papers" else [], "y" if metric is RATE else "")
                   for metric in marks]
    return Experiment("E2. Mixes of reads and writes, 10 clients", 2, panels)


def on_testbed(title: str, testbed: str, marks: dict[Metric, list[Mark]], systems: dict[str, Point],
               clients: list[int], quick: bool) -> Experiment:
    panels = [Panel(COSTS[costs].capitalize(), "clients", metric,
                    over_clients(systems, clients, testbed=testbed, costs=costs),
                    marks[metric] if costs == "papers" else [], "" if metric is RATE else "y")
              for costs in costs_of(quick) for metric in marks]
    return Experiment(title, 2, panels)


def planetlab(quick: bool) -> Experiment:
    marks = {RATE: [Mark(0, 84, 27), Mark(1, 9, label=PEAK)],
             LATENCY: [Mark(0, 200, 1), Mark(0, 360, 30), Mark(1, 631, 1)]}
    return on_testbed("E3. Five continents, as on PlanetLab", "planetlab", marks, RIVALS,
                      [1, 6, 30] if quick else [1, 3, 6, 15, 30], quick)


def cairn(quick: bool) -> Experiment:
    """The papers' figure for two-phase commit has the colour of the protocol that stands in."""
    systems = RIVALS | {"Paxos, in place of two-phase commit": CLASSIC_PAXOS}
    peaks = [Mark(0, 51, label=PEAK), Mark(1, 2.7, label=PEAK), Mark(4, 76, label=PEAK)]
    return on_testbed("E4. Two coasts that share one link, as on CAIRN", "cairn",
                      {RATE: peaks, LATENCY: []}, systems,
                      [1, 6, 30] if quick else [1, 6, 15, 30, 60], quick)


def red_team(quick: bool) -> Experiment:
    reported = {1: 3.72, 2: 10.18, 3: 17.03}
    steward, flat = list(RIVALS.values())[:2]
    cases = {"2.5 Mbit/s": (2.5, ""), "10 Mbit/s": (10, ""),
             "2.5 Mbit/s, five crashed in each site": (2.5, "crashed")}
    panels = []
    for costs in costs_of(quick):
        curves = []
        for colour, (label, (rate, attack)) in enumerate(list(cases.items())[:2 if quick else 3]):
            def at(system: Point, attack: str = "") -> dict[float, Point]:
                return {n: replace(system, clients=5 * n, rate_mbit=rate, costs=costs, attack=attack)
                        for n in reported}
            curves.append(Curve(label, colour, at(flat), base=at(steward, attack)))
        marks = [Mark(-1, y, x) for x, y in reported.items() if costs == "papers"]
        panels.append(Panel(COSTS[costs].capitalize(), "clients in each site", LATENCY, curves,
                            [*marks, Mark(-1, 3, label="the project's goal")],
                            y_label="latency of flat PBFT / of Steward"))
    return Experiment("E5. The red team's measurement", 2, panels)


def saturating_clients(system: Point, form: str) -> int:
    """Roughly. More would only wait longer, and take much longer to simulate."""
    if form == "optimised":
        return 100
    return 5 if system.local == "pbft" and system.wide != "steward" else 30


def compositions(quick: bool) -> Experiment:
    def curve(colour: int, label: str, system: Point) -> Curve:
        most = saturating_clients(system, system.form)
        beyond = [2 * most] if (system.costs, system.latency_ms) == ("papers", 50) else []
        counts = [most] if quick else [1, most // 2, most, *beyond]
        return Curve(label, colour, {n: replace(system, clients=n) for n in counts})

    # Only Steward's unoptimised peak is given as a number. The others are multiples of it.
    peaks = {"unoptimised": [Mark(0, 84, label=PEAK)],
             "optimised": [Mark(3, 4 * 84, label=PEAK), Mark(4, 3 * 84, label=PEAK)]}
    panels = []
    for costs in costs_of(quick):
        for latency in [50, 100] if costs == "papers" and not quick else [50]:
            for form in peaks:
                curves = [curve(colour, label, replace(system, form=form, costs=costs,
                                                       latency_ms=latency, duration_s=0.5))
                          for colour, (label, system) in enumerate(COMPOSITIONS.items())]
                title = f"{form.capitalize()}, {latency} ms, {COSTS[costs]}"
                marks = peaks[form] if (costs, latency) == ("papers", 50) else []
                logarithmic = "x" if form == "unoptimised" else ""
                panels += [Panel(title, "clients", RATE, curves, marks, logarithmic),
                           Panel(title, "clients", LATENCY, curves, [], logarithmic)]
    return Experiment("E6. The compositions", 4, panels)


def counts(quick: bool) -> Experiment:
    """Rounds are those of a lone update. Signatures are counted under load, where acknowledgements
    travel with other messages."""
    systems = [replace(system, form="unoptimised", costs="papers") for system in COMPOSITIONS.values()]
    alone = [replace(system, pause_s=1) for system in systems]
    loaded = [replace(system, clients=saturating_clients(system, system.form), duration_s=0.5)
              for system in systems]

    # A server of a Paxos site signs for the site with its own key.
    def shares(one: Figures) -> float:
        return float(one["per_update"]["shares"] if one["local"] == "pbft" else 0)

    def signatures(one: Figures) -> float:
        return float(one["per_update"]["signatures"] + one["per_update"]["shares"]) - shares(one)

    tables: list[tuple[str, Metric, list[Point], list[int]]] = [
        ("Wide-area rounds", Metric("for each update", lambda one: one["rounds"]["wide"]), alone,
         [2, 2, 3, 2, 3]),
        ("Local rounds", Metric("for each update", lambda one: one["rounds"]["local"]), alone,
         [4, 6, 8, 11, 15]),
        ("Shares of threshold signatures", Metric("for each update", shares), loaded, [1, 0, 0, 1, 2]),
        ("Signatures of a server", Metric("for each update", signatures), loaded, [3, 6, 11, 11, 20])]
    names = [name.replace(" over ", "\n") for name in COMPOSITIONS]
    panels = [Panel(title, "protocol between the sites, and within them", metric,
                    [Curve("counted", 5, dict(enumerate(points)))],
                    [Mark(-1, y, x) for x, y in enumerate(reported)], categories=names)
              for title, metric, points, reported in tables]
    return Experiment("Rounds and signatures of the unoptimised protocols", 2, panels)


def redundant_sending(quick: bool) -> Experiment:
    """The SRDS paper computes its bounds from a proposal of 456 bytes for each of four sites."""
    copies: dict[str, Callable[[int], int]] = {"BLink: 1 copy": lambda f: 1,
                                               "2f+1 copies": lambda f: 2 * f + 1,
                                               "(f+1)² copies": lambda f: (f + 1) ** 2}
    faults = [1, 2] if quick else [1, 2, 3, 4, 5]

    def point(form: str, costs: str, f: int, count: int) -> Point:
        """More copies fill the uplink with fewer clients."""
        clients = min(120, 360 // count) if form == "optimised" else max(100, 600 // count)
        return replace(COMPOSITIONS["Paxos over PBFT"], servers=3 * f + 1, form=form, costs=costs,
                       clients=clients, copies=count if count > 1 else 0, duration_s=0.5)

    bounds = [Mark(colour, 10e6 / 8 / (4 * 456 * count(f)), f)
              for colour, count in enumerate(copies.values()) if colour > 0 for f in faults]
    panels = []
    for form, costs in [("optimised", "papers")] + ([] if quick else [("batched", "today")]):
        curves = [Curve(label, colour, {f: point(form, costs, f, count(f)) for f in faults})
                  for colour, (label, count) in enumerate(copies.items())]
        title = f"{form.capitalize()}, {COSTS[costs]}"
        marks = [*bounds, Mark(0, 4 * 84, 5)] if costs == "papers" and not quick else []
        panels += [Panel(title, "f", RATE, curves, marks, "y"),
                   Panel(title, "f", WIDE_BYTES, curves, [], "y")]
    return Experiment("BLink and redundant sending: Paxos over PBFT, 5 sites of 3f+1 servers", 2, panels)


def sites_of_ten(quick: bool) -> Experiment:
    """The final report gives these sizes, and measures neither."""
    systems = {"Steward protocol: 5 sites of 16 servers": STEWARD,
               "PBFT over PBFT: 5 sites of 10 servers": Point("pbft", "pbft", servers=10,
                                                              cross_site_answers=True)}
    attacks = {"no attack": "", "five Byzantine servers\nin the leader site": "five-servers"}
    curves = [Curve(label, colour, {x: replace(system, clients=5 if quick else 15, attack=attack)
                                    for x, attack in enumerate(attacks.values())})
              for colour, (label, system) in enumerate(systems.items())]
    panels = [Panel(title, "", metric, curves, categories=list(attacks))
              for title, metric in (("Throughput", RATE), ("Latency", LATENCY))]
    return Experiment("The final report's two sizes against five Byzantine servers", 2, panels)
