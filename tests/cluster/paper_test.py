"""`steward measure`, and the parts of `tools/bench paper` that need no gnuplot."""

import csv
import os
import subprocess
import sys
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tools"))

from paper import output, suite  # noqa: E402
from paper.figures import RATE, Curve, Experiment, Panel  # noqa: E402
from paper.points import BenchError, Point, Runner  # noqa: E402

SMALL = Point("paxos", "single", sites=3, servers=1)


class Paper(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.runner = Runner(Path(os.environ["STEWARD"]), self.directory)

    def test_the_table_has_a_row_for_each_point(self):
        points = {clients: replace(SMALL, clients=clients) for clients in (1, 6)}
        experiment = Experiment("small", 1, [Panel("", "clients", RATE, [Curve("", 0, points)])])
        table = self.directory / "small.csv"
        output.write_csv(experiment, self.runner.run_all("small", experiment.points()), table)
        rows = list(csv.DictReader(table.read_text().splitlines()))
        self.assertEqual([row["clients"] for row in rows], ["1", "6"])
        for row in rows:  # Each update crosses the wide area twice, which takes 100 ms.
            self.assertAlmostEqual(float(row["requests_per_s"]) / int(row["clients"]), 10, delta=0.5)
            self.assertEqual(row["bottleneck"], "round trips")

    def test_a_second_run_resumes(self):
        self.runner.result_file(SMALL).write_text('{"kept": true}')
        results = self.runner.run_all("small", [SMALL, replace(SMALL, clients=2)])
        self.assertEqual([figures.get("kept") for figures in results.values()], [True, None])

    def test_bad_options_are_explained(self):
        for change, reason in (({"testbed": "cairn"}, "has five places"),
                               ({"places": 4}, "only 3 sites"),
                               ({"attack": "flood"}, "needs a pbft site"),
                               ({"attack": "five-servers"}, "five servers or more"),
                               ({"sites": 1, "copies": 2}, "needs several sites"),
                               ({"options": ("--cost=sing=1ms",)}, "no cost is called 'sing'")):
            with self.subTest(reason), self.assertRaisesRegex(BenchError, reason):
                self.runner.run(replace(SMALL, **change))

    def test_every_experiment_has_valid_cluster_files(self):
        files = {point.cluster_file() for make in suite.EXPERIMENTS.values()
                 for quick in (False, True) for point in make(quick).points()}
        for text in files:
            path = self.directory / "cluster.toml"
            path.write_text(text)
            # The costs are read after the file, so this fails before anything is simulated.
            done = subprocess.run([os.environ["STEWARD"], "measure", f"--cluster={path}", "--cost=x"],
                                  capture_output=True, text=True, check=False)
            self.assertIn("is not a cost", done.stderr, text)


if __name__ == "__main__":
    unittest.main()
