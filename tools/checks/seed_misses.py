"""Counts the fresh runs inside the supported range, and the bounds that those outside have missed."""

from collections import Counter

from checks.seed_runs import Outcome, Run


class Misses:
    def __init__(self) -> None:
        self._runs: Counter[str] = Counter()  # These two are counted by profile.
        self._inside: Counter[str] = Counter()
        self._by_bound: Counter[str] = Counter()
        self._runs_with_miss = 0

    def add(self, run: Run, outcome: Outcome) -> None:
        self._runs[run.profile] += 1
        self._inside[run.profile] += not outcome.outside_range
        self._by_bound.update(outcome.misses.keys())
        self._runs_with_miss += bool(outcome.misses)

    def print(self) -> None:
        for profile, runs in sorted(self._runs.items()):
            print(f"seeds: {self._inside[profile]} of {runs} fresh {profile} runs lay inside the "
                  "supported range")
        for bound, runs in self._by_bound.most_common():
            print(f"seeds: {runs:5} runs outside the range missed the bound: {bound}")
        outside = self._runs.total() - self._inside.total()
        # tools/soak repeats this line in its summary.
        print(f"seeds: NOTE: {self._runs_with_miss} of {outside} fresh runs outside the supported "
              "range missed a bound")
