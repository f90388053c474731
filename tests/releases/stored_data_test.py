"""Stored data opens, whole: today's program replays the data directories that a release wrote to
the state that the release had. The servers then raise the cluster version under load, and give the
answers that the release gave, also after a restart. A snapshot that the release took is restored
into a new cluster, and so are its backup as Redis commands and its saved rules.

  STEWARD=PROGRAM FIXTURE=0e40f3d-steward python3 stored_data_test.py StoredData
  STEWARD=PROGRAM FIXTURE=201b8b6-epochs python3 stored_data_test.py Snapshot
  STEWARD=PROGRAM FIXTURE=fb8c4bc-accountability python3 stored_data_test.py SavedFiles

For the data of 0.4 and later, WATCHER names watcher.cc, compiled against today's library.
SHOP names program_fb8c4bc, which then uses each upgraded cluster.
"""

import hashlib
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

import answers
from release_cluster import (FIXTURES, PATIENCE_S, ClusterError, ReleaseCluster, ReplyError, Writer,
                             connect, enter_own_network, wait_for)

# From these rules on, what a user writes after reading a tainted value is labelled "exposed".
EXPOSURE_RULES = 6
# A raise from below these rules discards a regenerated state.
LASTING_REGENERATION_RULES = 8
# These fields of a server's status change with each tick of agreed time.
TICKING_FIELDS = ("sequence", "state_digest", "updates_executed")


def restricted(now, then):
    """`now` without the JSON fields that `then` lacks, because later versions may add fields."""
    if isinstance(now, dict) and isinstance(then, dict):
        return {name: restricted(now[name], then[name]) for name in then if name in now}
    if isinstance(now, list) and isinstance(then, list):
        return [*map(restricted, now, then), *now[len(then):]]
    return now


def retitled(account):
    """From cluster version 10 on, the titles of all updates show what they leave out."""
    long_key = "long key " * 100
    digest = hashlib.sha256(long_key.encode()).hexdigest()[:16]
    text = json.dumps(account).replace(
        f"SET {long_key[:64]}", f"SET '{long_key[:64]}'... (900 bytes, SHA-256 {digest})")
    text = re.sub(r"MSET \w+:a\b", r"\g<0> (+3 keys)", text)
    return json.loads(re.sub(r"MSET (\w+:rate|sighting)", r"\g<0> (+1 key)", text))


