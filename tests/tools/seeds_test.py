"""Tests tools/seeds with a mock of `steward sim`."""

import json
import subprocess
import sys
import tempfile
import tomllib
import unittest
from collections import Counter
from itertools import islice
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[2] / "tools"
sys.path.insert(0, str(TOOLS))

from checks.sweeps import SHARES, TimeShares, fresh_runs, sweeps_of  # noqa: E402

# A seed draws "even" or "odd", so only a forced draw gives a run both. Each draw is also a feature
# and a probe. The file `orders` says what particular seeds do.
MOCK = f"#!{sys.executable} -S" + """
import json, os, resource, signal, sys
here, words = os.path.dirname(__file__), sys.argv
if "--probes" in words:
    for name in ("even", "odd"):
        print(f"probe reached in 0 runs: {name}\\nfeature drawn in 0 runs: {name}")
    print("pair drawn in 0 runs: even + odd")
    sys.exit()
seed = words[words.index("--seed") + 1]
print(seed, file=open(here + "/runs", "a"), flush=True)
order = json.load(open(here + "/orders")).get(seed)
if order == "interrupt":
    os.kill(os.getppid(), signal.SIGTERM)
    signal.pause()
if order == "killed":
    os.kill(os.getpid(), signal.SIGKILL)
if order == "rebuilt":
    os.utime(__file__)
if order == "grow":
    bytearray(resource.getrlimit(resource.RLIMIT_AS)[0])
forced = [words[at + 1] for at, word in enumerate(words) if word == "--draw"]
draws = sorted({("even", "odd")[int(seed) % 2], *forced})
print(json.dumps({
    "violations": ['agreement: a "fork"'] if order == "fail" else [], "trace": seed,
    "events": int(seed), "received_bytes": 0, "draws": draws, "features": draws,
    "outside_range": ["optimised = false"] if int(seed) > 1 else [],
    "misses": [{"bound": "failover", "text": "failover: late"}] if order == "late" else [],
    "probes": [] if order == "drift" else draws,
    "phases": [{"name": "pace", "missed_premise": order == "miss"}]}))
"""


