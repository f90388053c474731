"""Reads what the pages are made from: the built programs, the source files and the prose."""

import functools
import json
import subprocess
import tomllib
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from checks.tree import ROOT

BUILD = ROOT / "build/release"
TEXT = Path("tools/referencelib/text")


class Mismatch(Exception):
    """A page cannot be made from the sources as they are. The message names the remedy."""


def program(name: str) -> Path:
    if not (BUILD / name).exists():
        raise Mismatch(f"{BUILD / name} is not built: run tools/build")
    return BUILD / name


@functools.cache
def tables() -> dict[str, Any]:
    return json.loads(subprocess.check_output([program("tools/referencelib/reference_tables")]))


@functools.cache
def code() -> dict[str, str]:
    """The text of each C++ file other than tests, by its path below src/."""
    paths = {path.relative_to(ROOT / "src"): path for path in sorted((ROOT / "src").rglob("*"))}
    return {str(name): path.read_text("utf-8") for name, path in paths.items()
            if name.suffix in (".h", ".cc") and not name.stem.endswith("_test")
            and "testing" not in name.parts}


def prose(page: str) -> dict[str, Any]:
    try:
        return tomllib.loads((ROOT / TEXT / f"{page}.toml").read_text("utf-8"))
    except tomllib.TOMLDecodeError as error:
        raise Mismatch(f"{TEXT}/{page}.toml: {error}") from error


def require_known(page: str, kind: str, described: Iterable[str], real: Iterable[str]) -> None:
    if gone := sorted(set(described) - set(real)):
        raise Mismatch(f"remove these {kind} from {TEXT}/{page}.toml, because they do not exist: "
                       + ", ".join(gone))


def require_same(page: str, kind: str, described: Iterable[str], real: Iterable[str]) -> None:
    described, real = set(described), set(real)
    if new := sorted(real - described):
        raise Mismatch(f"describe these {kind} in {TEXT}/{page}.toml: {', '.join(new)}")
    require_known(page, kind, described, real)
