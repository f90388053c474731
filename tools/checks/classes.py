"""Checks that the methods of each class are defined in one source file."""

import re
from collections import defaultdict
from pathlib import Path

from checks.tree import Problems, lines_of

# These classes are older than the rule. Divide one into parts and remove it here; add none.
EXCEPTIONS = {
    "audit::Account",
    "client::Client",
    "crypto::BlsPublicKey",
    "crypto::RsaShoupPublicKey",
    "records::Forest",
    "sim::Checker",
    "verify::Verifier",
}

NAMESPACE = re.compile(r"namespace ([\w:]*) ?\{$")
# clang-format begins a definition in the first column, and indents everything inside a function.
# The name of a class begins with a capital letter, and that of a namespace does not.
METHOD = re.compile(r"(?=[\w\[])(?:[^(=]*[ *&])??((?:[a-z_]\w*::)*[A-Z]\w*(?:::[A-Z]\w*)*)"
                    r"(?:<[^()]*>)?::(?:~?\w+|operator[^(]*)\(")


def classes_defined_in(path: Path) -> set[str]:
    """Returns the qualified names of the classes that have a method defined in this file."""
    namespaces: list[str] = []
    classes = set()
    for line in lines_of(path):
        if opened := NAMESPACE.match(line):
            # An anonymous namespace belongs to its file.
            namespaces.append(opened[1] or f"({path})")
        elif line.startswith("}  // namespace") and namespaces:
            namespaces.pop()
        elif method := METHOD.match(line):
            classes.add("::".join([*namespaces, method[1]]).removeprefix("steward::"))
    return classes


def check_classes(files: list[Path], problems: Problems) -> None:
    sources: defaultdict[str, list[str]] = defaultdict(list)
    for path in files:
        if path.suffix == ".cc":
            for name in classes_defined_in(path):
                sources[name].append(str(path))
    spread = {name for name, paths in sources.items() if len(paths) > 1}
    for name in sorted(spread - EXCEPTIONS):
        problems.add(sources[name][0], 1, f"{name} also has methods in {', '.join(sources[name][1:])}: "
                                          "define them in one file, or divide the class into parts")
    for name in sorted(EXCEPTIONS - spread):
        problems.add("tools/checks/classes.py", 1,
                     f"{name} no longer has several source files: remove it from EXCEPTIONS")
