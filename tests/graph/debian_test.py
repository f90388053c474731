"""Is what `steward graph blast` says of this machine's Debian true?

python3 debian_test.py PATH-OF-STEWARD [--packages 200] [--seed 1]

Draws packages on which others rest, and compares what falls with each, and what would without
alternatives, with
 1. what debian_reference.py finds in the same lists by the same rules, item for item;
 2. what `apt-cache rdepends --recurse` says. That knows neither virtual packages nor versions, so the
    reference is asked by apt's rules, too, and the difference is told.
Exit code 77: the machine has no package lists.
"""

import argparse
import json
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

import debian_reference as reference

SKIPPED = 77
APT_HELPER = "/usr/lib/apt/apt-helper"
# Of what is installed apt knows more than its lists.
APT_CACHE = ["apt-cache", "-o", "Dir::State::status=/dev/null", "-o", "APT::Architectures::="]


def run(*command):
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def package_lists():
    """The text of each."""
    try:
        names = run("apt-get", "indextargets", "--format", "$(FILENAME)", "Created-By: Packages")
    except (FileNotFoundError, subprocess.CalledProcessError):
        names = ""
    if not names:
        print("skipped: this machine has no lists of packages; `apt-get update` fetches them")
        sys.exit(SKIPPED)
    return [run(APT_HELPER, "cat-file", name) for name in names.splitlines()]


def blasts(steward, texts, items):
    """{item: (what falls, what an alternative saves, what is unknown)}, as the program says."""
    with tempfile.TemporaryDirectory() as folder:
        paths = [Path(folder) / str(number) for number in range(len(texts))]
        for path, text in zip(paths, texts):
            path.write_text(text)
        graph = f"{folder}/graph"
        print(run(steward, "graph", "import", "--format", "debian", ",".join(map(str, paths)),
                  "--out", graph))
        answers = json.loads(run(steward, "graph", "blast", "--graph", graph, "--json", *items))
    return {answer["seed"]: [set(answer[name]) for name in ("tainted", "saved_by_alternatives", "unknown")]
            for answer in answers}


def apt_dependents(names):
    """{name: names}: what stands under "Reverse Depends:". What is further in are other packages
    that would do as well, on which apt goes on, too, though they rest on nothing here."""
    found = {}
    for line in run(*APT_CACHE, "rdepends", "--recurse", "--important", *names).splitlines():
        if direct := re.fullmatch(r" [ |](\S+)", line):
            found[head].add(direct[1])
        elif re.fullmatch(r"\S+", line):
            head = line
            found.setdefault(head, set())
    return found


def names_of(items):
    return {item.partition("=")[0] for item in items}


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steward")
    parser.add_argument("--packages", type=int, default=200)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()

    texts = package_lists()
    packages = reference.read_packages(texts)
    taint = reference.Taint(reference.needs_of(packages))
    candidates = sorted(item for item in packages if taint.dependents.get(item))
    sample = random.Random(options.seed).sample(candidates, min(options.packages, len(candidates)))
    told = blasts(options.steward, texts, sample)
    apt = apt_dependents(sorted(names_of(sample)))
    as_apt = reference.dependents_as_apt_has_them(packages)

    wrong, largest, more, fewer = [], 0, 0, 0
    for item in sample:
        tainted, saved, unknown = told[item]
        name = item.partition("=")[0]
        by_apt = reference.closure(apt, name)
        for what, found, expected in (
                ("what falls", tainted, taint.of(item)),
                ("without alternatives", tainted | saved, taint.without_alternatives(item) - unknown),
                ("by apt's rules", reference.closure(as_apt, name), by_apt)):
            if found != expected:
                wrong.append(f"{item}, {what}: {len(found)} and not {len(expected)}, such as "
                             f"{sorted(found ^ expected)[:3]}")
        largest = max(largest, len(tainted | saved))
        more += len(names_of(tainted | saved) - by_apt)
        fewer += len(by_apt - names_of(tainted | saved))
    print(f"{len(sample)} of the {len(candidates)} items on which others rest, drawn by seed "
          f"{options.seed}; on one rest {largest}")
    print(f"virtual packages, NAME:any and Built-Using add {more} names to what apt-cache rdepends says, and "
          f"versions take {fewer} away")
    print("\n".join(wrong) or "all alike")
    return 1 if wrong or not sample else 0


if __name__ == "__main__":
    sys.exit(main())