class Seeds(unittest.TestCase):
    def setUp(self):
        self.place = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.place / "steward").write_text(MOCK)
        (self.place / "steward").chmod(0o755)
        for name in ("failed.toml", "covering.toml"):
            (self.place / name).touch()

    def seeds(self, line, code=0, orders=None):
        (self.place / "orders").write_text(json.dumps(orders or {}))
        (self.place / "runs").write_text("")
        done = subprocess.run([sys.executable, "-B", TOOLS / "seeds", "--program", "steward",
                               "--lists", ".", "--jobs", "1", "--first", "1", *line.split()],
                              cwd=self.place, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        self.ran = [int(seed) for seed in (self.place / "runs").read_text().split()]
        return done.stdout

    def listed(self, name):
        return tomllib.loads((self.place / name).read_text()).get("run", [])

    def test_a_failed_seed_is_kept_once_and_stays_after_it_passes(self):
        self.assertIn("replay: steward sim", self.seeds("--profile dense --count 3", 1, {2: "fail"}))
        self.seeds("--count 0", 1, {2: "fail"})
        self.seeds("--count 0")
        self.assertEqual(self.ran, [2])
        self.assertEqual([(run["seed"], run["failure"]) for run in self.listed("failed.toml")],
                         [(2, 'agreement: a "fork"')])

    def test_a_run_of_a_known_gap_must_fail_with_its_own_verdict(self):
        entry = '[[run]]\nsim = ""\nseed = 2\nfailure = "{}"\ngap = "{}"\n'
        listed = self.place / "failed.toml"
        listed.write_text(entry.format("agreement:", "Some losses of state"))
        self.assertIn("still shows the known gap", self.seeds("--count 0", 0, {2: "fail"}))
        self.assertIn("no longer shows the gap", self.seeds("--count 0", 1))
        self.assertIn("seed 2 failed: abort", self.seeds("--count 0", 1, {2: "grow"}))
        for wrong in (("agreement:", "No such gap"), ("", "Some losses"),
                      ("abort:", "Some losses")):
            listed.write_text(entry.format(*wrong))
            self.seeds("--count 0", 1, {2: "fail"})
            self.assertEqual(self.ran, [])

    def test_a_fresh_miss_outside_the_range_is_counted_and_fails_nothing(self):
        line = "--profile dense --count 3 --journal journal"
        for ran in [1, 2, 3], []:
            said = self.seeds(line, 0, {2: "late"})
            self.assertEqual(self.ran, ran)
            self.assertIn("seed 2 missed a bound outside the supported range (optimised = false)", said)
            self.assertIn("1 of 3 fresh dense runs lay inside", said)
            self.assertIn("1 runs outside the range missed the bound: failover", said)
            self.assertIn("seeds: NOTE: 1 of 2 fresh runs outside", said)
        self.assertEqual(self.listed("failed.toml"), [])

    def test_a_listed_run_must_meet_every_bound(self):
        (self.place / "failed.toml").write_text('[[run]]\nsim = ""\nseed = 2\n')
        self.assertIn("--seed 2 --strict", self.seeds("--count 0", 1, {2: "late"}))

    def test_a_run_that_exceeds_its_memory_fails(self):
        said = self.seeds("--profile dense --count 1", 1, {1: "grow"})
        self.assertRegex(said, "seed 1 failed: abort: .*MemoryError")

    def test_a_disturbed_run_neither_passes_nor_fails(self):
        for order in ("rebuilt", "killed"):
            self.seeds("--profile dense --count 1 --journal journal", 2, {1: order})
            self.assertEqual((self.ran, self.listed("failed.toml")), ([1], []))

    def test_missed_premises_are_counted(self):
        said = self.seeds("--profile dense --count 3", 0, {2: "miss"})
        self.assertIn("'pace' missed its premise in 1 of 3 runs", said)

    def test_it_resumes_at_the_interrupted_seed_until_the_program_changes(self):
        line = "--profile dense --count 4 --journal journal"
        self.seeds(line, 1, {3: "interrupt"})
        self.assertEqual(self.listed("failed.toml"), [])
        self.assertIn("4 runs passed", self.seeds(line))
        self.assertEqual(self.ran, [3, 4])
        (self.place / "steward").write_text(MOCK + "\n")
        self.seeds(line)
        self.assertEqual(self.ran, [1, 2, 3, 4])

    def test_a_covering_run_must_reach_its_probe_until_it_is_replaced(self):
        self.seeds("--count 0 --all-probes", 1)
        self.seeds("--count 8 --cover --all-probes")
        self.assertIn((1, ["odd"]), [(run["seed"], run["probes"]) for run in self.listed("covering.toml")])
        self.assertIn("no longer reaches the probe 'odd'", self.seeds("--count 0", 1, {1: "drift"}))
        self.seeds("--count 0 --cover", 0, {1: "drift"})
        self.seeds("--count 0 --all-probes", 0, {1: "drift"})
        self.assertNotIn(1, self.ran)

    def test_a_covering_run_that_misses_a_bound_is_replaced(self):
        self.seeds("--count 8 --cover --all-probes")
        said = self.seeds("--count 0", 1, {1: "late"})
        self.assertRegex(said, "--seed 1 --strict .*tools/seeds --cover")
        self.seeds("--count 0 --cover", 0, {1: "late"})
        self.seeds("--count 0 --all-probes", 0, {1: "late"})
        self.assertNotIn(1, self.ran)
        self.assertEqual(self.listed("failed.toml"), [])

    def test_the_search_forces_the_draws_of_a_missing_pair(self):
        self.assertIn("0 of 1 pairs", self.seeds("--profile small --count 2"))
        self.assertIn("1 of 1 pairs", self.seeds("--profile small --count 2 --all-pairs"))
        self.seeds("--profile small --count 1 --all-pairs", 1)


class Shares(unittest.TestCase):
    def test_profiles_share_time_and_not_counts(self):
        shares, seconds = TimeShares(list(SHARES)), Counter()
        for _ in range(2000):
            profile = shares.neediest()
            cost = {"dense": 0.1, "small": 1, "bulk": 8}[profile]
            shares.start(profile)
            shares.finish(profile, cost)
            seconds[profile] += cost
        for profile, percent in SHARES.items():
            self.assertAlmostEqual(100 * seconds[profile] / seconds.total(), percent, delta=1)

    def test_a_hundred_runs_give_each_sweep_its_percentage(self):
        for profile in SHARES:
            runs = islice(fresh_runs(profile, 12345), 100)
            self.assertEqual(Counter(run.sweep for run in runs), sweeps_of(profile))


if __name__ == "__main__":
    unittest.main()
