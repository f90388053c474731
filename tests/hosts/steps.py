"""What both tests share: their command line, waiting, and running commands as an operator would."""

import argparse
import os
import shutil
import subprocess
import tempfile
import textwrap
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Protocol, TypeVar

import debian
import sandbox
from sandbox import Failure

# Only a bound for a test that hangs.
TIMEOUT_S = 240


class Rig(Protocol):
    def check(self) -> str:
        """Runs after each step, and returns a remark for its line of output."""

    def save_logs(self, directory: Path) -> None: ...


R = TypeVar("R", bound=Rig)


def wait_until(what: str, condition: Callable[[], object]) -> None:
    """A condition that raises a Failure does not hold yet."""
    deadline = time.monotonic() + TIMEOUT_S
    reason = ""
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except Failure as failure:
            reason = f"\n{failure}"
        time.sleep(0.5)
    raise Failure(f"waited in vain until {what}{reason}")


def expect(condition: object, complaint: str) -> None:
    if not condition:
        raise Failure(complaint)


class Job:
    """A shell script that runs in the background, and stops at its first failing command."""

    def __init__(self, prefix: Sequence[str], code: str) -> None:
        self._code = code
        self._output = tempfile.TemporaryFile("a+", dir=sandbox.work_directory(), errors="replace")
        self._process = subprocess.Popen([*prefix, "bash", "-e", "-o", "pipefail", "-c", code],
                                         stdin=subprocess.DEVNULL, stdout=self._output,
                                         stderr=subprocess.STDOUT)

    def has_ended(self) -> bool:
        return self._process.poll() is not None

    def finish(self) -> str:
        """Waits for the script, and returns its output and errors."""
        try:
            self._process.wait(TIMEOUT_S)
        except subprocess.TimeoutExpired:
            self._process.kill()
        with self._output:
            self._output.seek(0)
            output = self._output.read()
        expect(self._process.wait() == 0,
               f"{self._code}\nended with {self._process.returncode}:\n{output}")
        return output


def show(where: str, code: str) -> None:
    print(textwrap.indent(code, f"  {where}# "), flush=True)


def run_steps(name: str, rig: R, steps: Mapping[str, Callable[[R], None]]) -> int:
    logs = debian.PLACE / f"{name}-logs"
    shutil.rmtree(logs, ignore_errors=True)
    for title, step in steps.items():
        begun = time.monotonic()
        try:
            step(rig)
            remark = rig.check()
        except Failure as failure:
            logs.mkdir()
            rig.save_logs(logs)
            print(f"{failure}\n{name}: FAILED: {title}; see {logs.relative_to(debian.SOURCE)}")
            return 1
        print(f"{name}: {title} took {time.monotonic() - begun:.0f} s; {remark}", flush=True)
    return 0


def main(name: str, about: str | None, make_rig: Callable[[Path], R],
         functions: Sequence[Callable[[R], None]]) -> int:
    """`make_rig` gets the directory of a Debian root. Each function is a step."""
    steps = {step.__name__.replace("_", "-"): step for step in functions}
    listing = "\n".join(f"  {title:18}{(step.__doc__ or '').splitlines()[0]}"
                        for title, step in steps.items())
    parser = argparse.ArgumentParser(description=about, epilog=f"steps:\n{listing}",
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steps", nargs="*", metavar="STEP", help="default: all")
    chosen = parser.parse_args().steps or list(steps)
    if unknown := [title for title in chosen if title not in steps]:
        parser.error(f"there is no step '{unknown[0]}'; the steps are {', '.join(steps)}")
    if os.geteuid() != 0:
        parser.error("containers need root")
    try:
        root = debian.root()
        if not sandbox.is_inside():
            return sandbox.run_again_inside()
        return run_steps(name, make_rig(root), {key: steps[key] for key in steps if key in chosen})
    except Failure as failure:
        print(f"{failure}\n{name}: FAILED before the first step")
        return 1
