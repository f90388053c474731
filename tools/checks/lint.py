"""Lints the files that were added after the last commit without lint, tests included."""

import concurrent.futures
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from checks.journal import Journal
from checks.lint_inputs import LintInputs
from checks.tree import ROOT, Problems, git_files, lines_of, run_or_die

LAST_UNLINTED_COMMIT = "0e40f3d"
# Files that moved before this commit and then changed much are linted as new ones, and remain so.
MOVES_FOLLOWED_SINCE = "201b8b6"
# Without -l0, git stops looking for renames when many files have moved.
FIND_RENAMES = ["--find-renames", "-l0"]
ALONE = ROOT / "build" / "alone"
# Debian's default version runs every check on the system headers too, which takes most of its time.
CLANG_TIDY = "clang-tidy-22"
# In a test, the static analyzer would spend its whole budget inside GoogleTest's assertions.
SHALLOW_ANALYSIS = ["-Xclang", "-analyzer-config", "-Xclang", "mode=shallow"]
PROGRESS_EVERY_FILES = 20

# Older scripts that pass too.
TYPED_PYTHON = ["tools/growth", "tools/demolib/growth.py", "tools/demolib/peers.py",
                "packaging/manuals.py", "tools/mutants"]
LINTED_PYTHON = ["tools/check", "tools/bench", "tests/cluster/fairness_test.py",
                 "tests/cluster/records_test.py", "tests/cluster/init_test.py",
                 "tests/graph/graph_case.py", "tests/graph/impact_test.py",
                 "tests/graph/links_test.py"]
LINTED_SHELL = ["test", ".ci/run", "tools/package", "tools/sanitize", "packaging/debian/p*",
                "packaging/container/start", "tests/packaging/run", "tests/packaging/*.sh"]


def history() -> tuple[list[Path], dict[str, str]]:
    """Returns the changed files under today's names, the latest first, and a map from the names that
    files had before a move to today's. A move is a commit that consists mostly of renames. It counts
    as no change, because its edits only adapt paths."""
    log = run_or_die(["git", "log", "--topo-order", "--name-status", *FIND_RENAMES, "--format=%x00",
                      f"{MOVES_FOLLOWED_SINCE}..HEAD"])
    changed: list[Path] = []
    today: dict[str, str] = {}
    for commit in log.split("\0"):
        entries = [line.split("\t") for line in commit.splitlines() if line]
        renames = [entry for entry in entries if entry[0].startswith("R")]
        if 2 * len(renames) > len(entries):
            today.update({old: today.pop(new, new) for _, old, new in renames})
        else:
            changed += [Path(today.get(entry[-1], entry[-1])) for entry in entries]
    return changed, today


def new_files() -> list[Path]:
    """The most recently changed come first. A file that was only moved is not new."""
    if subprocess.run(["git", "cat-file", "-e", LAST_UNLINTED_COMMIT], cwd=ROOT,
                      capture_output=True).returncode != 0:
        sys.exit(f"check: this clone lacks commit {LAST_UNLINTED_COMMIT}, which tells new files "
                 "from old ones; run 'git fetch --unshallow'")
    untracked = git_files("ls-files", "--others", "--exclude-standard")
    changed, earlier_names = history()
    old = set(run_or_die(["git", "ls-tree", "-r", "--name-only", LAST_UNLINTED_COMMIT]).splitlines())
    # A file that has changed much no longer resembles its old self, so its earlier name counts too.
    moved = {Path(now) for earlier, now in earlier_names.items() if earlier in old}
    added = [path for path in git_files("diff", "--name-only", *FIND_RENAMES, "--break-rewrites",
                                        "--diff-filter=A", LAST_UNLINTED_COMMIT)
             if path not in moved]
    changed = git_files("diff", "--name-only", "HEAD") + changed
    new = set(added)
    return list(dict.fromkeys(untracked + [path for path in changed if path in new] + added))


def is_script(path: Path, suffix: str, interpreter: str) -> bool:
    if path.suffix:
        return path.suffix == suffix
    return any(re.match(rf"#!.*\b{interpreter}", line) for line in lines_of(path)[:1])


