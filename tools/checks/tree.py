"""The files of the repository, and the list of problems found in them."""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Problems:
    def __init__(self) -> None:
        self.count = 0

    def add(self, path: Path | str, line: int | str, what: str) -> None:
        self.count += 1
        print(f"{path}:{line}: {what}")


def run_or_die(command: Sequence[str], cwd: Path = ROOT) -> str:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"check: '{' '.join(command)}' failed:\n{done.stdout}{done.stderr}")
    return done.stdout


def git_files(*arguments: str) -> list[Path]:
    """The existing files among those that a git command lists."""
    names = run_or_die(["git", *arguments]).splitlines()
    return [Path(name) for name in names if (ROOT / name).is_file()]


def tracked_files() -> list[Path]:
    return git_files("ls-files", "--cached", "--others", "--exclude-standard")


def lines_of(path: Path) -> list[str]:
    return (ROOT / path).read_text(encoding="utf-8", errors="replace").splitlines()
