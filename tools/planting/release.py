"""Asks ninja how build/release compiles and links, and adapts those commands to changed sources."""

import functools
import os
import re
import shlex
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path

from checks.tree import ROOT
from planting.bugs import Bug
from planting.processes import output_of

RELEASE = ROOT / "build" / "release"


def ask_ninja(*question: str) -> list[str]:
    return output_of(["ninja", "-t", *question], RELEASE,
                     "cannot ask ninja; run tools/build first").splitlines()


def set_argument(words: list[str], flag: str, value: Path) -> None:
    words[words.index(flag) + 1] = str(value)


def files_in(source: Path) -> list[str]:
    """The source itself or the files that it joins, relative to the repository."""
    files = [str(source)]
    if "Unity" in source.parts:
        files = re.findall(r'^#include "(.+)"', source.read_text(), re.MULTILINE)
    return [os.path.relpath(file, ROOT) for file in files]


class Release:
    """Programs and objects are named by their paths in build/release."""

    def __init__(self, programs: Iterable[str]) -> None:
        self.files: dict[str, list[str]] = {}  # by object
        self._compile: dict[str, str] = {}  # by object
        self._objects: dict[str, set[str]] = defaultdict(set)  # by program
        self._link: dict[str, list[str]] = {}  # by program
        for program in programs:
            *steps, link = ask_ninja("commands", program)
            for line in steps:
                if match := re.search(r" -o (\S+\.o) -c (.+)$", line):
                    self._objects[program].add(match[1])
                    if match[1] not in self._compile:
                        self._compile[match[1]] = line
                        self.files[match[1]] = files_in(Path(shlex.split(match[2])[0]))
            self._link[program] = shlex.split(link.split(" && ")[1])  # ": && g++ ... && ..."

    @functools.cached_property
    def _includers(self) -> dict[str, set[str]]:
        includers = defaultdict(set)
        name = ""
        for line in ask_ninja("deps", *self.files):
            if not line.startswith(" "):
                name = line.split(":")[0]
            elif (path := line.strip()).startswith((str(ROOT), "..")):
                includers[os.path.normpath(os.path.join(RELEASE, path))].add(name)
        return includers

    def objects_with(self, bug: Bug, program: str) -> list[str]:
        """The objects of a program that must be compiled with this bug."""
        edited = set(bug.files)
        names = {name for name, files in self.files.items() if not edited.isdisjoint(files)}
        if bug.is_in_header:
            names.update(*(self._includers[str(ROOT / file)] for file in edited))
        return sorted(name for name in names & self._objects[program]
                      if any(file.startswith(bug.only) for file in self.files[name]))

    def compile_command(self, name: str, source: Path, target: Path) -> list[str]:
        """The compiler finds the headers beside `source` before those of the repository."""
        words = shlex.split(self._compile[name])
        set_argument(words, "-c", source)
        set_argument(words, "-o", target)
        set_argument(words, "-MF", source.with_suffix(".d"))
        first = next(at for at, word in enumerate(words) if word.startswith("-I"))
        words[first:first] = [f"-I{source.parent}/include", f"-I{source.parent}/src"]
        # A bug may leave something unused. Other flags would not fit the precompiled headers.
        return [*words, "-w"]

    def link_command(self, program: str, replacements: dict[str, Path], target: Path) -> list[str]:
        words = [word for word in self._link[program] if word not in replacements]
        # The new objects come first, because the linker takes from a library only what is still
        # missing. A template that only the library's object instantiates brings all of that object
        # in, and then the first definitions win.
        first = next(at for at, word in enumerate(words) if word.endswith((".o", ".a")))
        words[first:first] = [str(path) for _, path in sorted(replacements.items())]
        set_argument(words, "-o", target)
        return [*words, "-s", "-Wl,--allow-multiple-definition"]
