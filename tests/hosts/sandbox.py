"""Runs a test as root in namespaces of its own, so that it cannot reach or outlive anything.

The test has its own network with no route out, and its own mounts, processes and control groups.
The kernel removes the first three when the test ends, however it ends. The calling process removes
the control groups and the working directory.
"""

import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

WORK_VARIABLE = "STEWARD_SANDBOX"


class Failure(Exception):
    """The product, its manual or the test machine did not do what the test expects."""


def run(*command: str | Path, cwd: Path | None = None) -> str:
    """Returns the standard output of a command that must succeed."""
    done = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} exited with {done.returncode}:\n"
                      f"{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout


def own_cgroups() -> dict[Path, Path]:
    """Maps the mount point of each hierarchy to this process's control group in it."""
    lines = Path("/proc/self/cgroup").read_text().splitlines()
    groups = [line.split(":", 2)[1:] for line in lines]
    found = {}
    for line in Path("/proc/self/mounts").read_text().splitlines():
        _, place, kind, options = line.split()[:4]
        for controllers, path in groups:
            if (kind == "cgroup2" and not controllers
                    or kind == "cgroup" and controllers.split(",")[0] in options.split(",")):
                found[Path(place)] = Path(place + path)
    return found


def make_cgroup(group: Path) -> None:
    group.mkdir(exist_ok=True)
    # In version 1, a new cpuset accepts no process until it has processors and memory.
    if (group / "cpuset.memory_migrate").exists():
        for name in ("cpuset.cpus", "cpuset.mems"):
            (group / name).write_text((group.parent / name).read_text())


def remove_cgroup(group: Path) -> None:
    """Waits until the kernel has ended the processes in it."""
    deadline = time.monotonic() + 60
    while group.exists():
        try:
            for directory, _, _ in os.walk(group, topdown=False):
                os.rmdir(directory)
        except OSError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


def overlay(lower: Path, place: Path, changes: Path) -> None:
    for directory in (changes / "upper", changes / "work", place):
        directory.mkdir(parents=True, exist_ok=True)
    run("mount", "-t", "overlay", "overlay", place,
        "-o", f"lowerdir={lower},upperdir={changes}/upper,workdir={changes}/work")


def is_inside() -> bool:
    return WORK_VARIABLE in os.environ


def work_directory() -> Path:
    return Path(os.environ[WORK_VARIABLE])


def run_again_inside() -> int:
    """Runs this program with the same arguments in a new sandbox, and returns its exit code."""
    signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
    for number in signals:
        signal.signal(number, signal.default_int_handler)
    work = Path(tempfile.mkdtemp(prefix="steward-hosts."))
    # These lie below the caller's groups and are all that the test sees, so that containers stay
    # within the caller's limits.
    groups = {place: own / work.name for place, own in own_cgroups().items()}
    script = [f"echo 0 > '{group}/cgroup.procs'; mount --bind '{group}' '{place}'"
              for place, group in groups.items()]
    # The shell stays as process 1, and collects orphans.
    script += ["mount -t tmpfs tmpfs /run", "mount -t tmpfs tmpfs /dev/shm", "ip link set lo up",
               'unshare --cgroup "$@"', "exit"]
    child = None
    try:
        for group in groups.values():
            make_cgroup(group)
        child = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--mount", "--ipc", "--pid",
             "--mount-proc", "--kill-child", "bash", "-ec", "\n".join(script), "-",
             sys.executable, "-B", *sys.argv],
            env=os.environ | {WORK_VARIABLE: str(work)}, stdin=subprocess.DEVNULL,
            start_new_session=True)
        return child.wait()
    except KeyboardInterrupt:
        print("interrupted; cleaning up", flush=True)
        return 1
    finally:
        for number in signals:
            signal.signal(number, signal.SIG_IGN)
        if child:
            child.kill()
            child.wait()
        for group in groups.values():
            remove_cgroup(group)
        run("rm", "-rf", "--one-file-system", work)
