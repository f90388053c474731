"""Checks that only the modules that replay old logs or read stored formats ask for features."""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from checks.tree import Problems, lines_of

# All other code only ever meets the newest cluster version. The simulator writes old logs.
MAY_USE_FEATURES = ("src/common", "src/crypto", "src/protocol", "src/server", "src/service",
                    "src/sim", "tests")
TEXT_OR_COMMENT = re.compile(r'"(?:[^"\\]|\\.)*"|//.*')
FEATURE = re.compile(r"\b(?:Feature::|using enum (?:\w+::)*Feature\b)")


def uses_of_features(path: Path, lines: Iterable[str]) -> Iterator[int]:
    """Yields the numbers of the lines that name a feature where none may be named."""
    is_test = path.stem.endswith("_test") or "testing" in path.parts
    if is_test or any(path.is_relative_to(folder) for folder in MAY_USE_FEATURES):
        return
    for number, line in enumerate(lines, 1):
        if FEATURE.search(TEXT_OR_COMMENT.sub("", line)):
            yield number


def check_gates(files: list[Path], problems: Problems) -> None:
    for path in files:
        if path.suffix in (".h", ".cc"):
            for number in uses_of_features(path, lines_of(path)):
                problems.add(path, number,
                             "names a feature, but only code that replays or reads stored data meets "
                             "an old cluster version: delete the gate, or move it into such a module")
