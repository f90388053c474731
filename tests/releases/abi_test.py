"""Programs that were linked against the last release run with today's libraries.

  STEWARD=build/release/src/cli/steward python3 tests/releases/abi_test.py

The libraries have no debugging information, and they export internal functions too. So clang lists
what the release's public headers declare, and abidiff makes two comparisons. It compares the symbols
of those functions in the real libraries, and it compares those types in a small library that is
compiled with -g against each version's headers. The variables are those of rolling_upgrade_test.py.
"""

import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from installation import Installation

LIBRARIES = ("libsteward.so", "libsteward-sim.so")
FUNCTIONS = ("FunctionDecl", "CXXMethodDecl", "CXXConstructorDecl", "CXXDestructorDecl",
             "CXXConversionDecl")
# A template has a layout only when it is instantiated.
INSTANCES = ("steward::Result<steward::Bytes>", "steward::Result<steward::CommandReply>")
ABIDIFF_HAS_FAILED = 3  # The other bits of its exit code report differences.


def new_directory():
    return Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="steward-test-")))


class Declarations:
    """The types that a folder of public headers defines, and the functions that it leaves to the
    libraries. `functions` maps each symbol to its return type, which the symbol does not encode."""

    def __init__(self, headers):
        self.includes = "".join(f"#include <steward/{header.name}>\n"
                                for header in sorted(headers.glob("steward/*.h")))
        self.types = list(INSTANCES)
        self.functions = {}
        dump = subprocess.check_output(
            ["clang++-22", "-std=c++20", "-fsyntax-only", f"-I{headers}", "-Xclang",
             "-ast-dump=json", "-Xclang", "-ast-dump-filter=steward", "-xc++", "-"],
            input=self.includes, text=True)
        while dump := dump.lstrip():
            node, end = json.JSONDecoder().raw_decode(dump)
            if node["kind"] == "NamespaceDecl":
                self._visit(node, "")
            dump = dump[end:]

    def _visit(self, node, scope):
        kind, inner = node["kind"], node.get("inner", [])
        name = scope + node.get("name", "")
        is_class = kind == "CXXRecordDecl" and node.get("completeDefinition")
        if is_class or kind == "EnumDecl":
            self.types.append(name)
        if is_class or kind == "NamespaceDecl":
            for member in inner:
                self._visit(member, f"{name}::")
        is_inline = (node.get("isImplicit") or node.get("explicitlyDefaulted")
                     or any(one.get("kind") == "CompoundStmt" for one in inner))
        if kind in FUNCTIONS and not is_inline and "mangledName" in node:
            self.functions[node["mangledName"]] = node["type"]["qualType"].partition("(")[0].strip()

    def library_of_types(self, headers):
        """Has one function for each of these types, as `headers` define it."""
        library = new_directory() / "types.so"
        uses = "".join(f"auto size_of({name}* value) {{ return sizeof *value; }}\n"
                       for name in self.types)
        subprocess.run(["g++", "-std=c++20", "-g", "-femit-class-debug-always", "-shared", "-fPIC",
                        "-fno-access-control", f"-I{headers}", "-xc++", "-", "-o", library],
                       input=self.includes + uses, text=True, check=True)
        return library


def setUpModule():
    global OLD, NEW, RELEASED, RELEASED_TYPES
    OLD, NEW = Installation.of_release(), Installation.of_program(os.environ["STEWARD"])
    RELEASED = Declarations(OLD.headers)
    RELEASED_TYPES = RELEASED.library_of_types(OLD.headers)


def abidiff(*arguments):
    """Returns the report of what was changed or removed, which is empty if nothing was."""
    done = subprocess.run(["abidiff", "--no-default-suppression", "--no-added-syms", *arguments],
                          capture_output=True, text=True, check=False)
    if done.returncode < 0 or done.returncode & ABIDIFF_HAS_FAILED:
        raise RuntimeError(f"abidiff ended with code {done.returncode}: {done.stderr}")
    return done.stdout if done.returncode else ""


def changed_types(headers):
    return abidiff("--fail-no-debug-info", RELEASED_TYPES, RELEASED.library_of_types(headers))


def changed_results(headers):
    now = Declarations(headers).functions
    return "".join(f"{symbol} returned {result}, and now returns {now[symbol]}\n"
                   for symbol, result in RELEASED.functions.items()
                   if now.get(symbol, result) != result)


def lost_symbols(name, library):
    reported = set(re.findall(r"_Z\w+", abidiff(OLD.libraries / name, library)))
    return "".join(f"{name} has lost {symbol}\n" for symbol in RELEASED.functions
                   if symbol in reported)


class TodaysLibraries(unittest.TestCase):
    def assert_empty(self, report):
        if report:
            self.fail(f"programs of the release would break; see CONTRIBUTING.md:\n{report}")

    def test_have_every_public_function(self):
        for name in LIBRARIES:
            self.assert_empty(lost_symbols(name, NEW.libraries / name))
        self.assert_empty(changed_results(NEW.headers))

    def test_keep_the_layout_of_every_public_type(self):
        self.assert_empty(changed_types(NEW.headers))


class TheComparison(unittest.TestCase):
    """Each case edits a copy of the release."""

    def headers_with(self, name, before, after):
        headers = shutil.copytree(OLD.headers, new_directory() / "include")
        header = headers / "steward" / name
        self.assertIn(before, header.read_text())
        header.write_text(header.read_text().replace(before, after, 1))
        return headers

    def test_notices_a_new_member_even_in_padding(self):
        last = "bool group_keys = false;"
        for member in "std::string added;", "bool added;":
            report = changed_types(self.headers_with("client.h", last, last + member))
            self.assertRegex(report, r"(?s)ClientOptions.*1 data member insertion")

    def test_notices_a_new_virtual_function(self):
        first = "virtual Bytes apply("
        headers = self.headers_with("state_machine.h", first, "virtual void added() {}" + first)
        self.assertIn("StateMachine", changed_types(headers))

    def test_notices_a_renumbered_enumerator(self):
        headers = self.headers_with("client.h", "kPut, kDeleted", "kDeleted, kPut")
        self.assertIn("kDeleted", changed_types(headers))

    def test_notices_another_return_type(self):
        headers = self.headers_with("client.h", "void cancel();", "Status cancel();")
        self.assertIn("now returns Status", changed_results(headers))

    def test_notices_a_lost_function(self):
        library = new_directory() / LIBRARIES[0]
        content = (OLD.libraries / library.name).read_bytes()
        library.write_bytes(content.replace(b"5Watch6cancelEv", b"5Watch6finishEv"))
        self.assertIn("cancel", lost_symbols(library.name, library))

    def test_accepts_new_functions_and_types(self):
        headers = self.headers_with("client.h", "void cancel();",
                                    "void cancel(); struct Added {}; void cancel(Added);")
        self.assertEqual(changed_types(headers) + changed_results(headers), "")


if __name__ == "__main__":
    unittest.main()
