"""Reads and validates the list of deliberate bugs. The head of the list describes its keys."""

import re
import tomllib
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from checks.tree import ROOT

LIST = ROOT / "tests" / "mutants" / "mutants.toml"
STEWARD = "src/cli/steward"
PROFILES = ("dense", "small", "bulk")
REQUIRED_KEYS = {"name", "bug", "file", "find", "replace"}
SEARCH_KEYS = {"sim", "profile", "budget", "draws", "canary"}
KEYS = REQUIRED_KEYS | SEARCH_KEYS | {"program", "tests", "also", "only"}


@dataclass(frozen=True)
class Edit:
    file: str
    find: str
    replace: str


@dataclass(frozen=True)
class SeedSearch:
    lines: tuple[str, ...]
    profile: str
    budget: int  # seeds for each line
    draws: tuple[str, ...]
    is_canary: bool
    first: int = 1
    measures_rate: bool = False
    program: str = STEWARD


@dataclass(frozen=True)
class TestSearch:
    program: str
    filters: tuple[str, ...]


Search = SeedSearch | TestSearch


@dataclass(frozen=True)
class Bug:
    name: str
    about: str
    edits: tuple[Edit, ...]
    only: tuple[str, ...]
    searches: tuple[Search, ...]  # Each of them must find the bug.

    @property
    def files(self) -> list[str]:
        return sorted({edit.file for edit in self.edits})

    @property
    def is_in_header(self) -> bool:
        return not all(file.endswith(".cc") for file in self.files)

    def planted_in(self, file: str) -> str:
        """The text of this file with the bug."""
        text = (ROOT / file).read_text()
        for edit in self.edits:
            if edit.file == file:
                text = text.replace(edit.find, edit.replace)
        return text


def edits_of(entry: dict[str, Any]) -> tuple[Edit, ...]:
    return tuple(Edit(edit["file"], edit["find"].strip("\n"), edit["replace"].strip("\n"))
                 for edit in [entry, *entry.get("also", [])])


def bug_of(entry: dict[str, Any]) -> Bug:
    searches: list[Search] = []
    if "tests" in entry:
        searches.append(TestSearch(entry["program"], tuple(entry["tests"])))
    if "sim" in entry:
        searches.append(SeedSearch(tuple(entry["sim"]), entry["profile"], entry["budget"],
                                   tuple(entry.get("draws", [])), entry.get("canary", False)))
    return Bug(entry["name"], entry["bug"], edits_of(entry), tuple(entry.get("only", [""])),
               tuple(searches))


def problems_of_seed_search(entry: dict[str, Any]) -> Iterator[str]:
    if not entry.get("sim"):
        yield "a seed search needs a line of arguments in `sim`"
    if entry.get("profile") not in PROFILES:
        yield f"`profile` must be one of {', '.join(PROFILES)}"
    if not isinstance(entry.get("budget"), int) or entry["budget"] < 1:
        yield "`budget` must be a positive number of seeds"
    for line in entry.get("sim", []):
        if flag := re.search(r"--(seeds?|profile)\b", line):
            yield f"'{line}' has {flag[0]}; use the keys `profile` and `budget` instead"
        if re.search(r"--flat[ =]\S*,", line):
            yield f"'{line}' names several clusters; give each a line of its own"


def problems_of(entry: dict[str, Any]) -> Iterator[str]:
    for key in sorted(entry.keys() - KEYS):
        yield f"has the unknown key `{key}`"
    if missing := REQUIRED_KEYS - entry.keys():
        yield f"lacks the key `{min(missing)}`"
        return
    if not re.fullmatch(r"\w[\w.-]*", entry["name"]):
        yield "a name consists of letters, digits, dots and hyphens"
    if entry.keys() & SEARCH_KEYS:
        yield from problems_of_seed_search(entry)
    elif "tests" not in entry:
        yield "nothing looks for it; give `sim`, or `program` and `tests`"
    if entry.keys() & {"program", "tests"} and not (entry.get("program") and entry.get("tests")):
        yield "`program` and `tests` need each other"
    for edit in edits_of(entry):
        path = ROOT / edit.file
        times = path.read_text().count(edit.find) if path.is_file() else 0
        if times != 1:
            yield f"its text stands {times} times in {edit.file}"


def read_entries() -> list[dict[str, Any]]:
    return tomllib.loads(LIST.read_text())["mutant"]


def problems_of_list(entries: list[dict[str, Any]]) -> Iterator[str]:
    for name, count in Counter(entry.get("name") for entry in entries).items():
        if count > 1:
            yield f"{name}: is in the list more than once"
    for entry in entries:
        for problem in problems_of(entry):
            yield f"{entry.get('name')}: {problem}"
