"""Finds the files on which the result of a command depends. In doubt, a file counts.

- A command depends on the files and folders that its arguments and its environment name.
- A compiled program depends on its shared libraries, and on the data whose paths the build defines
  as macros.
- A Python script depends on the modules that it imports and the files whose names it quotes, and so
  do those in turn. It also depends on the data in its folder, on SHARED_DATA, and on every built
  program that is not itself a test.
- Any other script depends on the whole repository and on those programs.

Programs of the system that a test starts, such as redis-server, are not covered.
"""

import ast
import functools
import os
import re
import subprocess
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path

from checks.journal import digest_of, digest_of_values
from checks.tree import ROOT, tracked_files

SHARED_DATA = ("examples", "include", "packaging")
SETTING = re.compile(r"STEWARD\w*|RELEASE|CI|GTEST_\w+|\w+SAN_OPTIONS")


def settings() -> list[str]:
    """The variables of the environment that change what a test does."""
    return sorted(f"{name}={value}" for name, value in os.environ.items() if SETTING.fullmatch(name))


def first_line(path: Path) -> bytes:
    with open(path, "rb") as file:
        return file.readline(100)


def is_python(path: Path) -> bool:
    return path.suffix == ".py" or re.match(rb"#!.*python", first_line(path)) is not None


@functools.cache
def names_in(script: Path) -> set[str]:
    """The names of the files that a Python script may import or open, without their folders."""
    try:
        nodes = ast.walk(ast.parse(script.read_bytes()))
    except SyntaxError:
        return set()  # The script fails whatever the other files hold.
    names = set()
    for node in nodes:
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            names.add(node.value.rpartition("/")[2])
        elif isinstance(node, (ast.alias, ast.ImportFrom)):
            module = node.name if isinstance(node, ast.alias) else node.module or ""
            names.update(f"{part}.py" for part in module.split("."))
    return names


@functools.cache
def libraries_of(program: Path) -> set[Path]:
    listing = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
    return {Path(name) for name in re.findall(r"=> (/.*) \(0x", listing)}


class Inputs:
    """Lists the repository and one build directory once, so create it after the build."""

    def __init__(self, build: Path) -> None:
        self._build = build
        self._digests: dict[tuple[Path, int, int], str] = {}
        self._needs: dict[Path, set[Path]] = {}
        self._named: dict[str, list[Path]] = defaultdict(list)
        self._below: dict[Path, set[Path]] = defaultdict(set)
        for name in tracked_files():
            path = ROOT / name
            self._named[f"{path.parent.name}.py" if path.stem == "__init__" else path.name].append(path)
            for folder in name.parents:
                self._below[ROOT / folder].add(path)

    def files_of(self, words: Iterable[str], cwd: Path) -> set[Path]:
        """The words are the arguments of a command, and assignments to its environment."""
        files: set[Path] = set()
        for word in [*words, *settings()]:
            for name in {word, word.partition("=")[2], *re.split(r"[\s=:,]", word)} - {""}:
                if os.path.exists(cwd / name):
                    path = Path(os.path.normpath(cwd / name))
                    if path not in self._needs:
                        self._needs[path] = self._needs_of(path)
                    files |= self._needs[path]
        return files

    def digest(self, files: Iterable[Path]) -> str:
        """A hash of the settings, and of the files as they are at this moment."""
        return digest_of_values(settings(), {str(path): self._digest_of(path) for path in files})

    def _digest_of(self, path: Path) -> str:
        try:
            status = path.stat()
            version = (path, status.st_ctime_ns, status.st_size)
            if version not in self._digests:
                self._digests[version] = digest_of(path)
            return self._digests[version]
        except FileNotFoundError:
            return "missing"

    def _needs_of(self, path: Path) -> set[Path]:
        if not path.is_file():
            return self._below[path]
        if not path.is_relative_to(ROOT):
            return {path}
        if first_line(path).startswith(b"\x7fELF"):
            return {path} | libraries_of(path) | self._compiled_in_data
        if is_python(path):
            return self._reached_from(path) | set(self._data_of(path)) | self._programs
        if first_line(path).startswith(b"#!"):
            return {path} | self._below[ROOT] | self._programs
        return {path}

    def _reached_from(self, script: Path) -> set[Path]:
        reached = {script}
        waiting = [script]
        while waiting:
            new = {path for name in names_in(waiting.pop())
                   for path in self._named.get(name, [])} - reached
            reached |= new
            waiting += filter(is_python, new)
        return reached

    def _data_of(self, script: Path) -> Iterator[Path]:
        for path in self._below[script.parent]:
            if path.parent != script.parent or not path.name.endswith(("_test.py", "CMakeLists.txt")):
                yield path
        for folder in SHARED_DATA:
            yield from self._below[ROOT / folder]

    @functools.cached_property
    def _compiled_in_data(self) -> set[Path]:
        commands = self._build / "compile_commands.json"
        names = re.findall(rf'-D\w+=[\\"]*({re.escape(str(ROOT))}[^\\"]*)',
                           commands.read_text() if commands.exists() else "")
        paths = {Path(os.path.normpath(name)) for name in names}
        return {file for path in paths for file in ([path] if path.is_file() else self._below[path])}

    @functools.cached_property
    def _programs(self) -> set[Path]:
        programs = set()
        for folder, subfolders, names in os.walk(self._build):
            subfolders[:] = set(subfolders) - {"CMakeFiles", "fuzz"}
            for path in (Path(folder, name) for name in names if not name.endswith("_test")):
                if os.access(path, os.X_OK):
                    programs |= {path} | libraries_of(path)
        return programs
