"""Checks that the folders within a module include each other only in their stated order."""

import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from checks.tree import Problems, lines_of

PAGE = Path("docs/architecture.md")
HEADING = "| module | layers, from the lowest |"
TOP = "."  # This names the files that are in no folder of their module.
INCLUDE = re.compile(r'\s*#\s*include\s*"([^"]+)"')

# For each module, the position of each of its folders.
Ranks = dict[str, dict[str, int]]


def read_ranks(page: list[str]) -> Ranks:
    ranks: Ranks = {}
    for row in page[page.index(HEADING) + 2:] if HEADING in page else []:
        if not row.startswith("|"):
            break
        module, layers = (cell.strip() for cell in row.strip("|").split("|"))
        ranks[module] = {folder: rank for rank, layer in enumerate(layers.split("<"))
                         for folder in layer.split()}
    return ranks


def folder_of(name: Path) -> str:
    return name.parts[1] if len(name.parts) > 2 else TOP


def violations(name: Path, lines: Iterable[str], ranks: Ranks) -> Iterator[tuple[int, str]]:
    """Yields line numbers and problems of a file, which is named as in an #include."""
    module, folder = name.parts[0], folder_of(name)
    if module not in ranks or name.stem.endswith("_test") or "testing" in name.parts:
        return
    order = ranks[module]
    if folder not in order:
        yield 1, f"{module}/{folder} is not among the layers in {PAGE}"
        return
    for number, line in enumerate(lines, 1):
        if (match := INCLUDE.match(line)) and match[1].startswith(module + "/"):
            other = folder_of(Path(match[1]))
            if other not in order or order[other] > order[folder]:
                yield number, f"{module}/{folder} may not include from {module}/{other} above it"


def check_order_of_layers(files: list[Path], problems: Problems) -> None:
    ranks = read_ranks(lines_of(PAGE))
    if not ranks:
        problems.add(PAGE, 1, f"has no table '{HEADING}'")
    for path in files:
        if path.parts[0] == "src" and path.suffix in (".h", ".cc"):
            for number, problem in violations(path.relative_to("src"), lines_of(path), ranks):
                problems.add(path, number, problem)
