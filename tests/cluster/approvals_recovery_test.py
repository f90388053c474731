"""Approvals beside crashes, changes and restores, and the commands that need several operators
although the cluster orders nothing."""

import random
import shutil
import signal
import subprocess
import time
import unittest

from approvals_case import AUDITOR, FIRST, PENDING, REFUSED, SECOND, THIRD, ApprovalsCase
from cluster_case import wait_for

LARGEST_UPDATE_BYTES = 2 << 20


class OpenActions(ApprovalsCase):
    def test_they_outlast_a_kill_and_end_with_the_epoch(self):
        cluster = self.new_cluster("pbft", ordering=("checkpoint_interval = 16",))
        cluster.propose("maxmemory", 1, client=THIRD)
        for _ in range(40):  # One action is below a checkpoint, and the other one above it.
            cluster.call("INCR", "counter")
        name = cluster.propose("run", "--", "INCR", "counter")
        before = cluster.pending()
        cluster.kill_and_restart()
        self.assertEqual((len(before), cluster.pending()), (2, before))
        cluster.run(SECOND, "approve", name)
        cluster.kill_and_restart()
        self.assertEqual(cluster.call("GET", "counter"), b"41")

        name = cluster.propose("maxmemory", 1, client=THIRD)
        change = cluster.ask("cluster set", "timeouts.fair=30s")["change"]
        cluster.ask("cluster resume", "--approve", change, client=SECOND)
        cluster.wait_settled(1)
        self.assertEqual(cluster.pending(), {})
        cluster.run(SECOND, "approve", name, code=REFUSED)
        self.assertNotEqual(cluster.propose("maxmemory", 1), name)

    def test_a_server_that_was_down_fetches_them_and_the_log(self):
        cluster = self.new_cluster("pbft", ordering=("checkpoint_interval = 16",))
        cluster.kill_server(0, 3)
        cluster.agree("budget", 2)
        name = cluster.propose("run", "--", "SET", "door", "open")
        for _ in range(100):
            cluster.call("INCR", "counter")
        cluster.start_server(0, 3)
        cluster.wait_settled(0)
        cluster.run(SECOND, "approve", name)
        cluster.wait_settled(0)
        self.assertEqual(cluster.call("GET", "door"), b"open")

    def test_an_action_beside_a_pending_change(self):
        cluster = self.new_cluster()
        change = cluster.ask("client disable", THIRD)["change"]
        cluster.agree("budget", 2)
        cluster.ask("cluster resume", "--approve", change, "--no-wait", client=SECOND)
        cluster.agree("budget", 3)
        cluster.ask("cluster resume")
        self.assertEqual([(one["kind"], one["verified"]) for one in cluster.entries()],
                         [("action", True), ("action", True), ("change", True)])

    def test_a_large_proposal_does_not_keep_its_thief_from_being_revoked(self):
        cluster = self.new_cluster("pbft", ordering=("checkpoint_interval = 16",))
        payload = cluster.directory / "payload"

        def propose_large(seed):
            payload.write_bytes(random.Random(seed).randbytes(LARGEST_UPDATE_BYTES - (4 << 10)))
            return cluster.propose("run", "--payload", payload, client=THIRD)

        name = propose_large(1)
        self.assertEqual(cluster.pending()[name][0], THIRD)
        cluster.agree("budget", 2)
        propose_large(2)
        change = cluster.ask("client disable", THIRD)["change"]
        propose_large(3)
        cluster.kill_and_restart()
        cluster.ask("cluster resume", "--approve", change, client=SECOND)
        cluster.wait_settled(1)
        self.assertEqual(cluster.pending(), {})
        cluster.run(THIRD, "maxmemory", 1, code=REFUSED)
        cluster.agree("budget", 1)

    def test_a_proposal_that_fits_no_update_is_refused(self):
        cluster = self.new_cluster()
        (cluster.directory / "payload").write_bytes(bytes(LARGEST_UPDATE_BYTES))
        self.assertRegex(cluster.say(THIRD, "run", "--payload=payload", code=REFUSED), "large|bytes")

    def test_operators_at_different_sites(self):
        for wide, sites in ("paxos", 3), ("pbft", 4):
            with self.subTest(wide):
                cluster = self.new_cluster("single", sites, wide=wide)
                name = cluster.propose("run", "--site=1", "--", "INCR", "counter")
                cluster.run(SECOND, "approve", "--site=2", name)
                cluster.propose("budget", "--site=1", 2)
                cluster.run(SECOND, "budget", "--site=2", 2)
                self.assertEqual(cluster.call("INCR", "counter"), 2)
                cluster.stop()


