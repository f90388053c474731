"""Remembers which searches have found their bugs."""

from pathlib import Path

from checks.inputs import Inputs
from checks.journal import Journal, digest_of_values
from checks.tree import ROOT
from planting.bugs import Bug, Search, SeedSearch
from planting.release import RELEASE


class Memory:
    """A find is kept under the hash of the correct program, the edits, the edited files, the search
    and this tool. A resumed run can therefore skip a bug without compiling it."""

    def __init__(self, path: Path | None, bugs: list[Bug]) -> None:
        self._journal = Journal(path)
        self._inputs = Inputs(RELEASE) if path else None
        self._keys = {(bug.name, search): self._key(bug, search)
                      for bug in bugs for search in bug.searches}

    def recall(self, bug: Bug, search: Search) -> str | None:
        """How this search found the bug, or None if it has to run."""
        result = self._journal.get(bug.name, self._keys[bug.name, search])
        return result["found"] if result else None

    def note_find(self, bug: Bug, search: Search, detail: str) -> None:
        key = self._keys[bug.name, search]
        if self._key(bug, search) == key:  # Otherwise something was edited during the run.
            self._journal.put(bug.name, key, {"found": detail})

    def _key(self, bug: Bug, search: Search) -> str:
        if self._inputs is None:
            return ""
        lines = search.lines if isinstance(search, SeedSearch) else ()
        files = self._inputs.files_of([str(RELEASE / search.program), *bug.files, *lines], ROOT)
        files.update(Path(__file__).parent.glob("*.py"))
        return digest_of_values(repr((bug.edits, bug.only, search)), self._inputs.digest(files))
