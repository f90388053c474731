"""Says which clusters the seeds of each profile simulate, and how the profiles share the time."""

import itertools
import random
from collections import Counter
from collections.abc import Iterator

from checks.seed_runs import Run

# Each profile gets this percentage of the processor time.
SHARES = {"dense": 10, "small": 70, "bulk": 20}
# A seed draws the same mechanisms in every profile, so each profile has seeds of its own.
SEEDS_BETWEEN_PROFILES = 1_000_000


def example(name: str) -> str:
    return f"--cluster examples/{name}.toml"


# Each row has the arguments of a sweep, and its percentage of the small and of the bulk seeds.
# Few seeds lie in the supported range by chance, so some sweeps draw only runs inside it.
SWEEPS = [
    (example("paxos-pbft-3x4"), 6),
    (example("paxos-pbft-3x4") + " --in-range", 8),
    (example("paxos-pbft-3x4") + " --byzantine", 7),
    (example("paxos-pbft-3x4") + " --byzantine --in-range", 8),
    (example("paxos-pbft-3x4") + " --reconfigure", 2),
    (example("paxos-pbft-3x4") + " --reconfigure --in-range", 1),
    (example("paxos-pbft-3x4") + " --reconfigure --byzantine", 3),
    (example("paxos-paxos-3x3") + " --reconfigure", 1),
    (example("pbft-mixed-4") + " --reconfigure --byzantine", 2),
    (example("steward-3x4") + " --reconfigure", 1),
    (example("steward-3x4") + " --reconfigure --byzantine", 2),
    (example("paxos-trusted-3x3") + " --reconfigure --byzantine", 1),
    (example("pbft-trusted-mixed-4") + " --reconfigure", 1),
    (example("trusted-1x5") + " --reconfigure --byzantine", 1),
    ("--cluster tests/scenarios/pbft-single-7.toml --reconfigure --byzantine", 2),
    ("--flat pbft/4 --reconfigure --byzantine", 1),
    ("--flat paxos/3 --reconfigure", 1),
    (example("paxos-paxos-3x3"), 2),
    (example("pbft-paxos-4x3"), 2),
    (example("pbft-paxos-4x3") + " --byzantine", 2),
    (example("pbft-pbft-4x4"), 1),
    (example("pbft-pbft-4x4") + " --byzantine", 2),
    (example("pbft-mixed-4"), 2),
    (example("pbft-mixed-4") + " --byzantine", 2),
    (example("paxos-trusted-3x3"), 1),
    (example("paxos-trusted-3x3") + " --byzantine", 3),
    (example("pbft-trusted-mixed-4") + " --byzantine", 2),
    (example("trusted-1x5") + " --byzantine", 2),
    (example("steward-3x4"), 4),
    (example("steward-3x4") + " --byzantine", 4),
    (example("steward-3x7") + " --byzantine", 1),
    (example("steward-5x4"), 1),
    (example("steward-5x4") + " --byzantine", 1),
    (example("flat-paxos-3"), 2),
    (example("flat-pbft-4") + " --byzantine", 2),
    ("--flat pbft/4", 1),
    ("--flat pbft/4 --in-range", 2),
    ("--flat pbft/4 --byzantine", 2),
    ("--flat pbft/4 --byzantine --in-range", 2),
    ("--flat pbft/7", 1),
    ("--flat pbft/7 --in-range", 1),
    ("--flat pbft/7 --byzantine", 2),
    ("--flat pbft/10", 1),
    ("--flat paxos/3", 2),
    ("--flat paxos/5", 2),
]

# Dense seeds use the smallest cluster that has each protocol.
DENSE_SWEEPS = [
    ("--flat pbft/4", 17),
    ("--flat pbft/4 --in-range", 8),
    ("--flat pbft/4 --byzantine", 10),
    ("--flat pbft/4 --byzantine --in-range", 7),
    (example("paxos-pbft-3x4") + " --in-range", 3),
    ("--flat pbft/4 --reconfigure", 5),
    ("--flat paxos/3", 10),
    ("--flat paxos/3 --reconfigure", 5),
    (example("flat-paxos-3"), 7),
    (example("flat-pbft-4") + " --byzantine", 8),
    (example("trusted-1x5") + " --byzantine", 5),
    (example("paxos-paxos-3x3"), 5),
    (example("steward-3x4"), 5),
    (example("steward-3x4") + " --byzantine", 5),
]


def sweeps_of(profile: str) -> dict[str, int]:
    rows = DENSE_SWEEPS if profile == "dense" else SWEEPS
    return {f"{arguments} --profile {profile}": percent for arguments, percent in rows}


def fresh_runs(profile: str, first: int) -> Iterator[Run]:
    """Yields runs without end. Each hundred has every sweep's percentage, in a random order."""
    slots = [sweep for sweep, percent in sweeps_of(profile).items() for _ in range(percent)]
    seeds = itertools.count(first + list(SHARES).index(profile) * SEEDS_BETWEEN_PROFILES)
    order = random.Random(f"{profile} {first}")
    while True:
        order.shuffle(slots)
        yield from (Run(sweep, next(seeds)) for sweep in slots)


class TimeShares:
    """Gives the next run to the profile that has had the least of its share."""

    def __init__(self, profiles: list[str]) -> None:
        self._seconds = dict.fromkeys(profiles, 0.0)
        self._started: Counter[str] = Counter()
        self._finished: Counter[str] = Counter()

    def neediest(self) -> str:
        return min(self._seconds, key=lambda profile: self._expected(profile) / SHARES[profile])

    def start(self, profile: str) -> None:
        self._started[profile] += 1

    def finish(self, profile: str, seconds: float) -> None:
        self._finished[profile] += 1
        self._seconds[profile] += seconds

    def _expected(self, profile: str) -> float:
        """A run that is under way counts as an average one."""
        finished = self._finished[profile]
        return self._started[profile] * (self._seconds[profile] / finished if finished else 1.0)
