"""Compiles and links the programs with bugs. The sources and build/release stay as they are."""

import fcntl
import shlex
import shutil
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from checks.tree import ROOT
from planting.bugs import Bug
from planting.plan import Plan
from planting.processes import Finished, Trouble, output_of, run
from planting.release import RELEASE, Release
from planting.switches import PRELUDE, VARIABLE, blamed_by, switch_of, with_switches

PLACE = ROOT / "build" / "mutants"
# ccache recognises a generated source only at the same path.
SOURCES = PLACE / ".sources"
SHARED = ".shared"  # stands where the name of a bug would
CCACHE_SETTLING_S = 1.05


@dataclass
class Subject:
    """The commands that run one program with a bug and without it."""
    faulty: list[str]
    correct: list[str]

    def keep(self, folder: Path) -> None:
        """Leaves a script under the program's name, which runs a copy with the bug switched on."""
        *prefix, binary = self.faulty
        script = folder / Path(binary).name
        folder.mkdir(parents=True, exist_ok=True)
        copy = shutil.copy(binary, f"{script}.bin")
        script.write_text(f'#!/bin/sh\nexec {shlex.join([*prefix, copy])} "$@"\n')
        script.chmod(0o755)


class Builder:
    """Threads may work on different objects or bugs at once. All calls of compile_shared() come
    before the first of subject()."""

    def __init__(self, release: Release, plan: Plan, scratch: Path) -> None:
        self._release = release
        self._plan = plan
        self._scratch = scratch
        self._switches: dict[str, set[str]] = {}  # the bugs in each shared object that has compiled
        self._lock = threading.Lock()
        self.compilations = 0
        self.links = 0

    def compile_shared(self, name: str) -> list[str]:
        """Returns the bugs that had to be left out, which will be compiled apart."""
        bugs = self._plan.shared[name]
        while bugs:
            texts = {file: with_switches(file, (ROOT / file).read_text(), changed)
                     for file in self._release.files[name]
                     if (changed := {bug.name: bug.planted_in(file)
                                     for bug in bugs if file in bug.files})}
            done = self._compile(SHARED, name, texts)
            if done.code == 0:
                self._switches[name] = {bug.name for bug in bugs}
                break
            blamed = blamed_by(done.output)
            others = [bug for bug in bugs if bug.name not in blamed]
            bugs = others if len(others) < len(bugs) else []
        return [bug.name for bug in self._plan.shared[name] if bug not in bugs]

    def subject(self, bug: Bug, program: str) -> Subject:
        names = self._release.objects_with(bug, program)
        if not names:
            raise Trouble(f"no object of {program} uses {', '.join(bug.files)}")
        if all(bug.name in self._switches.get(name, ()) for name in names):
            binary = self._link(SHARED, program, self._plan.replaced[program] & set(self._switches))
            return Subject(["env", f"{VARIABLE}={switch_of(bug.name)}", binary],
                           ["env", f"{VARIABLE}=0", binary])
        for name in names:
            if not (self._scratch / bug.name / name).exists():
                done = self._compile(bug.name, name,
                                     {file: bug.planted_in(file) for file in bug.files})
                if done.code != 0:
                    raise done.trouble("does not compile")
        return Subject([self._link(bug.name, program, set(names))], [str(RELEASE / program)])

    def discard(self, bug: Bug) -> None:
        shutil.rmtree(self._scratch / bug.name, ignore_errors=True)

    def _compile(self, owner: str, name: str, texts: dict[str, str]) -> Finished:
        tree = SOURCES / owner / name.replace("/", "_")
        target = self._scratch / owner / name
        joined = PRELUDE + "".join(f'#include "{(tree if file in texts else ROOT) / file}"\n'
                                   for file in self._release.files[name])
        for folder in (tree.parent, target.parent):
            folder.mkdir(parents=True, exist_ok=True)
        with self._lock:
            self.compilations += 1
        with open(f"{tree}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # Another run of the tool may use the same tree.
            write_tree(tree, texts | {"joined.cc": joined})
            return run(self._release.compile_command(name, tree / "joined.cc", target), RELEASE)

    def _link(self, owner: str, program: str, names: set[str]) -> str:
        target = self._scratch / owner / program
        with self._lock:
            if not target.exists():
                self.links += 1
                target.parent.mkdir(parents=True, exist_ok=True)
                objects = {name: self._scratch / owner / name for name in names}
                output_of(self._release.link_command(program, objects, target), RELEASE,
                          "does not link")
        return str(target)


def write_tree(tree: Path, texts: dict[str, str]) -> None:
    shutil.rmtree(tree, ignore_errors=True)
    for file, text in texts.items():
        (tree / file).parent.mkdir(parents=True, exist_ok=True)
        (tree / file).write_text(text)
    # ccache stores nothing if a source has changed in the second in which the compilation began.
    time.sleep(CCACHE_SETTLING_S)
