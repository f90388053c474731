"""Runs the tests or the seeds that must find a bug. Whatever finds it must pass without it."""

import re
import shlex
import signal
import time
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from planting.bugs import SeedSearch, TestSearch
from planting.builder import Subject
from planting.processes import Trouble, run

FOUND, MISSED, SOUR, BROKEN = "found", "not found", "fails without the bug", "not tried"

TESTS_TIMEOUT_S = 300
TIMED_OUT = 124  # the exit code of timeout(1)
ENDED_FROM_OUTSIDE = (signal.SIGHUP, signal.SIGINT, signal.SIGKILL, signal.SIGTERM)
# The simulator's budgets cannot end a loop within one step. Each seed has a process of its own,
# which then fails at these limits on its processor time and memory.
LIMIT_OF_SEED = ["prlimit", "--cpu=900:910", "--as=3000000000", "--core=0"]
SEEDS_PER_TURN = 10
PROGRESS_INTERVAL_S = 60
FAILED_SEED = re.compile(r"^seed (\d+) failed: (.*)", re.MULTILINE)


@dataclass
class Verdict:
    outcome: str
    detail: str


def first_failed_test(program: list[str], tests: str) -> tuple[str, str] | None:
    """The name of the test and what went wrong, or None if all pass."""
    done = run(["timeout", "--kill-after=10", str(TESTS_TIMEOUT_S), *program,
                f"--gtest_filter={tests}", "--gtest_fail_fast"])
    if done.code == TIMED_OUT:
        raise Trouble(f"{tests}: no end after {TESTS_TIMEOUT_S} s")
    if -done.code in ENDED_FROM_OUTSIDE:
        raise Trouble(f"{tests}: ended from outside by signal {-done.code}")
    begun = re.findall(r"^\[ RUN      \] (\S+)", done.output, re.MULTILINE)
    if not begun:
        raise done.trouble(f"{tests}: there is no such test")
    if done.code == 0:
        return None
    # The report is a failed expectation, or else what the process died of.
    said = [text for text in done.output.splitlines() if not text.startswith("[")]
    wrong = [at for at, text in enumerate(said) if text.endswith("Failure")]
    # The tests after a failed one begin too, and are then skipped.
    failed = re.search(r"^\[  FAILED  \] ([^\s,]+)", done.output, re.MULTILINE)
    return (failed[1] if failed else begun[-1],
            " ".join(said[wrong[0]:wrong[0] + 4] if wrong else said[-2:]))


def search_tests(subject: Subject, search: TestSearch) -> Verdict:
    for tests in search.filters:
        if failure := first_failed_test(subject.faulty, tests):
            without = first_failed_test(subject.correct, tests)
            return Verdict(SOUR if without else FOUND, ": ".join(without or failure))
    return Verdict(MISSED, f"by none of: {'; '.join(search.filters)}")


def failed_seeds(program: list[str], line: str, seeds: range,
                 runs_all: bool) -> tuple[dict[int, str], float]:
    """What went wrong in each seed that failed, and the processor time in seconds."""
    done = run([*LIMIT_OF_SEED, *program, "sim", *shlex.split(line),
                "--jobs", "1", "--seeds", f"{seeds[0]}..{seeds[-1]}"],
               until=None if runs_all else FAILED_SEED)
    failures = {int(seed): what.strip() for seed, what in FAILED_SEED.findall(done.output)}
    for seed, what in failures.items():
        if any(what.startswith(f"abort: signal {number.value}:") for number in ENDED_FROM_OUTSIDE):
            raise Trouble(f"steward sim {line} --seed {seed}: ended from outside ({what})")
    was_stopped = failures and not runs_all
    if not was_stopped and done.code != (1 if failures else 0):
        raise done.trouble(f"steward sim {line}: exit code {done.code}")
    return failures, done.processor_s


def failure_without_bug(subject: Subject, line: str, seed: int) -> str:
    return failed_seeds(subject.correct, line, range(seed, seed + 1), True)[0].get(seed, "")


def turns_of(search: SeedSearch) -> Iterator[tuple[str, range]]:
    """The lines take turns, so that one which cannot find the bug does not spend its budget first."""
    seeds = range(search.first, search.first + search.budget)
    draws = "".join(f' --draw "{name}"' for name in search.draws)
    for at in range(0, search.budget, SEEDS_PER_TURN):
        for line in search.lines:
            yield f"{line} --profile {search.profile}{draws}", seeds[at:at + SEEDS_PER_TURN]


def search_seeds(subject: Subject, search: SeedSearch, tell: Callable[[str], None]) -> Verdict:
    budget = f"{search.budget * len(search.lines)} {search.profile} seeds"
    finds: list[str] = []
    tried = 0
    processor_s = 0.0
    told_at = time.monotonic()
    turns = deque(turns_of(search))
    while turns:
        line, seeds = turns.popleft()
        # Some bugs only make a run miss a bound, and most seeds lie outside the supported range.
        strict = f"--strict {line}"
        failures, seconds = failed_seeds(subject.faulty, strict, seeds, search.measures_rate)
        for seed, what in failures.items():
            if not failure_without_bug(subject, strict, seed):
                finds.append(f"after {tried + seeds.index(seed) + 1} of {budget}: "
                             f"{strict} --seed {seed}: {what}")
            elif without := failure_without_bug(subject, line, seed):
                return Verdict(SOUR, f"{line} --seed {seed}: {without}")
            else:
                tell(f"{line} --seed {seed} misses a bound outside the supported range even "
                     "without the bug, so it does not count")
        if finds and not search.measures_rate:
            return Verdict(FOUND, finds[0])
        if failures and not search.measures_rate and max(failures) < seeds[-1]:
            # The simulator was stopped at that seed.
            turns.appendleft((line, range(max(failures) + 1, seeds.stop)))
            seeds = range(seeds.start, max(failures) + 1)
        tried += len(seeds)
        processor_s += seconds
        if time.monotonic() - told_at > PROGRESS_INTERVAL_S:
            told_at = time.monotonic()
            tell(f"{tried} of {budget} have run, and {len(finds)} have found it")
    if not finds:
        return Verdict(MISSED, f"by none of {budget} in {processor_s:.1f} s of processor time: "
                               f"{'; '.join(search.lines)}")
    return Verdict(FOUND, f"by {len(finds)} of {budget} ({len(finds) / tried:.1%}), "
                          f"{processor_s / len(finds):.2f} s of processor time for each detection\n"
                          f"first {finds[0]}")