class FixtureCase(unittest.TestCase):
    def setUp(self):
        self.cluster, self.record = ReleaseCluster.unpack(
            os.environ["STEWARD"], FIXTURES / f"{os.environ['FIXTURE']}.tar.xz",
            self.new_directory())
        self.addCleanup(self.cluster.stop)

    def new_directory(self):
        return Path(self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-")))

    @property
    def sites(self):
        return range(len(self.cluster.sites))

    def assert_same(self, now, then):
        self.assertEqual(restricted(now, then), then)

    def check_values(self):
        for site in self.sites:
            self.assertEqual(answers.values(self.cluster, site), self.record["values"])
            if "deadlines" in self.record:
                self.assertEqual(answers.deadlines(self.cluster, site), self.record["deadlines"])
        if "permissions" in self.record:
            self.assertEqual(answers.permissions(self.cluster), self.record["permissions"])
        if "imported_user" in self.record:
            self.assertEqual(answers.imported_user(self.cluster), self.record["imported_user"])

    def start_new_cluster(self):
        """Replaces the cluster by an empty one, whose gateways do not run yet."""
        self.cluster = new = ReleaseCluster(
            os.environ["STEWARD"], self.new_directory(), "paxos", "single", 1, shaped=False,
            top=("accountability = true",) if "account" in self.record else ())
        self.addCleanup(new.stop)
        new.write_file()
        new.make_keys()
        new.start_servers()
        new.wait_connected()
        return new

    def check_script(self):
        """The script is still loaded, and still the only one that is allowed. This writes."""
        with connect(self.cluster.gateway_ports[0], "clerk") as redis:
            runs = int(redis.command("GET", "script runs"))
            self.assertEqual(redis.command("EVALSHA", answers.SCRIPT_DIGEST, 2, "scripted",
                                           "script runs", "now", answers.FAR_FUTURE_MS), runs + 1)
            self.assertEqual(redis.command("GET", "scripted"), b"NOW")
            with self.assertRaisesRegex(ReplyError, "not allowed"):
                redis.command("EVAL", "return 1", 0)


class Snapshot(FixtureCase):
    def test_it_is_restored_into_a_new_cluster(self):
        snapshot = str(self.cluster.directory / "snapshot")
        self.assertIn("is intact", self.cluster.run_as("operator", "backup", "--verify", snapshot))
        new = self.start_new_cluster()
        new.run_as("operator", "restore", snapshot)
        new.start_gateways()
        self.check_values()
        if "account" in self.record:
            then = self.record["state"]["graph"]
            now = new.wait_equal()[0, 0]["graph"]
            for figure in "corrupt", "suspect", "exposed", "marks":
                self.assertEqual(now[figure], then[figure], figure)
        self.check_script()

    def test_a_later_format_is_called_newer(self):
        manifest = self.cluster.directory / "snapshot" / "manifest.json"
        manifest.write_text(manifest.read_text().replace("snapshot-1", "snapshot-99"))
        with self.assertRaisesRegex(ClusterError, "has a newer format"):
            self.cluster.run_as("operator", "backup", "--verify", str(manifest.parent))


class SavedFiles(FixtureCase):
    def test_they_are_loaded_into_a_new_cluster(self):
        saved = self.cluster.directory
        new = self.start_new_cluster()
        new.run_as("operator", "import", str(saved / "backup.resp"), timeout_s=PATIENCE_S)
        new.run_as("operator", "acl load", str(saved / "rules.acl"), timeout_s=PATIENCE_S)
        new.start_gateways()
        self.check_values()


class StoredData(FixtureCase):
    def check_backup_of_stopped_server(self):
        stored = answers.stored_values(self.cluster, self.cluster.holders()[0])
        self.assertEqual(stored.keys(), self.record["values"].keys())
        strings = {key: value for key, value in stored.items() if value is not None}
        self.assertEqual(strings, {key: self.record["values"][key] for key in strings})

    def check_replayed_state(self):
        """Each server that ran until the end replays to exactly the recorded state. Only half of a
        site runs at a time, which is too few to raise the version."""
        cluster = self.cluster
        servers = [(site, server) for site, server in cluster.holders()
                   if f"{site}.{server}" in self.record["checkpoints"]]
        for half in 0, 1:
            started = [one for one in servers if one[1] % 2 == half]
            cluster.start_servers(started)
            reports = wait_for("the servers answer",
                               lambda: len(now := cluster.reports()) == len(started) and now)
            for report in reports.values():
                self.assert_same(report, self.record["state"])
            cluster.stop()

    def restart(self):
        """Every server must reach exactly the state that it had. Agreed time ticks meanwhile, so one
        server first compares its replay with the running ones, and then all compare theirs."""
        first = self.cluster.holders()[-1]
        self.cluster.stop_server(*first)
        self.cluster.start_server(*first)
        state = answers.state(self.cluster.wait_equal())
        self.cluster.stop()
        self.cluster.start_servers()
        self.cluster.wait_connected()
        for report in self.cluster.wait_equal(state["sequence"]).values():
            self.assert_same(report, {name: state[name] for name in state.keys() - TICKING_FIELDS})
        self.cluster.start_gateways()

    def account(self):
        return answers.account(self.cluster, list(self.record["account"]["explain"]))

    def check_as_released(self):
        fields = answers.field_names(self.cluster.health()[1])
        self.assertEqual(set(self.record["status_fields"]) - fields, set())
        if "history" in self.record:
            self.assert_same(answers.history(self.cluster), self.record["history"])
        if "account" in self.record and self.record["rules"] >= LASTING_REGENERATION_RULES:
            self.account()  # An operator's questions make restarted servers regenerate the state.
            self.assertEqual(answers.values(self.cluster, 0, "clean"), self.record["clean_values"])
        if "acl" in self.record:
            self.assert_same(self.cluster.ask("acl list"), self.record["acl"])
        if "budget" in self.record:
            self.assertEqual(answers.work_factor(self.cluster), self.record["budget"])

    def check_messages(self):
        """The release's watch resumes from the stored log, and notifications are still on."""
        changes = answers.watch(self.cluster, os.environ["WATCHER"], self.record["watch_position"])
        self.assertEqual(changes, self.record["changes"])
        key, ports = f"{answers.LOAD_PREFIX}notified", self.cluster.gateway_ports
        with connect(ports[0], "listener") as listener, connect(ports[-1], "notifier") as redis:
            listener.command("SUBSCRIBE", f"__keyspace@0__:{key}")
            redis.command("HSET", key, "field", 1)
            self.assertEqual(listener.receive(1)[0][-1], b"hset")

    def check_after_raise(self, writers):
        self.check_values()
        for writer, site in zip(writers, reversed(self.sites)):
            with connect(self.cluster.gateway_ports[site], "inspector") as redis:
                writer.verify(self, redis)
        if "account" in self.record:
            self.check_account_after_raise()

    def check_account_after_raise(self):
        now, then = self.account(), retitled(self.record["account"])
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

    def upgrade_under_load(self):
        """The clients write before any server runs, so their first updates wait for the raise."""
        self.cluster.start_gateways()
        writers = [Writer(port, f"{answers.LOAD_PREFIX}{site}")
                   for site, port in enumerate(self.cluster.gateway_ports)]
        try:
            self.cluster.start_servers()
            for writer in writers:
                writer.wait_progress(3)
        finally:
            for writer in writers:
                writer.stop()
        self.cluster.wait_upgraded()
        self.cluster.wait_connected()
        return writers

    def test_it_opens_and_survives_the_upgrade_and_a_restart(self):
        self.check_backup_of_stopped_server()
        self.check_replayed_state()

        writers = self.upgrade_under_load()
        self.cluster.wait_equal()
        self.check_as_released()
        self.check_after_raise(writers)
        if "history" in self.record:
            self.cluster.change("client add", "later")
            self.cluster.wait_settled(self.record["state"]["epoch"] + 1)

        self.restart()
        self.check_after_raise(writers)
        if "changes" in self.record:
            self.check_messages()
        if "account" in self.record:
            self.check_repair()
            self.cluster.wait_equal()
        if "deadlines" in self.record:
            self.check_script()
        subprocess.run([os.environ["SHOP"], self.cluster.file,
                        self.cluster.folder("client-operator")], check=True, timeout=PATIENCE_S)


if __name__ == "__main__":
    if os.environ["FIXTURE"].endswith("-epochs"):
        enter_own_network()
    unittest.main()
