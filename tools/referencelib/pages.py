"""Lists the pages of docs/reference, and checks that the stored ones are current."""

import os
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import NamedTuple

from checks.tree import ROOT, Problems
from referencelib import alerts, command_line, commands, limits, metrics, status
from referencelib.sources import TEXT, Mismatch

NOTICE = f"<!-- Do not edit this page. tools/reference writes it from the code and {TEXT}. -->"


class Page(NamedTuple):
    name: str
    title: str
    blocks: Callable[[], Iterable[str]]
    needs_build: bool = True

    @property
    def path(self) -> Path:
        return Path(f"docs/reference/{self.name}.md")

    def render(self) -> str:
        blocks = [f"# {self.title}", NOTICE, *self.blocks()]
        return "\n\n".join(block.strip("\n") for block in blocks if block) + "\n"

    def stored(self) -> str:
        return (ROOT / self.path).read_text("utf-8") if (ROOT / self.path).exists() else ""


PAGES = [
    Page("commands", "Redis commands", commands.blocks),
    Page("command-line", "The command line", command_line.blocks),
    Page("metrics", "Metrics", metrics.blocks),
    Page("alerts", "Alerts", alerts.blocks, needs_build=False),
    Page("status", "Problem codes and fields of status", status.blocks),
    Page("limits", "Limits on sizes and numbers", limits.blocks, needs_build=False),
]


def check_reference(has_build: bool, problems: Problems) -> None:
    for page in PAGES:
        if page.needs_build and not has_build:
            continue
        try:
            current, stored = page.render(), page.stored()
        except Mismatch as mismatch:
            problems.add(page.path, 1, str(mismatch))
            continue
        if current != stored:
            line = os.path.commonprefix([current, stored]).count("\n") + 1
            problems.add(page.path, line, "is stale: run tools/reference")
