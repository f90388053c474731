"""Takes recipes from an installed manual."""

import re
from dataclasses import dataclass
from pathlib import Path

from sandbox import Failure


@dataclass(frozen=True)
class Section:
    """The text of a page from one heading of the second level to the next."""

    title: str
    text: str

    @staticmethod
    def of(root: Path, page: str, heading: str) -> "Section":
        text = (root / "usr/share/doc/steward/docs" / f"{page}.md").read_text()
        found = re.search(rf"^## {re.escape(heading)}\n(.*?)(?=^## |\Z)", text, re.M | re.S)
        if not found:
            raise Failure(f"{page}.md has no section '{heading}'")
        return Section(f"'{heading}' in {page}.md", found[1])

    def blocks(self) -> list[str]:
        return [re.sub(r"^    ", "", block, flags=re.M).strip()
                for block in re.findall(r"(?<=\n)\n((?:    .*\n)+)", "\n" + self.text)]

    def block(self, words: str) -> str:
        """The first block of code that contains these words."""
        return self._first(self.blocks(), words)

    def inline(self, words: str) -> str:
        """The first command within a sentence that contains these words."""
        return self._first([" ".join(code.split()) for code in re.findall("`([^`]+)`", self.text)],
                           words)

    def _first(self, candidates: list[str], words: str) -> str:
        for code in candidates:
            if words in code:
                return code
        raise Failure(f"{self.title} has no code with '{words}'")


def commands(code: str) -> list[str]:
    """Splits code into the commands that an operator has to type."""
    return [part.strip() for part in re.split(r"\n|&&|;", code.replace("\\\n", " ")) if part.strip()]


def addresses(code: str) -> list[str]:
    return re.findall(r"\b10\.\d+\.\d+\.\d+\b", code)


def with_name(code: str, name: str) -> str:
    """Replaces the name of the manual's example server, because names derive from random keys."""
    return re.sub(r"\b[a-z]+-[0-9a-f]{8}\b", name, code)
