"""Writes the pieces of a page in docs/reference."""

import re
from collections.abc import Iterable, Sequence

from checks.manual import PAGE_NAMED


def from_plain(text: str) -> str:
    """Escapes a text of the program outside its `code`, and links the pages that it names."""
    def link(named: re.Match[str]) -> str:
        target = named[0].removeprefix("docs/")
        return f"[{target}](../{target})"

    pieces = re.split(r"(`[^`]*`)", text)
    pieces[::2] = [PAGE_NAMED.sub(link, re.sub(r"[\\*<~\[]|\b_", r"\\\g<0>", piece))
                   for piece in pieces[::2]]
    return "".join(pieces)


def names(words: Iterable[str]) -> str:
    return ", ".join(f"`{word}`" for word in words)


def fenced(text: str) -> str:
    return f"```text\n{text.rstrip()}\n```"


def table(heads: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    """Leaves out the columns that are empty in all rows."""
    rows = list(rows)
    used = [column for column in range(len(heads)) if any(row[column] for row in rows)]

    def line(cells: Sequence[str]) -> str:
        shown = (" ".join(cells[column].split()).replace("|", r"\|") for column in used)
        return f"| {' | '.join(shown)} |"

    return "\n".join([line(heads), "|---" * len(used) + "|", *map(line, rows)]) if rows else ""
