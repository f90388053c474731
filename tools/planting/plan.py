"""Decides which bugs share compilations."""

from collections import defaultdict

from checks.tree import ROOT
from planting.bugs import Bug
from planting.release import Release
from planting.switches import can_switch


def is_switchable(bug: Bug) -> bool:
    """A bug in a header never is, because the linker could take an inline function from an object
    that was compiled for other bugs and lacks this one's switch."""
    return not bug.is_in_header and all(
        can_switch((ROOT / file).read_text(), bug.planted_in(file)) for file in bug.files)


class Plan:
    def __init__(self, release: Release, chosen: list[Bug], listed: list[Bug]) -> None:
        self._bugs = len(chosen)
        self.objects: dict[str, set[str]] = defaultdict(set)  # by the name of a bug
        self.replaced: dict[str, set[str]] = defaultdict(set)  # shared objects by program
        self.apart = [bug.name for bug in chosen if not is_switchable(bug)]
        for bug in chosen:
            for search in bug.searches:
                names = release.objects_with(bug, search.program)
                self.objects[bug.name].update(names)
                if bug.name not in self.apart:
                    self.replaced[search.program].update(names)
        # An object also gets the bugs that were not chosen. Its source is then the same for every
        # choice, and ccache serves a repeated or resumed run.
        self.shared = {
            name: [bug for bug in listed
                   if any(edit.file in release.files[name] for edit in bug.edits)
                   and is_switchable(bug)]
            for name in sorted({name for names in self.replaced.values() for name in names})}

    def summary(self) -> str:
        own = sum(len(self.objects[name]) for name in self.apart)
        return (f"{len(self.shared) + own} compilations for {self._bugs} bugs: "
                f"{len(self.shared)} for {self._bugs - len(self.apart)} bugs behind switches, "
                f"and {own} for {len(self.apart)} bugs that are compiled apart")

    def details(self) -> list[str]:
        return [*(f"{len(bugs):3} bugs share {name}" for name, bugs in self.shared.items()),
                *(f"{len(self.objects[name]):3} compilations for {name}" for name in self.apart)]
