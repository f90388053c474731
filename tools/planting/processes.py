"""Runs the child processes of all threads, and ends them when the tool is interrupted."""

import contextlib
import os
import re
import signal
import subprocess
import threading
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from checks.tree import ROOT

Command = Sequence[str | Path]

_lock = threading.Lock()
_groups: set[int] = set()
_stopped = threading.Event()


class Trouble(Exception):
    """Why a bug could not be tried."""


@dataclass
class Finished:
    code: int  # negative for a signal
    output: str
    processor_s: float

    def trouble(self, what: str) -> Trouble:
        lines = self.output.splitlines()
        errors = [line for line in lines if "error: " in line]
        return Trouble("\n".join([f"{what}:", *(errors[:15] or lines[-15:])]))


def _end(group: int) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(group, signal.SIGTERM)


def stop_all() -> None:
    """Ends the running processes, and refuses to start further ones."""
    with _lock:
        _stopped.set()
        for group in _groups:
            _end(group)


def run(command: Command, cwd: Path = ROOT, until: re.Pattern[str] | None = None) -> Finished:
    """Runs a command to its end, or until a line of its output matches."""
    with _lock:
        if _stopped.is_set():
            raise Trouble("interrupted")
        process = subprocess.Popen(command, cwd=cwd, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                   errors="replace", process_group=0)
        _groups.add(process.pid)
    assert process.stdout is not None
    lines = []
    with process.stdout:
        for line in process.stdout:
            lines.append(line)
            if until and until.match(line):
                _end(process.pid)
                break
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    with _lock:
        _groups.remove(process.pid)
    return Finished(process.returncode, "".join(lines), usage.ru_utime + usage.ru_stime)


def output_of(command: Command, cwd: Path, what_failed: str) -> str:
    done = run(command, cwd)
    if done.code != 0:
        raise done.trouble(what_failed)
    return done.output
