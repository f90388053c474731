"""Tests the check of where features may be named."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
from checks.gates import uses_of_features

GATE = "  if (rules.has(Feature::kPacks)) return;"


def refused_lines(name, *lines):
    return list(uses_of_features(Path(name), lines))


class Gates(unittest.TestCase):
    def test_code_that_only_meets_the_newest_version_is_refused(self):
        for folder in ("src/cli/keys", "src/client", "src/gateway", "src/net", "src/process",
                       "src/library", "src/server_tools", "include/steward", "examples"):
            self.assertEqual(refused_lines(f"{folder}/a.cc", "", GATE), [2], folder)

    def test_code_that_replays_and_tests_are_allowed(self):
        for name in ("src/service/store/a.cc", "src/server/state/a.h", "src/protocol/site/a.cc",
                     "src/crypto/a.cc", "src/common/a.h", "src/sim/a.cc", "tests/redis/a.cc",
                     "src/cli/a_test.cc", "src/gateway/testing/a.h"):
            self.assertEqual(refused_lines(name, GATE), [], name)

    def test_other_ways_to_name_a_feature_are_refused(self):
        self.assertEqual(refused_lines("src/cli/a.cc", "f(steward::Feature::kPacks);",
                                       "using enum steward::Feature;",
                                       'f("http://a", Feature::kPacks);'), [1, 2, 3])

    def test_comments_texts_and_other_types_are_allowed(self):
        self.assertEqual(refused_lines("src/cli/a.cc", "f();  // Feature::kPacks",
                                       'f("Feature::kPacks");', "f(CpuFeature::kSha);"), [])


if __name__ == "__main__":
    unittest.main()
