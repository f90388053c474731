"""Hashes everything in the repository that can change what clang-tidy says about a file."""

import json
import re
from collections import defaultdict
from pathlib import Path

from checks.inputs import Inputs
from checks.journal import digest_of_values
from checks.tree import ROOT, tracked_files

INCLUDE = re.compile(r'^\s*#\s*include\s*["<](?:\.\.?/)*([^">]+)', re.MULTILINE)


class LintInputs:
    def __init__(self, build: Path, linter: list[Path]) -> None:
        """`linter` has the program and the script that chooses its options."""
        self._inputs = Inputs(build)
        self._named: dict[str, list[Path]] = defaultdict(list)
        for path in [*(ROOT / name for name in tracked_files()), *build.glob("generated/**/*.*")]:
            self._named[path.name].append(path)
        self._linter = {*linter, *self._named[".clang-tidy"]}
        self._included: dict[Path, set[Path]] = {}
        self._commands: dict[Path, list[str]] = defaultdict(list)
        flags = set()
        for entry in json.loads((build / "compile_commands.json").read_text()):
            self._commands[Path(entry["file"])].append(entry["command"])
            flags.update(entry["command"].partition(" -o ")[0].split())
        self._all_flags = sorted(flags)

    def digest(self, path: Path) -> str:
        reached = {ROOT / path}
        waiting = [ROOT / path]
        while waiting:
            new = self._included_by(waiting.pop()) - reached
            reached |= new
            waiting += new
        # A header borrows the command of some other file.
        return digest_of_values(self._commands.get(ROOT / path, self._all_flags),
                                self._inputs.digest(reached | self._linter))

    def _included_by(self, path: Path) -> set[Path]:
        """Every file that a directive could mean, whatever the search path is."""
        if path not in self._included:
            self._included[path] = {
                file for name in INCLUDE.findall(path.read_text(errors="replace"))
                for file in self._named.get(Path(name).name, []) if str(file).endswith(f"/{name}")}
        return self._included[path]