def check_scripts(problems: Problems) -> None:
    new = new_files()
    python = [str(path) for path in new if is_script(path, ".py", "python")]
    typed = [*TYPED_PYTHON, "tools/seeds", *(name for name in python if not name.startswith("tests/"))]
    shell = [str(path) for path in new if is_script(path, ".sh", "(ba)?sh")]
    shell += [str(path) for pattern in LINTED_SHELL for path in ROOT.glob(pattern)]
    for command in (["pyflakes3", *{*LINTED_PYTHON, *typed, *python}],
                    ["shellcheck", *shell],
                    ["mypy", "--disallow-untyped-defs", "--follow-imports=silent",
                     "--scripts-are-modules", f"--cache-dir={ROOT / 'build' / 'mypy'}", *typed]):
        done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
        if done.returncode != 0:
            problems.add(command[0], 1, (done.stdout + done.stderr).strip())


def check_javascript(files: list[Path], problems: Problems) -> None:
    """Each folder with JavaScript has an .eslintrc.json and, outside tests, a tsconfig.json. Only CI
    insists on the tools, because `tools/setup` installs them only with --ci."""
    if not (shutil.which("eslint") and shutil.which("tsc")):
        if os.environ.get("CI"):
            problems.add("tools/setup", 1, "eslint or tsc is missing: run tools/setup --ci")
        print("check: JavaScript was not checked; tools/setup --ci installs eslint and tsc")
        return
    # A Node.js that is not Debian's does not look for Debian's modules by itself.
    environment = {**os.environ, "NODE_PATH": "/usr/share/nodejs:/usr/lib/nodejs"}
    for folder in sorted({str(path.parent) for path in files if path.suffix == ".js"}):
        commands = [["eslint", "--format=unix", folder]]
        if not folder.startswith("tests/"):
            commands.append(["tsc", "--project", folder])
        for command in commands:
            done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True)
            if done.returncode != 0:
                problems.add(command[0], 1, (done.stdout + done.stderr).strip())


def prepare_alone() -> None:
    """Makes each file's own command, without precompiled headers, and the generated headers."""
    run_or_die(["cmake", "--preset", "alone"])
    targets = run_or_die(["ninja", "-t", "targets", "all"], ALONE).splitlines()
    generated = [line.split(":")[0] for line in targets if line.split(":")[0].endswith(".pb.h")]
    run_or_die(["ninja", *generated], ALONE)


def tidy(path: Path) -> list[tuple[str, str, str]]:
    # Older headers are not linted, so each file answers for itself only. A header has no command of
    # its own and borrows a neighbour's. Flags that only g++ knows are no reason to complain.
    flags = ["-w", f"-isystem{ALONE}/generated"]
    if path.name.endswith("_test.cc"):
        flags += SHALLOW_ANALYSIS
    command = [CLANG_TIDY, "-p", str(ALONE), "--quiet", "--header-filter=^$",
               *(f"--extra-arg={flag}" for flag in flags), str(path)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    found = re.findall(rf"^{re.escape(str(ROOT))}/(.+?):(\d+):\d+: (?:error|warning): (.*)",
                       done.stdout, re.MULTILINE)
    if done.returncode != 0 and not found:
        return [(str(path), "1", (done.stdout + done.stderr).strip())]
    return found


def tidy_unless_clean(path: Path, journal: Journal, inputs: LintInputs) -> list[tuple[str, str, str]]:
    digest = inputs.digest(path)
    if journal.get(str(path), digest) is not None:
        return []
    found = tidy(path)
    if not found and inputs.digest(path) == digest:
        journal.put(str(path), digest, {"passed": True})
    return found


def check_tidy(most: int | None, revision: str | None, journal: Journal, problems: Problems) -> None:
    new = [path for path in new_files() if path.suffix in (".h", ".cc")]
    chosen = new
    if revision:
        changed = {*git_files("diff", "--name-only", revision, "--"),
                   *git_files("ls-files", "--others", "--exclude-standard")}
        chosen = [path for path in new if path in changed]
    chosen = chosen[:most]
    program = shutil.which(CLANG_TIDY)
    if program is None:
        sys.exit(f"check: {CLANG_TIDY} is missing; run tools/setup --ci")
    prepare_alone()
    inputs = LintInputs(ALONE, [Path(program), Path(__file__)])
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        findings = pool.map(lambda path: tidy_unless_clean(path, journal, inputs), chosen)
        for count, found in enumerate(findings, 1):
            for path, line, what in found:
                problems.add(path, line, what)
            if count % PROGRESS_EVERY_FILES == 0:
                print(f"check: clang-tidy has finished {count} of {len(chosen)} files", flush=True)
    print(f"check: clang-tidy looked at {len(chosen)} of {len(new)} new files")
