"""Counts the probes, pairs of features and premises that runs have reached."""

import itertools
import re
from collections import Counter
from pathlib import Path

from checks.seed_lists import Entry
from checks.seed_runs import Outcome, Run
from checks.tree import run_or_die

Pair = tuple[str, str]
# An event takes about as long to simulate as this many bytes of messages.
BYTES_PER_EVENT = 500


def cost_of(outcome: Outcome) -> float:
    """Unlike processor time, this estimate is the same on every machine."""
    return 1 + outcome.events + outcome.received_bytes / BYTES_PER_EVENT


class Coverage:
    def __init__(self, program: Path) -> None:
        shortest_sweep = "sim --flat paxos/3 --calm --duration 0.1 --users 1 --seeds 1..1"
        names = run_or_die([str(program), *shortest_sweep.split(), "--probes", "--pairs"])
        self.probes: list[str] = re.findall(r"probe reached in +\d+ runs: (.*)", names)
        self.features: list[str] = re.findall(r"feature drawn in +\d+ runs: (.*)", names)
        self.pairs: list[Pair] = re.findall(r"pair drawn in +\d+ runs: (.*) \+ (.*)", names)
        self.forbidden: list[str] = re.findall(r"pair is forbidden: (.*)", names)
        self.passed: dict[Run, Outcome] = {}

    def runs_by_probe(self) -> Counter[str]:
        return Counter(probe for outcome in self.passed.values() for probe in outcome.probes)

    def runs_by_pair(self) -> Counter[Pair]:
        return Counter((one, other) for outcome in self.passed.values()
                       for one, other in itertools.combinations(outcome.features, 2))

    def missing_probes(self) -> list[str]:
        reached = self.runs_by_probe()
        return [probe for probe in self.probes if probe not in reached]

    def missing_pairs(self) -> list[Pair]:
        reached = self.runs_by_pair()
        return [pair for pair in self.pairs if pair not in reached]

    def cheapest_cover(self) -> list[Entry]:
        """Chooses greedily, and values a probe more if fewer runs reach it."""
        reached = self.runs_by_probe()
        left = set(reached)
        entries = []

        def gain(run: Run) -> float:
            outcome = self.passed[run]
            return sum(1 / reached[one] for one in outcome.probes if one in left) / cost_of(outcome)

        while left:
            best = max(sorted(self.passed), key=gain)
            entries.append(Entry(best, sorted(left.intersection(self.passed[best].probes))))
            left.difference_update(entries[-1].probes)
        return entries

    def print(self) -> None:
        reached = self.runs_by_probe()
        for name in sorted(self.probes, key=lambda name: -reached[name]):
            print(f"seeds: {reached[name]:5} runs reached: {name}")
        self._print_pairs()
        phases = Counter(name for one in self.passed.values() for name in one.phases)
        missed = Counter(name for one in self.passed.values() for name in one.missed_premises)
        for name, runs in missed.most_common():
            print(f"seeds: the phase '{name}' missed its premise in {runs} of {phases[name]} runs")
        for profile in sorted({run.profile for run in self.passed}):
            own = [outcome for run, outcome in self.passed.items() if run.profile == profile]
            print(f"seeds: profile {profile:5} {len(own):5} runs in "
                  f"{sum(one.seconds for one in own):5.0f} s of processor time; at most "
                  f"{max(one.events for one in own):,} events, "
                  f"{max(one.received_bytes for one in own) >> 20} MiB of messages and "
                  f"{max(one.mib for one in own)} MiB of memory")
        print(f"seeds: reached {len(reached)} of {len(self.probes)} probes and "
              f"{len(self.pairs) - len(self.missing_pairs())} of {len(self.pairs)} pairs")

    def _print_pairs(self) -> None:
        reached = self.runs_by_pair()
        print("seeds: the runs that had both features, with - for a pair that the product forbids")
        for row, name in enumerate(self.features):
            cells = [reached[other, name] if (other, name) in self.pairs else "-"
                     for other in self.features[:row]]
            print(f"{row + 1:2} {name:28}" + "".join(f"{cell:>4}" for cell in cells))
        print(" " * 31 + "".join(f"{column:4}" for column in range(1, len(self.features))))
        for line in self.forbidden:
            print(f"seeds: forbidden: {line}")
