"""tools/mutants on a mock program, which answers like the simulator and like a test program."""

import json
import unittest

from mock_project import MockProject

FILES = {
    "CMakeLists.txt": """cmake_minimum_required(VERSION 4.4)
project(mock CXX)
include_directories(include)
add_library(rules src/sum.cc src/limit.cc)
set_target_properties(rules PROPERTIES UNITY_BUILD ON)
add_executable(steward src/main.cc)
set_target_properties(steward PROPERTIES RUNTIME_OUTPUT_DIRECTORY src/cli)
target_link_libraries(steward rules)
""",
    "src/sum.cc": "int sum(int a, int b) { return a + b; }\n",
    "include/base.h": "inline int base() { return 0; }\n",
    "src/limit.cc": """#include "base.h"
constexpr int kLimit = 7;
auto getter() { return [] { return kLimit; }; }
int limit() { return base() + getter()(); }
""",
    "src/main.cc": r"""#include <cstdio>
#include <cstring>
int sum(int a, int b);
int limit();
int main(int count, char** words) {
  int seed = 0, last = 0, code = 0;
  if (std::sscanf(words[count - 1], "%d..%d", &seed, &last) != 2) {
    std::puts("[ RUN      ] Rules.Hold");
    return sum(1, 2) != 3 || limit() != 7;
  }
  for (; seed <= last; ++seed) {
    const bool is_late = seed == 2002 && std::strcmp(words[2], "--strict") == 0;
    if (sum(seed, 1) == seed + 1 && seed != 1000 && !is_late) continue;
    std::printf("seed %d failed: wrong sum\n", seed);
    code = 1;
  }
  return code;
}
""",
}
TESTS = {"program": "src/cli/steward", "tests": ["Rules.*"]}
SEEDS = {"sim": ["--flat pbft/4"], "profile": "small", "budget": 48}


def bug(name, replace, find="a + b", file="src/sum.cc", by=TESTS):
    return {"name": name, "bug": "It is wrong.", "file": file, "find": find, "replace": replace} | by


MINUS = bug("minus", "a - b")
RARE = bug("rare", "a + b + (a % 12 == 0)", by=SEEDS)


class Mutants(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.project = MockProject(cls.addClassCleanup, FILES)

    def plant(self, bugs, *options, code=0):
        self.project.write("tests/mutants/mutants.toml", "".join(
            "[[mutant]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in one.items())
            for one in bugs))
        return self.project.run("tools/mutants", *options, code=code)

    def test_bugs_share_one_compilation_and_only_one_is_active(self):
        bugs = [MINUS, RARE, bug("harmless", "b + a"), bug("times", "() *", "() +", "src/limit.cc")]
        output = self.plant(bugs, "--keep", code=1)
        for text in ("4 bugs took 1 compilations and 1 links", "harmless: not found", "3 of 4 found",
                     "after 12 of 48 small seeds"):
            self.assertIn(text, output)
        self.project.run("build/mutants/minus/steward", code=1)
        self.project.run("build/mutants/harmless/steward")

    def test_bugs_that_cannot_be_switched_are_compiled_apart(self):
        bugs = [MINUS, bug("constant", "8", "7", "src/limit.cc"),
                bug("header", "1", "0", "include/base.h"),
                bug("two-return-types", "return 8", "return kLimit", "src/limit.cc")]
        self.assertIn("4 of 4 found", self.plant(bugs))
        self.assertIn("3 compilations for 4 bugs", self.plant(bugs, "--plan"))

    def test_a_bug_that_does_not_compile_leaves_the_others_together(self):
        output = self.plant([MINUS, RARE, bug("broken", "a + c")], code=2)
        for text in ("broken: not tried", "3 compilations and 1 links", "2 of 3 found"):
            self.assertIn(text, output)

    def test_the_budget_ends_a_search(self):
        self.assertIn("by none of 11 dense seeds",
                      self.plant([RARE], "--budget=11", "--profile=dense", code=1))
        output = self.plant([RARE | {"draws": ["a storm"]}], "--rate")
        self.assertIn("by 4 of 48 small seeds (8.3%)", output)
        self.assertIn('--profile small --draw "a storm" --seed 12', output)

    def test_a_seed_must_pass_without_the_bug(self):
        self.assertIn("rare: fails without the bug", self.plant([RARE], "--first=999", code=1))

    def test_a_seed_that_misses_a_bound_outside_the_range_without_the_bug_is_passed_over(self):
        output = self.plant([RARE], "--first=2001")
        self.assertIn("--seed 2002 misses a bound outside the supported range", output)
        self.assertRegex(output, "after 4 of 48 small seeds: --strict .* --seed 2004")

    def test_both_seeds_and_tests_must_find_a_bug(self):
        self.assertIn("0 of 1 found", self.plant([RARE | TESTS], code=1))
        self.plant([RARE | TESTS], "--only=seeds")

    def test_a_sample_leaves_out_searches_that_need_luck(self):
        output = self.plant([MINUS | SEEDS, RARE], "--sample=1")
        self.assertIn("minus: found", output)
        self.assertNotIn("seeds", output)

    def test_only_finds_are_remembered_and_only_for_the_same_program(self):
        def plant():
            return self.plant([MINUS, bug("harmless", "b + a")], "--journal=build/journal", code=1)
        plant()
        self.project.write("notes.txt", "unrelated")
        self.assertIn("[1/1] harmless", plant())
        self.project.append("src/main.cc", "int another_program = 1;\n")
        self.assertIn("minus: found", plant())

    def test_the_check_refuses_bad_entries(self):
        changes = {"has --seeds;": {"sim": ["--seeds 1..2"]}, "has --seed;": {"sim": ["--seed=1"]},
                   "`profile` must": {"profile": "tiny"}, "`budget` must": {"budget": 0},
                   "unknown key": {"budgets": 1}, "need each other": {"tests": ["*"]},
                   "stands 0 times": {"find": "absent"}, "more than once": {}}
        output = self.plant([RARE | change for change in changes.values()], "--check", code=2)
        for complaint in changes:
            self.assertIn(complaint, output)


if __name__ == "__main__":
    unittest.main()
