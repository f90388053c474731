"""Checks the manual: that links, anchors and the names of source files resolve."""

import functools
import os
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from checks.tree import ROOT, Problems, lines_of

LINK = re.compile(r"\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]:\s+(\S+)")
# How comments, messages and help texts name a page.
PAGE_NAMED = re.compile(r"(?<![\w/.-])docs/[\w/-]+\.md(?:#[\w-]+)?")
# How a page names a source file.
SOURCE_NAMED = re.compile(r"`([a-z_]+/[a-z_/*]+\.(?:\*|h|cc))`")


def prose(path: Path) -> Iterator[tuple[int, str]]:
    """The numbered lines outside fenced code blocks."""
    fenced = False
    for number, line in enumerate(lines_of(path), 1):
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


@functools.cache
def anchors_of(path: Path) -> set[str]:
    """The anchors that GitHub derives from the headings of a page."""
    seen: Counter[str] = Counter()
    anchors = set()
    for _, line in prose(path):
        if heading := re.match(r"#+ +(.*)", line):
            text = re.sub(r"\]\([^)]*\)", "", heading[1]).strip().lower()
            slug = re.sub(r"[^\w -]", "", text).replace(" ", "-")
            anchors.add(f"{slug}-{seen[slug]}" if seen[slug] else slug)
            seen[slug] += 1
    return anchors


def why_broken(link: str, page: Path) -> str | None:
    """The link is relative to the folder of this page."""
    name, _, anchor = link.partition("#")
    target = Path(os.path.normpath(page.parent / name)) if name else page
    if not (ROOT / target).exists():
        return f"the link to {link} leads nowhere: {target} does not exist"
    if anchor and (target.suffix != ".md" or anchor not in anchors_of(target)):
        return f"the link to {link} leads nowhere: {target} has no such heading"
    return None


def check_page(page: Path, problems: Problems) -> None:
    for number, line in prose(page):
        for inline, defined in LINK.findall(re.sub(r"`[^`]*`", "", line)):
            link = inline or defined
            if not re.match(r"[a-z]+:", link) and (why := why_broken(link, page)):
                problems.add(page, number, why)
        for name in SOURCE_NAMED.findall(line):
            if not any(any((ROOT / folder).glob(name)) for folder in ("src", "include", ".")):
                problems.add(page, number, f"names the file {name}, which does not exist")


def check_manual(text_files: list[Path], problems: Problems) -> None:
    for path in text_files:
        if path.suffix == ".md":
            check_page(path, problems)
        if path.parts[:2] == ("fuzz", "corpus"):
            continue
        for number, line in enumerate(lines_of(path), 1):
            for link in PAGE_NAMED.findall(line):
                if why := why_broken(link, Path("README.md")):
                    problems.add(path, number, why)
