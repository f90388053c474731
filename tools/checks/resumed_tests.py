"""Runs those tests of ctest or of a Python script that have not yet passed with today's inputs."""

import json
import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from checks.inputs import Inputs
from checks.journal import Journal, digest_of_values
from checks.tree import ROOT, run_or_die

CTEST_RESULT = re.compile(r" *\d+/\d+ Test +#(\d+): (.+?) \.*(   Passed|\*\*\*|Not Run)")
LIST_CASES = """
import sys, unittest
for suite in unittest.defaultTestLoader.loadTestsFromModule(__import__(sys.argv[1])):
    for case in suite:
        print(case.id().partition(".")[2])
"""


@dataclass
class Test:
    name: str
    definition: object  # its command and its properties
    files: frozenset[Path]


class Passes:
    """Remembers which tests have passed, each under the hash of its definition and its files."""

    def __init__(self, journal: Journal, inputs: Inputs, tests: list[Test]) -> None:
        self._journal = journal
        self._inputs = inputs
        self._digests = {files: inputs.digest(files) for files in {test.files for test in tests}}
        print(f"resume: {sum(map(self.has, tests))} of {len(tests)} tests have passed earlier with "
              "the same inputs", flush=True)

    def has(self, test: Test) -> bool:
        result = self._journal.get(test.name, self._key(test))
        return bool(result and result["passed"])

    def add(self, test: Test, passed: bool) -> None:
        # If a file was edited during the run, nobody knows which version has passed.
        if self._inputs.digest(test.files) == self._digests[test.files]:
            # A test runs again with the same inputs only if it has failed.
            unsteady = passed and self._journal.get(test.name, self._key(test)) is not None
            self._journal.put(test.name, self._key(test), {"passed": passed, "unsteady": unsteady})

    def _key(self, test: Test) -> str:
        return digest_of_values(test.definition, self._digests[test.files])


def list_ctest(preset: str, selection: list[str]) -> list[dict[str, Any]]:
    return json.loads(run_or_die(["ctest", "--test-dir", f"build/{preset}", "--show-only=json-v1",
                                  *selection]))["tests"]


def test_of(entry: dict[str, Any], inputs: Inputs) -> Test:
    properties = {one["name"]: one["value"] for one in entry["properties"]}
    command = entry.get("command", [])  # A test whose program is not built has none.
    words = [*command, *properties.get("ENVIRONMENT", []), *properties.get("REQUIRED_FILES", [])]
    files = inputs.files_of(words, Path(properties["WORKING_DIRECTORY"]))
    return Test(entry["name"], [command, properties], frozenset(files))


def resume_ctest(journal: Journal, preset: str, selection: list[str]) -> bool:
    """Says whether all selected tests have passed. A skipped test is not remembered."""
    inputs = Inputs(ROOT / "build" / preset)
    selected = {entry["name"] for entry in list_ctest(preset, selection)}
    if not selected:
        sys.exit(f"resume: no test of build/{preset} matches '{' '.join(selection)}'")
    tests = {number: test_of(entry, inputs) for number, entry in enumerate(list_ctest(preset, []), 1)
             if entry["name"] in selected}
    passes = Passes(journal, inputs, list(tests.values()))
    waiting = {(str(number), test.name): test for number, test in tests.items()
               if not passes.has(test)}
    if not waiting:
        return True
    # Thousands of names do not fit into one of ctest's regular expressions, but their numbers do
    # fit into a list. ctest writes its own reports only at the end, so its output is read instead.
    command = ["ctest", "--preset", preset, "--parallel", str(len(os.sched_getaffinity(0))),
               "--tests-information", "0,0,0," + ",".join(number for number, _ in waiting)]
    with subprocess.Popen(command, cwd=ROOT, stdout=subprocess.PIPE, text=True,
                          errors="replace") as ctest:
        for line in ctest.stdout or ():
            if result := CTEST_RESULT.match(line):
                test = waiting.pop((result[1], result[2]), None)
                if test and "***Skipped" not in line:
                    passes.add(test, result[3].endswith("Passed"))
            print(line, end="", flush=True)
    if waiting:
        print(f"resume: ctest has not reported on {len(waiting)} tests, such as {min(waiting)[1]}")
    return ctest.returncode == 0 and not waiting


def resume_unittest(journal: Journal, preset: str, script: Path) -> bool:
    """Runs each case in a process of its own, and says whether all have passed."""
    inputs = Inputs(ROOT / "build" / preset)
    python = [sys.executable, "-B"]
    files = frozenset(inputs.files_of([sys.executable, str(script)], Path.cwd()))
    names = run_or_die([*python, "-c", LIST_CASES, script.stem], script.parent).split()
    if not names:
        sys.exit(f"resume: {script} has no test cases")
    tests = [Test(name, str(script), files) for name in names]
    passes = Passes(journal, inputs, tests)
    failed = []
    for test in tests:
        if passes.has(test):
            continue
        passed = subprocess.run([*python, str(script), "-v", test.name]).returncode == 0
        passes.add(test, passed)
        if not passed:
            failed.append(test.name)
    if failed:
        print(f"resume: these tests have failed: {', '.join(failed)}")
    return not failed
