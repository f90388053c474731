"""Selects the bugs and the searches of one run."""

from collections.abc import Callable
from dataclasses import replace

from checks.tree import ROOT
from planting.bugs import Bug, Search, SeedSearch
from planting.processes import output_of


def with_searches(bugs: list[Bug], is_wanted: Callable[[Search], bool]) -> list[Bug]:
    return [replace(bug, searches=searches) for bug in bugs
            if (searches := tuple(filter(is_wanted, bug.searches)))]


def with_seed_settings(bugs: list[Bug], **settings: object) -> list[Bug]:
    """Overrides fields of every seed search. A setting of None changes nothing."""
    given = {key: value for key, value in settings.items() if value is not None}
    return [replace(bug, searches=tuple(
        replace(search, **given) if isinstance(search, SeedSearch) else search
        for search in bug.searches)) for bug in bugs]


def in_changed_files(bugs: list[Bug], revision: str) -> list[Bug]:
    changed = output_of(["git", "diff", "--name-only", revision, "--"], ROOT,
                        f"cannot compare with {revision}").splitlines()
    return [bug for bug in bugs if any(file in changed for file in bug.files)]


def needs_no_luck(search: Search) -> bool:
    """Any change of timing gives seeds, scenarios and swarms other schedules, which may miss a bug."""
    if isinstance(search, SeedSearch):
        return search.is_canary
    return not (search.program.startswith("tests/scenarios/") or
                any("Swarm" in tests for tests in search.filters))


def sample(bugs: list[Bug], count: int) -> list[Bug]:
    """Takes bugs that are cheap to compile and need no luck, if there are enough of them."""
    suitable = with_searches([bug for bug in bugs if not bug.is_in_header], needs_no_luck)
    pool = suitable if len(suitable) >= count else bugs
    commits = int(output_of(["git", "rev-list", "--count", "HEAD"], ROOT, "cannot count the commits"))
    count = min(count, len(pool))
    # Neighbours in the list are alike, so the sample is spread over all of it.
    return [pool[(commits + i * (len(pool) // count)) % len(pool)] for i in range(count)]