class Log(ApprovalsCase):
    def test_several_pages_outlast_a_kill_and_a_change(self):
        cluster = self.new_cluster(ordering=("checkpoint_interval = 16",))
        sizes = [20_000] * 5 + [70_000, 1]
        for number, size in enumerate(sizes):
            cluster.agree("run", "--", "SET", number, "x" * size)
        entries = cluster.entries("--all")
        self.assertEqual([(one["number"], one["verified"], bool(one["content"])) for one in entries],
                         [(number, True, size < 65_536) for number, size in enumerate(sizes, 1)])
        self.assertEqual(cluster.entries("--count=4"), entries[-4:])
        cluster.kill_and_restart()
        self.assertEqual(cluster.entries("--all"), entries)

        change = cluster.ask("client disable", SECOND)["change"]
        cluster.ask("cluster resume", "--approve", change, client=THIRD)
        *earlier, last = cluster.entries("--all")
        self.assertEqual(earlier, entries)
        self.assertEqual((last["kind"], [by["name"] for by in last["signatures"]], last["verified"]),
                         ("change", [FIRST, THIRD], True))


class Restore(ApprovalsCase):
    def snapshots(self, *states):
        """Returns one snapshot of another cluster for each dictionary."""
        old = self.new_cluster()
        old.agree("budget", 2)
        folders = [old.directory / f"snapshot-{number}" for number in range(len(states))]
        for folder, state in zip(folders, states):
            for key, value in state.items():
                old.call("SET", key, value)
            old.run(AUDITOR, "backup", "--snapshot", folder)
        old.stop()
        return folders

    def interrupt_restore(self, cluster, client, snapshot):
        """The command runs in short turns, so that it cannot finish before it is killed."""
        begun = cluster.log(0, 0).count("a restore begins")
        with subprocess.Popen(cluster.command("restore", str(snapshot), client=client),
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as restore:
            def has_begun():
                restore.send_signal(signal.SIGCONT)
                time.sleep(0.02)
                restore.send_signal(signal.SIGSTOP)
                return cluster.log(0, 0).count("a restore begins") > begun

            try:
                wait_for("the restore begins", has_begun)
            finally:
                restore.kill()

    def test_both_operators_need_the_same_snapshot(self):
        good, other = self.snapshots({"door": "closed"}, {"door": "open"})
        cluster = self.new_cluster()
        cluster.agree("budget", 3)
        for client, snapshot in (FIRST, good), (FIRST, good), (SECOND, other):
            self.assertRegex(cluster.say(client, "restore", snapshot, code=PENDING),
                             "1 of 2 approvals.*this same command")
        pending = cluster.pending()
        self.assertCountEqual([by for by, _ in pending.values()], [FIRST, SECOND])
        for name in pending:
            self.assertIn("your own copy", cluster.say(THIRD, "approve", name, code=REFUSED))
        self.assertEqual(cluster.call("DBSIZE"), 0)

        copy = shutil.copytree(good, cluster.directory / "copy")
        self.assertIn("is restored", cluster.say(SECOND, "restore", copy))
        self.assertIn("an earlier run has finished", cluster.say(FIRST, "restore", good))
        self.assertEqual(cluster.call("GET", "door"), b"closed")
        own, *restored = cluster.entries()
        self.assertRegex(own["text"], "work to 3")
        self.assertTrue(restored)
        for entry in restored:
            self.assertIn("restore", entry["text"])
            self.assertTrue(entry["verified"])
        cluster.propose("maxmemory", 1)
        cluster.run(FIRST, "prove", "door", "--nonce=n", code=REFUSED)

    def test_an_approval_serves_one_restore(self):
        cluster = self.new_cluster()
        cluster.call("SET", "door", "closed")
        cluster.run(AUDITOR, "backup", "--snapshot=snapshot")
        for _ in range(2):
            cluster.call("FLUSHALL")
            cluster.run(FIRST, "restore", "snapshot", code=PENDING)
            cluster.run(SECOND, "restore", "snapshot")
            self.assertEqual(cluster.call("APPEND", "door", "!"), 7)

    def test_any_operator_continues_but_none_cancels_alone(self):
        large = {f"large:{n}": random.Random(n).randbytes(400_000) for n in range(20)}
        (snapshot,) = self.snapshots(large)
        cluster = self.new_cluster()

        def begin():
            cluster.run(FIRST, "restore", snapshot, code=PENDING)
            self.interrupt_restore(cluster, SECOND, snapshot)

        def is_under_way():
            return "a restore is under way" in str(cluster.health()[1])

        begin()
        cluster.run(THIRD, "restore", "--cancel", code=PENDING)
        ((name, shown),) = cluster.pending().items()
        self.assertEqual(shown, (THIRD, "cancel the restore"))
        self.assertTrue(is_under_way())
        cluster.run(SECOND, "approve", name)
        self.assertFalse(is_under_way())

        begin()
        cluster.run(FIRST, "restore", "--cancel", code=PENDING)
        cluster.run(SECOND, "restore", "--cancel")
        self.assertFalse(is_under_way())

        begin()
        cluster.kill_server(0, 0)
        cluster.start_server(0, 0)
        wait_for("the server is back in the restore", is_under_way)
        self.assertIn("continuing an interrupted restore", cluster.say(THIRD, "restore", snapshot))
        self.assertEqual(cluster.call("DBSIZE"), len(large))


class WithoutOrdering(ApprovalsCase):
    def test_a_joint_snapshot(self):
        cluster = self.new_cluster("pbft")
        cluster.call("SET", "door", "closed")

        def check_refusal(client):
            self.assertIn(f"`steward approve --snapshot-by {client}`",
                          cluster.say(client, "backup", "--snapshot=refused", code=PENDING))
            self.assertFalse((cluster.directory / "refused").exists())

        check_refusal(FIRST)
        for name in FIRST, AUDITOR, "nobody":
            self.assertIn("another operator",
                          cluster.say(FIRST, "approve", "--snapshot-by", name, code=REFUSED))
        self.assertIn("4 of 4 servers", cluster.say(SECOND, "approve", "--snapshot-by", FIRST))
        check_refusal(SECOND)
        check_refusal(THIRD)
        cluster.run(FIRST, "backup", "--snapshot=snapshot")
        self.assertIn("1 key", cluster.say(SECOND, "backup", "--verify=snapshot"))
        cluster.kill_and_restart()
        check_refusal(FIRST)

    def test_a_joint_snapshot_without_a_quorum(self):
        cluster = self.new_cluster("pbft")
        cluster.call("SET", "door", "closed")
        cluster.wait_settled(0)
        cluster.kill_servers([(0, 2), (0, 3)])
        command = ("backup", "--snapshot=snapshot", "--allow-stale")
        self.assertIn("--snapshot-by", cluster.say(FIRST, *command, code=2))
        self.assertIn("2 of 4 servers", cluster.say(SECOND, "approve", "--snapshot-by", FIRST))
        cluster.run(FIRST, *command)
        self.assertIn("1 key", cluster.say(SECOND, "backup", "--verify=snapshot"))

    def test_gone(self):
        cluster = self.new_cluster("paxos")
        cluster.call("INCR", "counter")
        cluster.kill_servers([(0, 1), (0, 2)])
        cluster.start_server(0, 1)
        wait_for("the log names the command", lambda: "`steward gone" in cluster.log(0, 1))
        command = ("gone", "--site=0", "--server=2")
        for _ in range(2):
            self.assertIn("until 2 operators have run this command",
                          cluster.say(FIRST, *command, code=PENDING))
        cluster.run(AUDITOR, *command, code=REFUSED)
        self.assertEqual(cluster.health()[0], 5)
        self.assertIn("no longer wait", cluster.say(SECOND, *command))
        cluster.wait_healthy()
        self.assertEqual(cluster.call("INCR", "counter"), 2)

    def test_two_operators_found_at_once(self):
        for local in "pbft", "trusted":
            with self.subTest(local):
                cluster = self.unfounded_cluster(local)
                for said in cluster.found_by([FIRST, SECOND]):
                    self.assertIn("is founded", said)
                cluster.wait_healthy()
                cluster.stop()

    def test_two_operators_found_one_after_the_other(self):
        cluster = self.unfounded_cluster("pbft")
        wait_for("all servers answer", lambda: len(cluster.status()) == 4)
        for _ in range(2):
            said = cluster.say(FIRST, "cluster found", "--timeout=3", code=PENDING)
            self.assertIn("only after 2 operators have run this command", said)
        cluster.run(AUDITOR, "cluster found", "--timeout=3", code=REFUSED)
        self.assertEqual(cluster.health()[0], 5)
        self.assertIn("is founded", cluster.found_by([SECOND])[0])
        cluster.wait_healthy()
        self.assertIn("founded already", cluster.say(FIRST, "cluster found", code=REFUSED))


if __name__ == "__main__":
    unittest.main()
