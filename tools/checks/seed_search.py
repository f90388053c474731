"""Proposes runs for the pairs and probes that chance has left out.

Two rare features meet once in thousands of seeds. The search learns from earlier runs which draws
lead to each feature, and forces those of both in a sweep that can have them.
"""

import random
from collections import Counter, defaultdict
from dataclasses import replace

from checks.seed_coverage import Coverage, Pair, cost_of
from checks.seed_runs import Outcome, Run
from checks.sweeps import sweeps_of

MOST_PARTNERS = 4  # One run tries to pair a feature with this many others.


def cluster_of(sweep: str) -> str:
    return sweep.split()[1]


class Search:
    def __init__(self, coverage: Coverage, first: int) -> None:
        self._coverage = coverage
        self._random = random.Random(first)
        self._impossible: dict[str, set[str]] = defaultdict(set)

    def rule_out(self, sweep: str, draw: str) -> None:
        self._impossible[sweep].add(draw)

    def like(self, model: Run) -> Run:
        """Returns a run that resembles one that used to reach a probe. It drops a few forced
        draws, or they would pile up from one search to the next."""
        passed = self._coverage.passed
        forced = {draw for draw in model.draws if self._random.random() < 0.9}
        known = sorted({draw for run in passed if run.sweep == model.sweep
                        for draw in passed[run].draws})
        if known and self._random.random() < 0.5:
            # The same seed keeps the faults and the attacks, and a further draw shifts their timing.
            shifted = self._run(model.sweep, forced.union(self._random.choices(known, k=2)))
            if (run := replace(shifted, seed=model.seed)) not in passed:
                return run
        usual = [draw for draw in passed.get(model, Outcome()).draws if self._random.random() < 0.5]
        return self._run(model.sweep, forced.union(usual))

    def for_pairs(self) -> list[Run]:
        """Returns one run for each group of missing pairs that share a feature."""
        missing = [pair for pair in self._coverage.missing_pairs() if all(map(self._having, pair))]
        self._random.shuffle(missing)
        runs = []
        while missing:
            feature = Counter(name for pair in missing for name in pair).most_common(1)[0][0]
            own = [pair for pair in missing if feature in pair][:MOST_PARTNERS]
            missing = [pair for pair in missing if feature not in pair]
            names = sorted({name for pair in own for name in pair})
            draws = {draw for name in names for draw in self._draws_for(name)}
            runs.append(self._run(self._sweep_for(own[0]), draws))
        return runs

    def _run(self, sweep: str, draws: set[str]) -> Run:
        return Run(sweep, self._random.getrandbits(32), tuple(sorted(draws - self._impossible[sweep])))

    def _having(self, feature: str) -> list[Run]:
        return sorted(run for run, one in self._coverage.passed.items() if feature in one.features)

    def _draws_for(self, feature: str) -> list[str]:
        """Takes one run with the feature, and returns those of its draws that favour the feature."""
        passed = self._coverage.passed
        having = self._having(feature)
        # Forced draws would suggest causes that do not exist.
        having = [run for run in having if not run.draws] or having
        others = [run for run in passed if not run.draws and run.profile != "dense"]

        def share(draw: str, runs: list[Run]) -> float:
            return sum(draw in passed[run].draws for run in runs) / max(1, len(runs))

        return [draw for draw in passed[self._random.choice(having)].draws
                if share(draw, having) >= min(1, share(draw, others) + 0.25)]

    def _sweep_for(self, pair: Pair) -> str:
        """Chooses at random, and prefers cheap sweeps that resemble those of both features."""
        passed = self._coverage.passed
        having = [self._having(name) for name in pair]
        needs_bulk = any(all(run.profile in ("bulk", "none") for run in runs) for runs in having)
        sweeps = list(sweeps_of("bulk" if needs_bulk else "small"))

        def weight(sweep: str) -> float:
            alike = {run for run in passed if cluster_of(run.sweep) == cluster_of(sweep)}
            chance = 1.0
            for runs in having:
                chance *= (len(alike.intersection(runs)) + 0.1) / (len(alike) + 1)
                for flag in ("--byzantine", "--reconfigure"):
                    chance *= 0.01 + sum((flag in run.sweep) == (flag in sweep) for run in runs)
            return chance * (len(alike) + 1) / (1e5 + sum(cost_of(passed[run]) for run in alike))

        return self._random.choices(sweeps, [weight(sweep) for sweep in sweeps])[0]
