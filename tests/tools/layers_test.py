"""Tests the check of the layers within a module."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))
from checks.layers import HEADING, read_ranks, violations

RANKS = read_ranks([HEADING, "|---|---|", "| shop | . < goods prices < till |", "", "| a | b | c |"])


def is_refused(name, included):
    return bool(list(violations(Path(name), [f'#include "{included}"'], RANKS)))


class Layers(unittest.TestCase):
    def test_the_same_layer_lower_ones_and_other_modules_are_allowed(self):
        for included in ("shop/a.h", "shop/prices/a.h", "shop/goods/old/a.h", "bank/till/a.h"):
            self.assertFalse(is_refused("shop/goods/b.cc", included), included)

    def test_a_higher_layer_is_refused_except_in_tests(self):
        self.assertTrue(is_refused("shop/b.h", "shop/goods/a.h"))
        self.assertTrue(is_refused("shop/goods/old/b.cc", "shop/till/a.h"))
        self.assertFalse(is_refused("shop/goods/b_test.cc", "shop/till/a.h"))

    def test_a_folder_without_a_layer_is_refused(self):
        self.assertTrue(is_refused("shop/attic/b.cc", "shop/a.h"))
        self.assertTrue(is_refused("shop/till/b.cc", "shop/testing/a.h"))


if __name__ == "__main__":
    unittest.main()
