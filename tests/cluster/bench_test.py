"""`tools/bench cost`, `wide`, `messages` and `collections`, with etcd and perf only where they are
installed. The limits are those that hold on a machine of any speed."""

import csv
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BENCH = Path(__file__).resolve().parents[2] / "tools" / "bench"


class Bench(unittest.TestCase):
    def bench(self, command: str, *more: str) -> tuple[str, list[dict[str, str]]]:
        """What the command prints, and the rows of its CSV file."""
        program = Path(os.environ["STEWARD"]).resolve()
        table = Path(self.enterContext(tempfile.TemporaryDirectory())) / "table.csv"
        done = subprocess.run(
            [sys.executable, "-B", BENCH, command, "--program", program, "--built", program.parents[2],
             "--seconds", "0.3", "--csv", table, *more], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout, list(csv.DictReader(table.read_text().splitlines()))

    def test_cost_sees_every_kind_of_work(self) -> None:
        said, table = self.bench("cost")
        rows = {row["For one write"]: row for row in table}
        self.assertEqual(len(rows), 8)
        if "System calls and etcd's syncs are missing, because" in said:
            self.assertEqual(rows.pop("System calls")["Steward, 1"], "-")
        for name, row in rows.items():
            # Whatever the timing, three of the four servers take part in a write.
            self.assertGreaterEqual(float(row["Steward, 1"]), 3, name)
            self.assertGreater(float(row["Steward, 256"]), 0, name)
        signatures = rows["Signatures"]
        self.assertLess(float(signatures["Steward, 256"]), float(signatures["Steward, 1"]))

    def test_messages_reach_every_subscriber(self) -> None:
        """The command fails unless each subscriber receives exactly its messages."""
        rates = [row for row in self.bench("messages")[1] if row["Figure"].endswith("deliveries/s")]
        self.assertEqual(len(rates), 3)
        for row in rates:
            self.assertGreater(int(row["Steward"].replace(",", "")), 0, row)

    def test_collections_are_filled_and_their_space_returns(self) -> None:
        """The command fails unless used_memory returns to that of an empty store."""
        _, rows = self.bench("collections", "--members=5000", "--baseline", os.environ["STEWARD"])
        values = {(row["Command"], row["Figure"]): float(re.split("[ /]", row["Value"])[0].replace(",", ""))
                  for row in rows}
        self.assertGreater(values["GET", "baseline"], 0)
        for command in ("HSET", "LPUSH", "SADD", "ZADD"):
            self.assertGreaterEqual(values[command, "used_memory"], 12)
            for figure in ("small", "5,000 members", "memory at 5,000 members", "DEL"):
                self.assertGreater(values[command, figure], 0)

    def test_wide_makes_every_request_cross_the_links(self) -> None:
        said, rows = self.bench("wide")
        self.assertGreaterEqual(float(re.findall(r"They had ([\d.]+) ms", said)[0]), 100)
        self.assertEqual([(row["Connections"], row["Client's site"]) for row in rows
                          if row["Store"] == "Steward" and row["Load"] == "one write each"],
                         [("1", "leader"), ("1", "other"), ("64", "leader"), ("256", "leader"), ("256", "all")])
        measured = {(row["Store"], row["Load"]) for row in rows}
        self.assertLessEqual({("Steward", "100/s, pool"), ("Steward", "100/s, shared")}, measured)
        for store in ("Steward", "Steward protocol"):
            self.assertLessEqual({(store, "full links, JSON"), (store, "full links, random"),
                                  (store, "linearizable reads"), (store, "90% linearizable reads")}, measured)
        for row in rows:
            self.assertGreaterEqual(float(row["Median"].removesuffix(" ms")), 100, row)


if __name__ == "__main__":
    unittest.main()
