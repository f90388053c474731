"""Builds and tries Steward on other systems, as a new user would. It needs root and micromamba.

  debian13   ./demo, ./test and tools/package in a bare Debian 13, with tools/toolchain
  conda      ./demo and the replay with clang and the packages of environment.yml, as an ordinary
             user in a bare Debian 12 without a network

Each leaves its program as build/systems/steward-NAME, for mixed.py. The root is kept, so that the
next run compiles only what has changed. `tools/soak mixed` first brings both programs up to date.
"""

import argparse
import filecmp
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import roots
from roots import PLACE, SOURCE

CHECKOUT = "srv/steward"
PROGRAM = f"{CHECKOUT}/build/release/src/cli/steward"


def remove_deleted_sources(checkout: Path) -> None:
    for top in checkout.glob("*"):
        if top.name == "build":
            continue
        for copy in [top, *top.rglob("*")]:
            if copy.is_file() and not (SOURCE / copy.relative_to(checkout)).exists():
                copy.unlink()


def prepare_root(name: str, codename: str, supplied_archives: str) -> Path:
    """Returns a root with the present sources, and with these archives of build/deps."""
    root = PLACE / f"build-{name}"
    if not (root / CHECKOUT).exists():
        roots.copy_root(roots.bare_root(codename), root)
    listed = subprocess.check_output(["git", "ls-files", "-co", "--exclude-standard"], cwd=SOURCE,
                                     text=True).splitlines()
    remove_deleted_sources(root / CHECKOUT)
    archives = (SOURCE / "build" / "deps").glob(supplied_archives)
    for file in [*(SOURCE / path for path in listed), *archives]:
        copy = root / CHECKOUT / file.relative_to(SOURCE)
        if file.is_file() and not (copy.exists() and filecmp.cmp(file, copy, shallow=False)):
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(file, copy)
    return root


def offer_program(name: str, *command: str | Path) -> None:
    script = PLACE / f"steward-{name}"
    script.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
    script.chmod(0o755)


def try_debian13() -> None:
    root = prepare_root("debian13", roots.DEBIAN_13, "*blst*.tgz")
    toolchain = PLACE / "debian13"
    if not (toolchain / "bin/g++").exists():
        subprocess.run([SOURCE / "tools/toolchain", toolchain], check=True)
    roots.run(root, f"""
        cd /{CHECKOUT}
        PATH={toolchain}/bin:$PATH
        ./demo
        ./test
        if command -v /usr/bin/npm clang-format mypy lintian; then echo "That was not needed."; exit 1; fi
        tools/package
        apt-get install --simulate ./build/packages/*.deb > /dev/null
        """, binds={toolchain: f"{toolchain}:ro"}, online=True)
    loader = next(root.glob("usr/lib/*-linux-gnu/ld-linux-*"))
    offer_program("debian13", loader, "--library-path", f"{toolchain}/gcc/lib:{loader.parent}",
                  root / PROGRAM)


def try_conda() -> None:
    micromamba = shutil.which("micromamba")
    if micromamba is None:
        sys.exit("builds: micromamba is missing; install it from conda-forge")
    environment = PLACE / "conda"
    if not environment.exists():
        subprocess.run([micromamba, "create", "--quiet", "--yes", "--prefix", environment, "--file",
                        SOURCE / "environment.yml"], check=True)
    root = prepare_root("conda", roots.DEBIAN_12, "*gz")
    shutil.copy(micromamba, root / "usr/local/bin")
    roots.run(root, f"chown -R {roots.USER}: /{CHECKOUT}")
    roots.run(root, f"""
        cd /{CHECKOUT}
        eval "$(micromamba shell activate --shell bash --prefix {shlex.quote(str(environment))})"
        ./demo
        tools/build release installable build_replay
        build/release/tests/systems/build_replay tests/systems/replay_digests.txt
        """, binds={environment: f"{environment}:ro"}, user=roots.USER)
    offer_program("conda", root / PROGRAM)


def main() -> None:
    systems = {"debian13": try_debian13, "conda": try_conda}
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("system", choices=systems)
    parser.add_argument("--fresh", action="store_true", help="remove the kept root and packages first")
    options = parser.parse_args()
    (PLACE / f"steward-{options.system}").unlink(missing_ok=True)
    if options.fresh:
        roots.remove_root(PLACE / f"build-{options.system}")
        roots.remove_root(PLACE / options.system)
    try:
        systems[options.system]()
    except subprocess.CalledProcessError as failure:
        sys.exit(f"builds: {options.system} has failed with exit code {failure.returncode}")
    print(f"builds: {options.system} has passed")


if __name__ == "__main__":
    main()
