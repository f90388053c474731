"""tools/soak repeats exactly those items that have not passed with today's inputs."""

import sys
import time
import unittest

from mock_project import MockProject

PATIENCE_S = 120
FILES = {
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 4.4)
project(mock C)
enable_testing()
add_library(shared SHARED src/shared.c)
add_executable(unit_test src/unit_test.c)
target_link_libraries(unit_test shared)
target_compile_definitions(unit_test PRIVATE DATA="${{PROJECT_SOURCE_DIR}}/data")
add_test(NAME slow COMMAND false)
set_tests_properties(slow PROPERTIES LABELS soak)
add_test(NAME net.unit COMMAND unit_test)
foreach(name first last)
  add_test(NAME ${{name}} COMMAND {sys.executable} ${{PROJECT_SOURCE_DIR}}/tests/${{name}}_test.py)
endforeach()
set_tests_properties(last PROPERTIES DEPENDS "first;net.unit")
""",
    "src/shared.c": "int code(void) { return 0; }\n",
    "src/unit_test.c": """#include <stdio.h>
int code(void);
int main(void) { fputs("unit ", fopen("../ran", "a")); return code(); }
""",
    "tools/helper.py": """import pathlib, signal
BUILD = pathlib.Path(__file__).parents[1] / "build"
def run(name):
    with open(BUILD / "ran", "a") as file:
        file.write(name + " ")
    assert not (BUILD / f"fail-{name}").exists()
    if (BUILD / f"hang-{name}").exists():
        signal.pause()
""",
    "tests/first_test.py": "import helper\nPAGE = 'docs/read.txt'\nhelper.run('first')\n",
    "tests/last_test.py": "import helper\nhelper.run('last')\n",
    "tests/cases_test.py": """import helper, unittest
class Cases(unittest.TestCase):
    def test_a(self): helper.run("a")
    def test_b(self): helper.run("b")
if __name__ == "__main__": unittest.main()
""",
    **dict.fromkeys(("data/input", "tests/files/input", "docs/read.txt", "docs/other.txt",
                     "build/ran"), ""),
}
# The mock of clang-tidy objects to any file that contains the word "bad".
LINT = """
from pathlib import Path
import helper
from checks import lint
def tidy(path):
    helper.run(path.name)
    return [(str(path), "1", "bad")] if "bad" in path.read_text() else []
lint.tidy, lint.CLANG_TIDY, lint.prepare_alone = tidy, "true", lambda: None
lint.new_files = lambda: list(Path("src").glob("*.cc"))
lint.check_tidy(None, {revision!r}, lint.Journal(Path("build/journal")), lint.Problems())
"""


class Soak(unittest.TestCase):
    def setUp(self):
        self.project = MockProject(self.addCleanup, FILES)
        self.project.environment["PYTHONPATH"] = str(self.project.root / "tools")
        self.build = self.project.root / "build"

    def items_of(self, *command, code=0):
        """The names of the items that the command has run."""
        self.project.write("build/ran", "")
        self.project.run(*command, code=code)
        return " ".join(sorted((self.build / "ran").read_text().split()))

    def interrupt_the_last_test(self):
        journal = self.build / "soak" / "tests.journal"
        with self.project.start("tools/soak", "tests") as soak:
            try:
                deadline = time.monotonic() + PATIENCE_S
                while not ("last" in (self.build / "ran").read_text() and journal.exists()
                           and journal.read_text().count("\n") == 2):
                    self.assertIsNone(soak.poll())
                    self.assertLess(time.monotonic(), deadline)
                    time.sleep(0.05)
            finally:
                soak.terminate()
            self.assertIn("interrupted", soak.communicate()[0])
        self.assertEqual(soak.returncode, 1)

    def test_resumes_at_the_test_that_was_interrupted_or_has_failed(self):
        self.project.write("build/hang-last", "")
        self.interrupt_the_last_test()
        (self.build / "hang-last").rename(self.build / "fail-last")
        self.assertEqual(self.items_of("tools/soak", "tests", code=1), "last")
        (self.build / "fail-last").unlink()
        self.assertEqual(self.items_of("tools/soak", "tests"), "last")
        self.assertRegex(self.project.run("tools/soak", "--list"),
                         r"tests +passed.*\n.*last has both failed and passed")
        self.assertEqual(self.items_of("tools/soak", "tests", "--again"), "first last unit")

    def test_an_edit_repeats_the_tests_that_depend_on_it(self):
        self.project.run("tools/soak", "tests")
        for file, text, repeated in (("docs/other.txt", "x", ""),
                                     ("docs/read.txt", "x", "first"),
                                     ("data/input", "x", "unit"),
                                     ("tests/last_test.py", "\n", "last"),
                                     ("tests/files/input", "x", "first last"),
                                     ("tools/helper.py", "\n", "first last"),
                                     ("src/unit_test.c", "int a = 1;", "unit"),
                                     ("src/shared.c", "int b = 1;", "first last unit")):
            self.project.append(file, text)
            self.assertEqual(self.items_of("tools/soak", "tests"), repeated, file)

    def test_a_pass_does_not_count_if_an_input_changed_meanwhile(self):
        self.project.append("tests/first_test.py", "(helper.BUILD.parent / PAGE).write_text('x')\n")
        self.project.run("tools/soak", "tests", code=1)
        self.project.write("docs/read.txt", "")
        self.assertEqual(self.items_of("tools/soak", "tests", code=1), "first")

    def test_resumes_under_a_sanitizer(self):
        self.project.run("tools/build", "tsan")
        self.project.write("tools/build", "#!/bin/sh\n")  # The mock lacks the real targets.
        self.assertEqual(self.items_of("tools/soak", "threads"), "unit")
        self.project.append("docs/other.txt", "x")
        self.assertEqual(self.items_of("tools/soak", "threads"), "")
        self.project.write("tests/thread_sanitizer.supp", "race:x")
        self.assertEqual(self.items_of("tools/soak", "threads"), "unit")

    def test_remembers_the_cases_of_a_script_for_each_release(self):
        command = ("tools/resume", "build/journal", "unittest", "tests/cases_test.py")
        self.project.write("build/fail-a", "")
        self.assertEqual(self.items_of("env", "RELEASE=1", *command, code=1), "a b")
        (self.build / "fail-a").unlink()
        self.assertEqual(self.items_of("env", "RELEASE=2", *command), "a b")
        self.assertEqual(self.items_of("env", "RELEASE=1", *command), "a")

    def test_lints_a_clean_file_again_only_after_a_change_that_reaches_it(self):
        def linted(revision=None):
            return self.items_of(sys.executable, "-c", LINT.format(revision=revision))
        for name, text in {"build/alone/compile_commands.json": "[]", "src/a.cc": '#include "x/a.h"',
                           "src/x/a.h": '#include "deep.h"', "src/x/deep.h": "",
                           "src/b.cc": ""}.items():
            self.project.write(name, text)
        self.project.run("git", "add", ".")
        before = self.project.run("git", "write-tree").strip()
        self.project.write("src/c.cc", "bad")
        self.assertEqual(linted(before), "c.cc")
        self.assertEqual(linted(), "a.cc b.cc c.cc")
        self.project.append("src/x/deep.h", "\n")
        self.assertEqual(linted(), "a.cc c.cc")
        self.project.write(".clang-tidy", "Checks: '*'")
        self.assertEqual(linted(), "a.cc b.cc c.cc")


if __name__ == "__main__":
    unittest.main()
