"""Tries many bugs at once, and reports on them."""

import tempfile
import textwrap
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass, replace
from pathlib import Path

from planting.bugs import Bug, Search, SeedSearch
from planting.builder import PLACE, Builder
from planting.memory import Memory
from planting.plan import Plan
from planting.processes import Trouble, stop_all
from planting.release import Release
from planting.searches import BROKEN, FOUND, Verdict, search_seeds, search_tests


@dataclass
class Result:
    bug: Bug
    search: Search
    verdict: Verdict
    seconds: float = 0.0

    @property
    def kind(self) -> str:
        return "seeds" if isinstance(self.search, SeedSearch) else "tests"


def tell(news: str) -> None:
    print(f"mutants: {news}", flush=True)


def recall(memory: Memory, bugs: list[Bug]) -> tuple[list[Result], list[Bug]]:
    """The finds of earlier runs, and the bugs with the searches that remain."""
    results = []
    remaining = []
    for bug in bugs:
        finds = {search: memory.recall(bug, search) for search in bug.searches}
        results += [Result(bug, search, Verdict(FOUND, how)) for search, how in finds.items() if how]
        if searches := tuple(search for search, how in finds.items() if not how):
            remaining.append(replace(bug, searches=searches))
    return results, remaining


def try_bug(builder: Builder, bug: Bug, keep: bool) -> list[Result]:
    results = []
    for search in bug.searches:
        begun = time.monotonic()
        try:
            subject = builder.subject(bug, search.program)
            if keep:
                subject.keep(PLACE / bug.name)
            if isinstance(search, SeedSearch):
                verdict = search_seeds(subject, search, lambda news: tell(f"{bug.name}: {news}"))
            else:
                verdict = search_tests(subject, search)
        except Trouble as trouble:
            verdict = Verdict(BROKEN, str(trouble))
        results.append(Result(bug, search, verdict, time.monotonic() - begun))
    builder.discard(bug)
    return results


def compile_shared(pool: ThreadPoolExecutor, builder: Builder, plan: Plan) -> None:
    for count, left_out in enumerate(pool.map(builder.compile_shared, plan.shared), 1):
        tell(f"compiled {count} of {len(plan.shared)} shared objects")
        if left_out:
            tell(f"these bugs do not compile behind a switch: {', '.join(left_out)}")


def search_all(pool: ThreadPoolExecutor, builder: Builder, memory: Memory, bugs: list[Bug],
               keep: bool) -> list[Result]:
    results = []
    begun = time.monotonic()
    trials = [pool.submit(try_bug, builder, bug, keep) for bug in bugs]
    for count, trial in enumerate(as_completed(trials), 1):
        left = (time.monotonic() - begun) / count * (len(bugs) - count)
        for result in trial.result():
            bug, verdict = result.bug, result.verdict
            results.append(result)
            # Only the main thread writes, so a test that an interruption kills is never a find.
            if verdict.outcome == FOUND:
                memory.note_find(bug, result.search, verdict.detail)
            print(f"[{count}/{len(bugs)}] {bug.name}: {verdict.outcome} in {result.seconds:.0f} s; "
                  f"about {left / 60:.0f} min left\n"
                  + textwrap.indent(f"{bug.about}\n{verdict.detail[:1000]}", "    "), flush=True)
    return results


def try_all(release: Release, memory: Memory, chosen: list[Bug], listed: list[Bug], jobs: int,
            keep: bool) -> list[Result]:
    results, bugs = ([], chosen) if keep else recall(memory, chosen)
    if results:
        tell(f"{len(chosen) - len(bugs)} bugs were found earlier with the same programs")
    plan = Plan(release, bugs, listed)
    tell(plan.summary())
    PLACE.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".run-", dir=PLACE) as scratch:
        builder = Builder(release, plan, Path(scratch))
        pool = ThreadPoolExecutor(jobs)
        try:
            compile_shared(pool, builder, plan)
            results += search_all(pool, builder, memory, bugs, keep)
        finally:
            stop_all()
            pool.shutdown(cancel_futures=True)
    tell(f"{len(bugs)} bugs took {builder.compilations} compilations and {builder.links} links")
    order = [bug.name for bug in chosen]
    return sorted(results, key=lambda result: order.index(result.bug.name))


def summarize(results: list[Result], seconds: float) -> None:
    names = {result.bug.name for result in results}
    width = max(map(len, names))
    print(f"\n{'bug':{width}}  {'outcome':9}  {'s':>4}")
    for result in results:
        print(f"{result.bug.name:{width}}  {result.verdict.outcome:9}  {result.seconds:4.0f}  "
              f"{result.kind}: {result.verdict.detail.splitlines()[0][:110]}")
    failed = {result.bug.name for result in results if result.verdict.outcome != FOUND}
    tell(f"{len(names - failed)} of {len(names)} found in {seconds / 60:.1f} min")
