"""The journal in which long checks remember their results."""

import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))

from checks.journal import Journal, digest_of  # noqa: E402


class JournalTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path = self.folder / "new" / "journal"

    def test_keeps_the_latest_result_for_each_program(self):
        journal = Journal(self.path)
        for number, program in enumerate("aba"):
            journal.put("seed", program, {"n": number})
        for reader in (journal, Journal(self.path)):
            self.assertEqual([reader.get("seed", one) for one in "abc"], [{"n": 2}, {"n": 1}, None])

    def test_a_torn_line_loses_only_its_own_item(self):
        Journal(self.path).put("before", "a", {})
        intact = self.path.stat().st_size
        Journal(self.path).put("torn", "a", {})
        content = self.path.read_bytes()
        for size in range(intact, len(content) - 1):
            self.path.write_bytes(content[:size])
            Journal(self.path).put("after", "a", {})
            results = [Journal(self.path).get(item, "a") for item in ("before", "torn", "after")]
            self.assertEqual(results, [{}, None, {}])

    def test_threads_lose_nothing(self):
        journal = Journal(self.path)
        result = {"text": "x" * 20000}
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda item: journal.put(str(item), "a", result), range(100)))
        reader = Journal(self.path)
        self.assertTrue(all(reader.get(str(item), "a") == result for item in range(100)))

    def test_remembers_nothing_without_a_path(self):
        journal = Journal(None)
        journal.put("seed", "a", {})
        self.assertIsNone(journal.get("seed", "a"))

    def test_a_digest_covers_contents_and_their_boundaries(self):
        one, copy, both = (self.folder / name for name in "abc")
        for path, text in ((one, "x"), (copy, "x"), (both, "xx")):
            path.write_text(text)
        self.assertEqual(digest_of(one), digest_of(copy))
        self.assertNotEqual(digest_of(one, copy), digest_of(both))


if __name__ == "__main__":
    unittest.main()
