"""Stored data opens, whole: today's program starts on data directories that a release wrote, and
gives the answers that the release gave. It still does after the rules are raised under load, and
after a restart.

  STEWARD=PROGRAM FIXTURE=0e40f3d-steward python3 stored_data_test.py
"""

import json
import os
import tempfile
import unittest
from pathlib import Path

import answers
from release_cluster import FIXTURES, ReleaseCluster, Writer, connect

# From these rules on, what a user writes after reading a tainted value is labelled "exposed".
EXPOSURE_RULES = 6


def restricted(now, then):
    """`now` without the JSON fields that `then` lacks, because later versions may add fields."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {name: restricted(now[name], then[name]) for name in then if name in now}
    if isinstance(now, list) and isinstance(then, list):
        return [*map(restricted, now, then), *now[len(then):]]
    return now


class StoredData(unittest.TestCase):
    def setUp(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-")))
        self.cluster, self.record = ReleaseCluster.unpack(
            os.environ["STEWARD"], FIXTURES / f"{os.environ['FIXTURE']}.tar.xz", directory)
        self.addCleanup(self.cluster.stop)
        self.sites = range(len(self.cluster.sites))

    def assert_same(self, now, then):
        self.assertEqual(restricted(now, then), then)

    def start(self, state):
        """Starts all processes. Every server must reach exactly this state."""
        self.cluster.start_servers()
        self.cluster.wait_connected()
        for report in self.cluster.wait_equal(state["sequence"]).values():
            self.assert_same(report, state)
        self.cluster.start_gateways()

    def check_values(self):
        for site in self.sites:
            self.assertEqual(answers.values(self.cluster, site), self.record["values"])

    def account(self):
        return answers.account(self.cluster, list(self.record["account"]["explain"]))

    def check_as_released(self):
        self.check_values()
        fields = answers.field_names(self.cluster.health()[1])
        self.assertEqual(set(self.record["status_fields"]) - fields, set())
        if "account" in self.record:
            self.assert_same(self.account(), self.record["account"])
            self.assertEqual(answers.values(self.cluster, 0, "clean"), self.record["clean_values"])

    def check_after_raise(self, writers):
        self.check_values()
        for writer, site in zip(writers, reversed(self.sites)):
            with connect(self.cluster.gateway_ports[site], "inspector") as redis:
                writer.verify(self, redis)
        if "account" in self.record:
            self.check_account_after_raise()

    def check_account_after_raise(self):
        now, then = self.account(), self.record["account"]
        # The load has added updates, none of which is affected.
        self.assertGreater(now["affected"]["updates"], then["affected"]["updates"])
        now["affected"]["updates"] = then["affected"]["updates"]
        del now["nodes"][len(then["nodes"]):]
        if self.record["rules"] < EXPOSURE_RULES:
            self.take_out_exposure(now, then)
        self.assert_same(now, then)

    def take_out_exposure(self, now, then):
        """The raise labels old updates anew. In each incident of the fixture, the user who read the
        bad value wrote the bill later, so exactly the bills become exposed."""
        listed = now["affected"]["affected"]
        exposed = [one["what"] for one in listed if one["label"] == "exposed"]
        bills = [key for key in then["explain"] if key.endswith(":bill")]
        self.assertEqual(exposed, [f"SET {key}" for key in ("repaired:bill", *bills)])
        listed[:] = [one for one in listed if one["label"] != "exposed"]
        for key in bills:
            self.assertEqual([one["label"] for one in now["explain"][key]],
                             ["corrupt", "suspect", "exposed"])
            now["explain"][key] = then["explain"][key]

    def check_repair(self):
        """The stored history still yields the clean state that the release computed from it."""
        keep_exposed = ["--exposed"] if self.record["rules"] < EXPOSURE_RULES else []
        made = json.loads(self.cluster.graph("regenerate", "--json", *keep_exposed))
        self.cluster.graph("adopt", *keep_exposed, made["digest"])
        self.assertEqual(answers.values(self.cluster, 0), self.record["clean_values"])

    def raise_under_load(self):
        writers = [Writer(port, f"{answers.LOAD_PREFIX}{site}")
                   for site, port in enumerate(self.cluster.gateway_ports)]
        try:
            for writer in writers:
                writer.wait_progress(2)
            self.cluster.raise_rules()
            for writer in writers:
                writer.wait_progress(3)
        finally:
            for writer in writers:
                writer.stop()
        return writers

    def test_it_opens_and_survives_a_raise_and_a_restart(self):
        self.start(self.record["state"])
        self.check_as_released()

        writers = self.raise_under_load()
        self.cluster.wait_equal()
        self.check_after_raise(writers)

        state = answers.state(self.cluster.wait_equal()[0, 0])
        self.cluster.stop()
        self.start(state)
        self.check_after_raise(writers)
        if "account" in self.record:
            self.check_repair()
            self.cluster.wait_equal()


if __name__ == "__main__":
    unittest.main()
