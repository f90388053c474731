"""A snapshot is of one moment, cannot be changed unnoticed, and starts a cluster of another shape."""

import hashlib
import json
import os
import random
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster_case import PATIENCE_S, Cluster, Redis, ReplyError, wait_for, wait_for_gateways

STEWARD = os.environ["STEWARD"]
ACCOUNTS = [f"account:{number}" for number in range(200)]
BALANCE = 1000
LARGE = {f"large:{number}": random.Random(number).randbytes(400_000) for number in range(20)}


class Bank(threading.Thread):
    """Moves money between accounts in transactions, and counts them."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.redis = Redis("127.0.0.1", port, timeout_s=PATIENCE_S)
        self.transfers = 0
        self.closed = threading.Event()
        self.start()

    def run(self):
        with self.redis:
            while not self.closed.is_set():
                giver, taker = random.sample(ACCOUNTS, 2)
                amount = str(random.randint(1, 99))
                replies = self.redis.pipeline([("MULTI",), ("DECRBY", giver, amount),
                                               ("INCRBY", taker, amount), ("INCR", "transfers"),
                                               ("EXEC",)])
                self.transfers += not isinstance(replies[-1], ReplyError)

    def close(self):
        self.closed.set()
        self.join(PATIENCE_S)


class SnapshotCase(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(prefix="steward-test-"))
        self.addCleanup(shutil.rmtree, self.directory, ignore_errors=True)
        self.snapshot = self.directory / "snapshot"

    def cluster(self, wide, local, sites, top=(), program=()):
        """With `program`, which is another service, it has no gateways."""
        cluster = Cluster(STEWARD, tempfile.mkdtemp(dir=self.directory), wide, local, sites,
                          shaped=False, ordering=("checkpoint_interval = 16",), top=top)
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys("--client=user")
        if program:
            for site, server in cluster.live_servers():
                cluster.start_server(site, server, program)
        else:
            cluster.start()
        wait_for("the cluster is healthy", lambda: cluster.health()[0] == 0)
        wait_for_gateways(cluster)
        return cluster

    def unused_cluster(self, sites):
        """It has no gateways, because they would make agreed time tick."""
        return self.cluster("paxos", "single", sites, program=[STEWARD, "server"])

    @staticmethod
    def redis(cluster, site=0):
        return Redis("127.0.0.1", cluster.gateway_ports[site], timeout_s=PATIENCE_S)

    @staticmethod
    def command(cluster, *words):
        return [STEWARD, *map(str, words), "--cluster", str(cluster.file), "--keys",
                str(cluster.keys)]

    def steward(self, cluster, *words, code=0):
        done = subprocess.run(self.command(cluster, *words), stdin=subprocess.DEVNULL, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=300)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def interrupt_restore(self, cluster, *more):
        """The command runs in short turns, so that it cannot finish before it is killed."""
        with subprocess.Popen(self.command(cluster, "restore", self.snapshot, *more),
                              stderr=subprocess.DEVNULL, stdout=subprocess.DEVNULL) as restore:
            def has_begun():
                restore.send_signal(signal.SIGCONT)
                time.sleep(0.01)
                restore.send_signal(signal.SIGSTOP)
                return all("a restore begins" in cluster.log(*one) for one in cluster.live_servers()
                           if not cluster.is_trusted_node(*one))
            try:
                wait_for("the restore begins", has_begun)
            finally:
                restore.kill()

    def assert_equal_states(self, cluster):
        def equal():
            states = [(one.sequence, one.digest) for one in cluster.status().values()
                      if not cluster.is_trusted_node(*one.id)]
            holders = [one for one in cluster.live_servers() if not cluster.is_trusted_node(*one)]
            return len(states) == len(holders) and len(set(states)) == 1
        wait_for("all servers have the same state", equal)


class Restoring(SnapshotCase):
    def snapshot_of_a_bank(self, cluster):
        """Returns how many transfers were acknowledged before the snapshot."""
        with self.redis(cluster) as redis:
            redis.pipeline([("SET", account, str(BALANCE)) for account in ACCOUNTS])
            for key, value in LARGE.items():
                redis.command("SET", key, value)
        banks = [Bank(port) for port in cluster.gateway_ports * 2]
        try:
            wait_for("transfers run", lambda: all(bank.transfers > 5 for bank in banks))
            before = sum(bank.transfers for bank in banks)
            self.steward(cluster, "backup", "--snapshot", self.snapshot)
        finally:
            for bank in banks:
                bank.close()
        verified = self.steward(cluster, "backup", "--verify", self.snapshot)
        self.assertIn("is intact", verified)
        self.assertIn(f" {len(ACCOUNTS) + len(LARGE) + 1} keys", verified)
        return before

    def check_bank(self, cluster, transfers):
        with self.redis(cluster, len(cluster.sites) - 1) as redis:
            redis.command("INCR", "checks")  # This connection's reads now follow the restore.
            balances = [int(one) for one in redis.command("MGET", *ACCOUNTS)]
            self.assertEqual(sum(balances), BALANCE * len(ACCOUNTS))
            self.assertNotEqual(set(balances), {BALANCE})
            self.assertGreaterEqual(int(redis.command("GET", "transfers")), transfers)
            for key, value in LARGE.items():
                self.assertTrue(redis.command("GET", key) == value, key)
            self.assertEqual(redis.command("DBSIZE"), len(ACCOUNTS) + len(LARGE) + 2)
        self.assert_equal_states(cluster)

    @staticmethod
    def destroy(cluster):
        cluster.stop()
        shutil.rmtree(cluster.directory)

    def test_accounts_are_balanced_in_clusters_of_other_shapes(self):
        old = self.cluster("paxos", "pbft+paxos+single", 3)
        old.kill_server(0, 3)
        transfers = self.snapshot_of_a_bank(old)
        self.destroy(old)

        new = self.cluster("paxos", "trusted", 1)
        self.assertIn("is restored", self.steward(new, "restore", self.snapshot))
        self.assertIn("is restored", self.steward(new, "restore", self.snapshot))
        self.check_bank(new, transfers)
        self.assertIn("updates since", self.steward(new, "restore", self.snapshot, code=3))
        self.assertIn("a snapshot is restored", new.log(0, 3))

        # An executor that has lost its disk needs no snapshot, and the next cluster gets the hash
        # key of the first.
        new.kill_server(0, 5)
        new.wipe_server(0, 5)
        new.start_server(0, 5)
        self.assert_equal_states(new)
        self.steward(new, "backup", "--snapshot", self.directory / "second")
        self.destroy(new)
        third = self.cluster("steward", "pbft", 1)
        self.steward(third, "restore", self.directory / "second")
        self.check_bank(third, transfers)
        self.assertIn("another snapshot", self.steward(third, "restore", self.snapshot, code=3))

    def test_an_interrupted_restore_keeps_the_accountability_graph(self):
        accountability = ("accountability = true",)
        old = self.cluster("pbft", "single", 4, accountability)
        transfers = self.snapshot_of_a_bank(old)
        signers = json.loads((self.snapshot / "manifest.json").read_text())["signatures"]
        self.assertGreater(len({signer["site"] for signer in signers}), 1)
        self.destroy(old)
        self.assertIn("[accountability]", self.steward(self.cluster("paxos", "single", 1),
                                                       "restore", self.snapshot, code=3))

        new = self.cluster("paxos", "pbft", 1, accountability)
        self.steward(new, "maxmemory", "1GiB")
        self.interrupt_restore(new)
        new.kill_servers(new.live_servers())
        for server in range(4):
            new.start_server(0, server)
        self.steward(new, "restore", self.snapshot)
        self.check_bank(new, transfers)
        writer = self.steward(new, "graph", "explain", "large:0")
        old_gateway = re.search("[0-9a-f]{64}", writer)[0]
        self.steward(new, "graph", "mark", f"client:{old_gateway}")
        wait_for("the old gateway's updates are corrupt",
                 lambda: new.status()[0, 0].graph["corrupt"] > len(LARGE))

    def test_a_service_of_ones_own(self):
        counter = os.environ["COUNTER"]

        def add(cluster, number):
            return subprocess.run([counter, "add", cluster.file, cluster.keys, str(number)],
                                  capture_output=True, text=True, timeout=PATIENCE_S).stdout

        old = self.cluster("paxos", "single", 1, program=[counter, "server"])
        add(old, 40)
        self.assertNotIn("keys", self.steward(old, "backup", "--snapshot", self.snapshot))
        new = self.cluster("paxos", "paxos", 1, program=[counter, "server"])
        self.steward(new, "cluster", "set", "timeouts.fair=30s")
        self.steward(new, "restore", self.snapshot)
        self.assertEqual(add(new, 2), "42\n")


class EmptyStore(SnapshotCase):
    def filled_cluster(self, values):
        cluster = self.cluster("paxos", "single", 1)
        with self.redis(cluster) as redis:
            redis.pipeline([("SET", key, value) for key, value in values.items()])
        return cluster

    def copy_history(self, other: Path) -> None:
        """Forges an info.json that has the history digest of another snapshot."""
        info = json.loads((self.snapshot / "info.json").read_text())
        info["history"] = json.loads((other / "info.json").read_text())["history"]
        del info["checksum"]
        state = bytes.fromhex(json.loads((self.snapshot / "manifest.json").read_text())["digest"])
        parts = state, json.dumps(info, separators=(",", ":")).encode()
        framed = b"".join(len(part).to_bytes(4, "big") + part for part in parts)
        info["checksum"] = hashlib.sha256(framed).hexdigest()
        (self.snapshot / "info.json").write_text(json.dumps(info, indent=2) + "\n")

    def test_a_cluster_that_was_used(self):
        old = self.filled_cluster({"key": "value"})
        began = time.time()
        said = [self.steward(old, "backup", "--snapshot", self.snapshot),
                self.steward(old, "backup", "--verify", self.snapshot)]
        info = json.loads((self.snapshot / "info.json").read_text())
        self.assertTrue(int(began) <= info["taken_at_ms"] / 1000 <= time.time())

        new = self.filled_cluster({"own": "write"})
        for command in "maxmemory", "maxmemory 1GiB", "scripts --allow all", "backup":
            self.steward(new, *command.split())
        self.steward(new, "cluster", "set", "timeouts.fair=30s")
        self.assertIn("holds 1 key", self.steward(new, "restore", self.snapshot, code=3))
        with self.redis(new) as redis:
            redis.command("DEL", "own")
            said.append(self.steward(new, "restore", self.snapshot))
            self.assertEqual(redis.command("APPEND", "key", "!"), 6)
        self.assertIn("before: maxmemory 1073741824, scripts all", said[-1])
        for text in said:
            self.assertIn(f"{(self.snapshot / 'state').stat().st_size} bytes, 1 key ", text)
            self.assertIn(info["taken_at"], text)
        self.assertIn("1 key ", self.steward(new, "backup", "--snapshot", self.directory / "next"))

    def test_its_own_cluster_unless_that_has_lost_its_sessions(self):
        cluster = self.filled_cluster({"key": "value"})
        self.steward(cluster, "backup", "--snapshot", self.snapshot)
        with self.redis(cluster) as redis:
            for _ in range(2):
                redis.command("FLUSHALL")
                self.steward(cluster, "restore", self.snapshot)
                self.assertEqual(redis.command("APPEND", "key", "!"), 6)
        cluster.kill_server(0, 0)
        cluster.wipe_server(0, 0)
        cluster.start_server(0, 0)
        # Only an operator without the record of the founding can make this mistake.
        for record in cluster.founding_records():
            record.unlink()
        cluster.found()
        self.assertIn("new keys", self.steward(cluster, "restore", self.snapshot, code=3))
        self.steward(cluster, "backup", "--snapshot", self.directory / "later")
        self.copy_history(self.directory / "later")
        self.assertIn("new keys", self.steward(cluster, "restore", self.snapshot, code=3))
        (self.snapshot / "info.json").unlink()
        self.assertIn("new keys", self.steward(cluster, "restore", self.snapshot, code=3))
        self.assertIn("Taken: unknown", self.steward(cluster, "backup", "--verify", self.snapshot))

    def test_not_alone_while_several_operators_are_required(self):
        cluster = self.filled_cluster({})
        self.steward(cluster, "client", "add", "second", "--operator", "--out",
                     self.directory / "new")
        self.steward(cluster, "backup", "--snapshot", self.snapshot)
        self.steward(cluster, "cluster", "set", "operators_needed=2")
        self.assertIn("--snapshot-by",
                      self.steward(cluster, "backup", "--snapshot", self.directory / "next", code=5))
        self.assertIn("1 of 2 approvals", self.steward(cluster, "restore", self.snapshot, code=5))

    def test_an_unfinished_restore_outlasts_a_change_and_can_be_cancelled(self):
        self.steward(self.filled_cluster(LARGE), "backup", "--snapshot", self.snapshot)
        new = self.cluster("paxos", "single", 1)
        self.interrupt_restore(new)
        self.steward(new, "client", "disable", "user")
        self.assertIn("a restore is under way", json.dumps(new.health()[1]))
        self.steward(new, "restore", "--cancel")
        with self.redis(new) as redis:
            self.assertEqual(redis.command("DEL", "large:0"), 0)
            self.steward(new, "restore", self.snapshot)
            self.assertEqual(redis.command("DEL", *LARGE), len(LARGE))

    def test_backups_are_private_and_whole(self):
        self.addCleanup(os.umask, os.umask(0o022))
        cluster = self.filled_cluster({"key": "value"})
        folder = self.directory / "backups"
        folder.mkdir()
        with open(folder / "redirected", "wb") as out:
            subprocess.run(self.command(cluster, "backup"), stdout=out, stderr=subprocess.PIPE,
                           check=True, timeout=300)
        for _ in range(2):
            self.steward(cluster, "backup", "--out", folder / "named")
        self.steward(cluster, "backup", "--out", folder / "named", "--data", folder / "no", code=3)
        self.assertEqual(sorted(os.listdir(folder)), ["named", "redirected"])
        for path in folder.iterdir():
            self.assertEqual(path.stat().st_mode & 0o777, 0o600)
            self.assertIn(b"*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n", path.read_bytes())
            self.steward(cluster, "backup", "--verify", path)
        (folder / "notes").write_text("mine")
        (folder / "link").symlink_to("named")
        for name, reason in ("notes", "written over"), ("link", "symbolic link"):
            self.assertIn(reason, self.steward(cluster, "backup", "--out", folder / name, code=3))


class Refusing(SnapshotCase):
    def small_snapshot(self, cluster):
        with self.redis(cluster) as redis:
            redis.pipeline([("SET", account, str(BALANCE)) for account in ACCOUNTS])
        return self.steward(cluster, "backup", "--snapshot", self.snapshot)

    def test_a_changed_byte_in_any_file(self):
        cluster = self.cluster("paxos", "single", 1)
        self.small_snapshot(cluster)
        cluster.stop()
        new = self.unused_cluster(1)
        self.assertEqual(len(list(self.snapshot.iterdir())), 5)
        for path in self.snapshot.iterdir():
            content = path.read_bytes()
            places = [0, len(content) - 1, *random.Random(1).sample(range(len(content)), 8)]
            changes = [content[:at] + bytes([content[at] ^ 1]) + content[at + 1:] for at in places]
            for changed in (*changes, content[:-1], content + b"\n", b"", bytes(64 << 20)):
                path.write_bytes(changed)
                self.assertIn("damaged", self.steward(cluster, "backup", "--verify", self.snapshot,
                                                      code=1))
            self.assertIn("damaged", self.steward(new, "restore", self.snapshot, code=1))
            path.write_bytes(content)
        self.assertEqual(new.status()[0, 0].updates, 0)
        self.steward(cluster, "backup", "--verify", self.snapshot)
        self.assertIn("see --cluster and --keys",
                      self.steward(new, "backup", "--verify", self.snapshot, code=3))

    def test_too_few_signatures(self):
        cluster = self.cluster("paxos", "pbft", 1)
        self.small_snapshot(cluster)
        path = self.snapshot / "manifest.json"
        manifest = json.loads(path.read_text())
        del manifest["signatures"][1:]
        path.write_text(json.dumps(manifest, indent=2) + "\n")
        self.assertIn("too few servers",
                      self.steward(cluster, "backup", "--verify", self.snapshot, code=1))

    def test_mistakes(self):
        cluster = self.cluster("paxos", "single", 1)
        self.assertIn("not an operator", self.steward(cluster, "backup", "--snapshot",
                                                      self.snapshot, "--client", "user", code=3))
        self.small_snapshot(cluster)
        self.assertIn("is there already",
                      self.steward(cluster, "backup", "--snapshot", self.snapshot, code=3))
        self.assertIn("holds 200 keys", self.steward(cluster, "restore", self.snapshot, code=3))
        self.assertIn("tar", self.steward(cluster, "backup", "--snapshot", "-", code=3))
        used = self.cluster("paxos", "single", 1)
        with self.redis(used) as redis:
            redis.command("SET", "own", "write")
        self.assertIn("already executed", self.steward(used, "restore", self.snapshot, code=3))
        self.assertIn("no complete snapshot", self.steward(used, "restore", self.directory, code=1))

    def test_an_archive_tells_a_restored_graph_from_one_of_the_same_epoch(self):
        old = self.cluster("paxos", "single", 1)
        self.steward(old, "cluster", "set", "timeouts.fair=30s")
        self.steward(old, "graph", "start")
        self.small_snapshot(old)
        new = self.cluster("paxos", "single", 1, ("accountability = true",))
        self.steward(new, "restore", self.snapshot)
        archive = "graph", "archive", "--out", self.directory / "archive"
        self.assertIn("started in epoch 2", self.steward(new, *archive))
        self.steward(new, "graph", "stop")
        self.assertIn("Epoch 2 is in force", self.steward(new, "graph", "start"))
        self.assertIn("another folder", self.steward(new, *archive, code=3))

    def test_a_site_that_cannot_order_gives_a_snapshot_only_on_request(self):
        cluster = self.cluster("paxos", "pbft", 1)
        self.small_snapshot(cluster)
        self.assert_equal_states(cluster)
        cluster.kill_servers([(0, 0), (0, 1)])
        stale = "backup", "--snapshot", self.directory / "stale"
        self.assertIn("--allow-stale", self.steward(cluster, *stale, code=2))
        self.assertEqual(list(self.directory.glob("stale*")), [])
        self.assertIn("may be stale", self.steward(cluster, *stale, "--allow-stale"))
        self.assertIn("may be stale",
                      self.steward(cluster, "backup", "--verify", self.directory / "stale"))

    def test_a_site_that_has_lost_its_data_gives_no_snapshot(self):
        cluster = self.cluster("paxos", "single", 3)
        self.small_snapshot(cluster)
        cluster.kill_servers(cluster.live_servers())
        cluster.wipe_server(0, 0)
        cluster.start_server(0, 0)
        self.assertIn("too few servers certify", self.refusal_of_stale_snapshot(cluster))

    def test_a_site_that_has_executed_nothing_gives_no_snapshot(self):
        cluster = self.unused_cluster(3)
        cluster.kill_servers([(1, 0), (2, 0)])
        self.assertIn("executed nothing", self.refusal_of_stale_snapshot(cluster))

    def refusal_of_stale_snapshot(self, cluster):
        said = self.steward(cluster, "backup", "--allow-stale", "--snapshot", self.directory / "empty",
                            code=2)
        self.assertEqual(list(self.directory.glob("empty*")), [])
        return said

    def test_clients_do_not_end_an_interrupted_restore(self):
        old = self.cluster("paxos", "single", 1)
        with self.redis(old) as redis:
            for key, value in LARGE.items():
                redis.command("SET", key, value)
        self.steward(old, "backup", "--snapshot", self.snapshot)
        for local in ("pbft", "trusted"):
            new = self.cluster("paxos", local, 1)
            self.interrupt_restore(new)
            code, health = new.health()
            self.assertEqual(code, 5)
            self.assertIn("a restore is under way", json.dumps(health))
            with self.redis(new) as redis, ThreadPoolExecutor() as pool:
                if local == "trusted":
                    redis.command("READONLY")
                    self.assertIsNone(redis.command("GET", "large:0"))
                else:
                    write = pool.submit(redis.command, "APPEND", "large:0", "x")
                    wait_for("the write is held back", lambda: "under way" in json.dumps(
                        [one.counters for one in new.status().values()]))
                self.assertIn("continuing", self.steward(new, "restore", self.snapshot))
                if local == "pbft":
                    self.assertEqual(write.result(), len(LARGE["large:0"]) + 1)


if __name__ == "__main__":
    unittest.main()
