"""Runs seeds of the simulator from one queue, each in a process with limited memory."""

import concurrent.futures
import itertools
import json
import os
import re
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path

from checks.journal import Journal, digest_of
from checks.tree import ROOT

MOST_ADDRESS_BYTES = 4_500_000_000
# A run's own budget counts events, so it cannot end a loop within one event. This limit does.
MOST_PROCESSOR_SECONDS = 1800
ENDED_FROM_OUTSIDE = (signal.SIGHUP, signal.SIGINT, signal.SIGKILL, signal.SIGTERM)
NOT_STARTED = (126, 127)


class Disturbed(Exception):
    """A run has no verdict, for a reason that does not lie in its seed."""


@dataclass(frozen=True, order=True)
class Run:
    sweep: str  # These arguments of `steward sim` name the cluster, the attackers and the profile.
    seed: int
    draws: tuple[str, ...] = ()

    @property
    def profile(self) -> str:
        named = re.search(r"--profile (\w+)", self.sweep)
        return named[1] if named else "none"

    def arguments(self) -> list[str]:
        forced = [word for draw in self.draws for word in ("--draw", draw)]
        return ["sim", *self.sweep.split(), "--duration", "10", "--seed", str(self.seed), *forced]

    def __str__(self) -> str:
        return shlex.join(["steward", *self.arguments()])


@dataclass
class Outcome:
    failure: str = ""  # It is empty if the run has passed.
    seconds: float = 0.0  # This is processor time.
    mib: int = 0
    events: int = 0
    received_bytes: int = 0
    trace: str = ""
    draws: list[str] = field(default_factory=list)
    features: list[str] = field(default_factory=list)
    probes: list[str] = field(default_factory=list)
    phases: list[str] = field(default_factory=list)
    missed_premises: list[str] = field(default_factory=list)
    outside_range: list[str] = field(default_factory=list)  # It holds the simulator's reasons.
    misses: dict[str, str] = field(default_factory=dict)  # It has a text for each missed bound.

    def impossible_draw(self) -> str | None:
        """Returns the forced draw for which the simulator has refused to start the run."""
        refusal = re.search(r"no seed draws '(.*)' with", self.failure)
        return refusal[1] if refusal else None


def outcome_of(code: int, output: str, errors: str) -> Outcome:
    end = f"signal {-code}" if code < 0 else f"exit code {code}"
    abort = f"abort: {end}: {' '.join(errors.strip().splitlines()[-2:])}"
    if -code in ENDED_FROM_OUTSIDE or code in NOT_STARTED:
        raise Disturbed(f"a run was ended from outside or could not start ({abort})")
    try:
        report = json.loads(output)
    except ValueError:
        return Outcome(failure=abort)
    copied = ("events", "received_bytes", "trace", "draws", "features", "probes", "outside_range")
    return Outcome(
        failure=next(iter(report["violations"]), abort if code != 0 else ""),
        phases=[phase["name"] for phase in report["phases"]],
        missed_premises=[phase["name"] for phase in report["phases"] if phase["missed_premise"]],
        misses={miss["bound"]: miss["text"] for miss in report["misses"]},
        **{key: report[key] for key in copied})


class Runner:
    """The journal remembers the runs that have passed with this program and these cluster files."""

    def __init__(self, program: Path, journal: Journal, jobs: int) -> None:
        clusters = sorted([*ROOT.glob("examples/*.toml"), *ROOT.glob("tests/scenarios/*.toml")])
        self._inputs = [program, *clusters]
        self._first_times = self._change_times()
        self._digest = digest_of(*self._inputs)
        self._program = program
        self._journal = journal
        self._jobs = jobs
        self._children: set[int] = set()

    def remembered(self, run: Run) -> Outcome | None:
        fields = self._journal.get(str(run), self._digest)
        return Outcome(**fields) if fields else None

    def run_all(self, runs: Iterable[Run]) -> Iterator[tuple[Run, Outcome]]:
        """Takes the next run only when a core is free, so `runs` may depend on earlier outcomes."""
        queue = iter(runs)
        running: dict[concurrent.futures.Future[Outcome], Run] = {}
        with concurrent.futures.ThreadPoolExecutor(self._jobs) as pool:
            try:
                while True:
                    for run in itertools.islice(queue, self._jobs - len(running)):
                        running[pool.submit(self._run, run)] = run
                    if not running:
                        return
                    done = next(concurrent.futures.as_completed(running))
                    yield running.pop(done), done.result()
            finally:
                for child in list(self._children):
                    os.kill(child, signal.SIGTERM)

    def _change_times(self) -> list[int]:
        return [path.stat().st_ctime_ns if path.exists() else 0 for path in self._inputs]

    def _run(self, run: Run) -> Outcome:
        if outcome := self.remembered(run):
            return outcome
        command = ["prlimit", f"--as={MOST_ADDRESS_BYTES}", "--core=0",
                   f"--cpu={MOST_PROCESSOR_SECONDS}:{MOST_PROCESSOR_SECONDS + 10}",
                   str(self._program), *run.arguments(), "--json"]
        with (tempfile.TemporaryFile("w+", errors="replace") as errors,
              subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, stderr=errors,
                               text=True) as process):
            self._children.add(process.pid)
            output = "".join(process.stdout or ())
            self._children.remove(process.pid)
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            errors.seek(0)
            outcome = outcome_of(process.returncode, output, errors.read())
        if self._change_times() != self._first_times:
            raise Disturbed("the program or a cluster file has changed during the run")
        outcome.seconds = usage.ru_utime + usage.ru_stime
        outcome.mib = usage.ru_maxrss >> 10
        if not outcome.failure:
            self._journal.put(str(run), self._digest, asdict(outcome))
        return outcome
