"""Reads and writes the committed lists of runs in tests/seeds."""

import json
import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

from checks.seed_runs import Run
from checks.tree import ROOT

COVERING_HEADER = """\
# These are the cheapest known runs that reach every probe together. Each names the probes that it
# exists for. `tools/seeds --cover` rewrites this file (docs/verification.md#listed-seeds).
"""


@dataclass
class Entry:
    run: Run
    probes: list[str] = field(default_factory=list)
    failure: str = ""
    # A run that still fails names its gap in the fault model, and `failure` begins its verdict.
    gap: str = ""

    def as_toml(self) -> str:
        def quoted(value: object) -> str:
            return json.dumps(value, ensure_ascii=False)

        lines = ["", "[[run]]", f"sim = {quoted(self.run.sweep)}", f"seed = {self.run.seed}"]
        for key, names in (("draws", self.run.draws), ("probes", self.probes)):
            if names:
                lines += [f"{key} = [", *(f"  {quoted(name)}," for name in names), "]"]
        if self.failure:
            lines.append(f"failure = {quoted(self.failure)}")
        return "\n".join(lines) + "\n"


def read_entries(path: Path) -> list[Entry]:
    try:
        return [Entry(Run(row["sim"], row["seed"], tuple(row.get("draws", ()))),
                      row.get("probes", []), row.get("failure", ""), row.get("gap", ""))
                for row in tomllib.loads(path.read_text("utf-8-sig")).get("run", [])]
    except KeyError as key:
        sys.exit(f"seeds: a run in {path} lacks the key {key}")
    except (OSError, ValueError) as error:
        sys.exit(f"seeds: cannot read {path}: {error}")


def known_gaps(entries: list[Entry]) -> dict[Run, Entry]:
    listed = " ".join((ROOT / "docs" / "fault-model.md").read_text().split())
    for entry in entries:
        if entry.gap and f"- **{entry.gap}" not in listed:
            sys.exit(f"seeds: no gap in docs/fault-model.md begins with '{entry.gap}'")
        if entry.gap and (not entry.failure or entry.failure.startswith("abort")):
            sys.exit(f"seeds: seed {entry.run.seed} names a gap, so `failure` must begin its verdict")
    return {entry.run: entry for entry in entries if entry.gap}


def keep_failure(path: Path, run: Run, failure: str) -> None:
    if all(entry.run != run for entry in read_entries(path)):
        with path.open("a") as file:
            file.write(Entry(run, failure=failure).as_toml())


def write_covering(path: Path, entries: list[Entry]) -> None:
    ordered = sorted(entries, key=lambda entry: entry.run)
    path.write_text(COVERING_HEADER + "".join(entry.as_toml() for entry in ordered))
