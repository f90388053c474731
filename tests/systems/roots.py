"""Bare Debian roots, and commands in them. Everything here needs root.

A command has its own mounts and processes, so neither outlives it, and removing a root never
reaches a directory that was mounted in it.
"""

import fcntl
import os
import shlex
import subprocess
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PLACE = SOURCE / "build" / "systems"
DEBIAN_12 = "bookworm"
DEBIAN_13 = "trixie"
USER = "visitor"  # Every root has this ordinary user.


def bare_root(codename: str) -> Path:
    """A root with only apt, whose sources work after `apt-get update`. Change only copies of it."""
    def make(draft: Path) -> None:
        subprocess.run(["unshare", "--mount", "mmdebstrap", "--quiet", "--variant=apt", codename,
                        draft, f"deb {_mirror()} {codename} main"],
                       stdin=subprocess.DEVNULL, check=True)
        (draft / "etc/hosts").write_text("127.0.0.1 localhost\n")
        _add_user(draft)

    return _cached(codename, make)


def root_with(codename: str, *packages: str) -> Path:
    """A bare root to which these packages were added. Change only copies of it."""
    def make(draft: Path) -> None:
        copy_root(bare_root(codename), draft)
        run(draft, "apt-get -qq update\n"
            f"apt-get -qq install --no-install-recommends {shlex.join(packages)} > /dev/null",
            online=True)

    return _cached("+".join([codename, *packages]), make)


def copy_root(root: Path, copy: Path) -> Path:
    """Replaces `copy` with a copy of the root, and returns it."""
    remove_root(copy)
    copy.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["cp", "--archive", "--reflink=auto", root, copy], check=True)
    return copy


def remove_root(root: Path) -> None:
    subprocess.run(["rm", "-rf", "--one-file-system", root], check=True)


def command(root: Path, script: str, *, binds: Mapping[Path, str] | None = None,
            user: str = "root", online: bool = False) -> list[str]:
    """The command that runs a bash script in the user's home, until one of its commands fails.

    `binds` maps directories of this machine to their places in the root. A place that ends in ":ro"
    is read-only. If `online`, the script shares the caller's network and proxies. Otherwise it has
    a network of its own with only the loopback device.
    """
    root = root.resolve()
    steps: list[Sequence[str]] = [["mount", "--bind", str(root), str(root)],
                                  ["mount", "-t", "proc", "proc", f"{root}/proc"]]
    steps += [["mount", "--rbind", place, f"{root}{place}"] for place in ("/dev", "/sys")]
    for outside, inside in (binds or {}).items():
        place, _, mode = inside.partition(":")
        steps += [["mkdir", "-p", f"{root}{place}"],
                  ["mount", "--bind", "-o", mode or "rw", str(outside), f"{root}{place}"]]
    if not online:
        steps.append(["ip", "link", "set", "lo", "up"])
    home = "/root" if user == "root" else f"/home/{user}"
    proxies = [f"{name}={value}" for name, value in os.environ.items()
               if online and name.lower().endswith("_proxy")]
    # The outer shell stays as process 1, and collects orphans.
    outer = "\n".join([*map(shlex.join, steps), '"$@"', "exit"])
    return ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--kill-child",
            *([] if online else ["--net"]), "bash", "-ec", outer, "-",
            "chroot", str(root), "setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups",
            "env", "-i", f"--chdir={home}", f"HOME={home}", "DEBIAN_FRONTEND=noninteractive",
            "PATH=/usr/local/bin:/usr/sbin:/usr/bin", *proxies,
            "bash", "-e", "-o", "pipefail", "-c", script]


def run(root: Path, script: str, *, binds: Mapping[Path, str] | None = None,
        user: str = "root", online: bool = False) -> None:
    """Runs `command` with this process's output, and raises CalledProcessError if it fails."""
    code = subprocess.call(command(root, script, binds=binds, user=user, online=online),
                           stdin=subprocess.DEVNULL)
    if code != 0:
        raise subprocess.CalledProcessError(code, script)


def _cached(name: str, make: Callable[[Path], None]) -> Path:
    root = PLACE / name
    PLACE.mkdir(parents=True, exist_ok=True)
    with (PLACE / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not root.exists():
            draft = PLACE / f"{name}.unfinished"
            remove_root(draft)
            make(draft)
            draft.rename(root)
    return root


def _mirror() -> str:
    known = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"], text=True).split()
    return known[0] if known else "http://deb.debian.org/debian"


def _add_user(root: Path) -> None:
    """A bare Debian 13 has no useradd."""
    run(root, f"echo '{USER}:*:1000:1000::/home/{USER}:/bin/bash' >> /etc/passwd\n"
        f"echo '{USER}:*:1000:' >> /etc/group\n"
        f"install -d -m 700 -o {USER} -g {USER} /home/{USER}")
