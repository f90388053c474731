#!/usr/bin/env python3
"""Checks a Promela model with Spin, and prints the schedule that violates an assertion.

A model NAME.pml has a file NAME.toml beside it, which lists its searches:

  [[bounds]]    No assertion may fail, and the search must visit every state.
  [[bug]]       The switch BUG_<NAME> is defined, and an assertion must fail.
  [[witness]]   The switch WITNESS_<NAME> is defined, and an assertion must fail. The model
                asserts that a wanted state is never reached, so the failure shows that it is.

Each entry has these keys:

  name       Its name. The switch has it in capitals, with "_" for "-".
  tier       "ci" or "soak"
  define     A table of further macros, such as { SITES = 3 } (optional)
  violates   For a bug or a witness, a part of the text of the assertion that must fail
  depth      The longest schedule, in steps (optional)
  megabytes  The limit on memory (optional)
  optimise   Whether to optimise the verifier, which pays above a million states (optional)

A counterexample consists of the model's printf output. A state without a next step is no error.
"""

import argparse
import re
import resource
import shutil
import subprocess
import sys
import tempfile
import tomllib
from dataclasses import dataclass, field
from pathlib import Path

KINDS = ("bounds", "bug", "witness")
TIERS = ("ci", "soak")


class Failure(Exception):
    """A search or a declaration is not as it must be."""


@dataclass
class Search:
    kind: str
    name: str
    tier: str
    define: dict[str, int | str] = field(default_factory=dict)
    violates: str = ""
    depth: int = 100_000
    megabytes: int = 2000
    optimise: bool = False

    def switch(self) -> str:
        return f"{self.kind}_{self.name}".upper().replace("-", "_")

    def macros(self) -> dict[str, int | str]:
        return self.define if self.kind == "bounds" else {**self.define, self.switch(): 1}


def read_searches(model: Path) -> list[Search]:
    path = model.with_suffix(".toml")
    try:
        words = set(re.findall(r"\w+", model.read_text()))
        searches = [Search(kind, **entry)
                    for kind, entries in tomllib.loads(path.read_text()).items() for entry in entries]
    except (OSError, TypeError, tomllib.TOMLDecodeError) as error:
        raise Failure(f"{path}: {error}; --help describes the file") from error
    if {search.kind for search in searches} != set(KINDS):
        raise Failure(f"{path} needs entries of exactly these kinds: {', '.join(KINDS)}")
    for search in searches:
        if search.tier not in TIERS:
            raise Failure(f"{path}: the tier of {search.name} must be {' or '.join(TIERS)}")
        if bool(search.violates) == (search.kind == "bounds"):
            raise Failure(f"{path}: {search.name}: give 'violates' to bugs and witnesses, and only them")
        if unknown := sorted(set(search.macros()) - words):
            raise Failure(f"{path}: {search.name} defines {unknown[0]}, which {model.name} does not use")
    switches = {word for word in words if re.fullmatch(r"(BUG|WITNESS)_\w+", word)}
    if unused := sorted(switches.difference(*(search.macros() for search in searches))):
        raise Failure(f"no search tries {unused[0]}; add an entry to {path}")
    return searches


def run(command: list[str], folder: str) -> str:
    """Returns the output, and passes on the verifier's line for each million states."""
    lines = []
    with subprocess.Popen(command, cwd=folder, text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as process:
        for line in process.stdout or []:
            lines.append(line)
            if line.startswith("Depth="):
                print("  " + " ".join(line.split()), flush=True)
    if process.returncode != 0:
        raise Failure(f"'{' '.join(command)}' ended with status {process.returncode}:\n{''.join(lines)}")
    return "".join(lines)


def explore(model: Path, search: Search) -> tuple[str, str]:
    """Returns the verifier's report, and the counterexample if there is one."""
    with tempfile.TemporaryDirectory(prefix="steward-model.") as folder:
        shutil.copy(model, folder)
        macros = [f"-D{name}={value}" for name, value in search.macros().items()]
        run(["spin", *macros, f"-E-I{model.resolve().parent}", "-a", model.name], folder)
        run(["gcc", "-w", "-O1" if search.optimise else "-O0", "-DSAFETY", "-DNOFAIR",
             f"-DMEMLIM={search.megabytes}", "-o", "pan", "pan.c"], folder)
        report = run(["./pan", "-E", "-n", "-w22", f"-m{search.depth}"], folder)
        if not Path(folder, f"{model.name}.trail").exists():
            return report, ""
        replay = run(["./pan", "-S", "-n"], folder)
        steps = re.split(r"^(?:pan:|spin: trail ends)", replay, flags=re.MULTILINE)[0].splitlines()
        return report, "".join(f"\n  {number:3}. {step}" for number, step in enumerate(steps, 1))


def judge(search: Search, report: str, schedule: str) -> str:
    """Returns what the search has shown. Spin's verifier exits with 0 whatever it has found."""
    stored = re.search(r"(\S+) states, stored", report)
    states = f"{int(float(stored[1])) if stored else 0:,} states"
    if error := re.search(r"^pan:1: (.*?)(?: \(at depth \d+\))?$", report, re.MULTILINE):
        assertion = error[1].partition("assertion violated ")[2]
        if search.kind == "bounds" or search.violates not in assertion:
            expected = f", but '{search.violates}' was expected" if search.violates else ""
            raise Failure(f"{error[1]}{expected}{schedule}")
        return f"found after {states}"
    if "max search depth too small" in report:
        raise Failure(f"the search is incomplete at {search.depth} steps; raise 'depth'")
    if "MEMLIM" in report or "out of memory" in report:
        raise Failure(f"the search is incomplete after {states}; raise 'megabytes' or lower the bounds")
    if "Search not completed" in report or "errors: 0" not in report or not stored:
        raise Failure(f"the search is incomplete:\n{report}")
    if search.kind != "bounds":
        raise Failure(f"none of the {states} violates '{search.violates}'")
    return f"holds in all {states}"


def check(model: Path, search: Search, show: bool) -> bool:
    title = f"{model.stem}: {search.kind} {search.name}"
    began = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
    try:
        report, schedule = explore(model, search)
        verdict = judge(search, report, schedule)
    except Failure as failure:
        print(f"{title}: FAILED: {failure}", flush=True)
        return False
    seconds = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - began
    print(f"{title}: {verdict} ({seconds:.1f} s){schedule if show else ''}", flush=True)
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("model", type=Path, help="the file NAME.pml")
    parser.add_argument("names", nargs="*", default=[], help="the searches to run (default: all)")
    parser.add_argument("--tier", choices=TIERS, help="run only the searches of this tier")
    parser.add_argument("--show", action="store_true", help="print the schedules of bugs and witnesses")
    options = parser.parse_intermixed_args()
    if not shutil.which("spin"):
        raise Failure("Spin is not installed; run tools/setup --ci")
    searches = [search for search in read_searches(options.model) if options.tier in (None, search.tier)]
    names = [search.name for search in searches]
    if not searches:
        raise Failure(f"{options.model} has no search in the tier {options.tier}; add one")
    if unknown := [name for name in options.names if name not in names]:
        raise Failure(f"there is no search {unknown[0]}; choose among {', '.join(names)}")
    passed = [check(options.model, search, options.show)
              for search in searches if search.name in (options.names or names)]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as problem:
        sys.exit(f"check_model: {problem}")
