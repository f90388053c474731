"""Checks that check_model.py passes only the searches that have shown what they claim."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

MODEL = r"""
byte count;
active proctype counter() {
  do
  :: count < LIMIT -> count++; printf("The count is %d.\n", count); assert(count != 30)
#if defined(BUG_JUMP) || defined(WITNESS_JUMP)
  :: count == 1 -> count = 29
#endif
  od
}
"""
SEARCHES = """
bounds = [{ name = "holds", tier = "ci", define = { LIMIT = 20 } },
          { name = "broken", tier = "soak", define = { LIMIT = 30 } },
          { name = "shallow", tier = "soak", define = { LIMIT = 20 }, depth = 10 },
          { name = "cramped", tier = "soak", define = { LIMIT = 20 }, megabytes = 1 }]
bug = [{ name = "jump", tier = "ci", define = { LIMIT = 30 }, violates = "count!=30" },
       { name = "jump", tier = "soak", define = { LIMIT = 30 }, violates = "another" }]
witness = [{ name = "jump", tier = "soak", define = { LIMIT = 20 }, violates = "count!=30" }]
"""


class CheckModel(unittest.TestCase):
    def check(self, status, *arguments, model=MODEL):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "counter.pml").write_text(model)
            Path(folder, "counter.toml").write_text(SEARCHES)
            done = subprocess.run([sys.executable, Path(__file__).with_name("check_model.py"),
                                   Path(folder, "counter.pml"), *arguments],
                                  text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout

    def test_passes_a_complete_search_and_a_found_bug(self):
        self.assertRegex(self.check(0, "--tier", "ci"), "holds in all .*\n.*bug jump: found")

    def test_prints_the_counterexample(self):
        self.assertTrue(self.check(1, "broken").endswith(" 30. The count is 30.\n"))

    def test_fails_an_incomplete_search(self):
        self.assertIn("raise 'depth'", self.check(1, "shallow"))
        self.assertIn("raise 'megabytes'", self.check(1, "cramped"))

    def test_demands_the_named_assertion(self):
        output = self.check(1, "jump", "--tier", "soak")
        self.assertRegex(output, "bug jump: FAILED: .*'another' was expected")
        self.assertIn("witness jump: FAILED: none of the", output)

    def test_refuses_names_that_do_not_match(self):
        self.assertIn("no search tries BUG_NEW", self.check(1, model=MODEL + "#if BUG_NEW\n#endif\n"))
        self.assertIn("defines LIMIT", self.check(1, model=MODEL.replace("LIMIT", "3")))
        self.assertIn("there is no search", self.check(1, "absent"))


if __name__ == "__main__":
    unittest.main()
