"""Sites with trusted nodes and executors, whose members crash, lose their disks and lie."""

import os
import unittest

from cluster_case import wait_for
from trusted_test import EXECUTORS, NODES, TrustedCase


class Crashes(TrustedCase):
    def verify_writers(self):
        self.stop_writers()
        self.wait_well()
        with self.redis() as redis:
            for writer in self.writers:
                writer.verify(self, redis)

    def test_the_leading_trusted_node_is_killed_under_writes(self):
        self.write_at([0])
        _, leader = wait_for("the site has a leader", lambda: self.cluster.leaders()[0])
        self.cluster.kill_server(0, leader)
        self.progress(20)
        self.cluster.start_server(0, leader)
        self.verify_writers()

    def test_a_wiped_executor_and_a_wiped_trusted_node_return(self):
        self.write_at([0])
        wiped = [NODES[2], EXECUTORS[2]]
        self.cluster.kill_servers(wiped)
        self.pass_checkpoints(5)
        for server in wiped:
            self.cluster.wipe_server(*server)
        self.start_again(wiped)
        self.verify_writers()
        others = [NODES[1], EXECUTORS[1]]
        self.cluster.kill_servers(others)
        self.pass_checkpoints(3)
        self.start_again(others)
        self.wait_well()

    def test_local_reads_go_on_without_trusted_nodes(self):
        with self.redis() as redis:
            redis.command("SET", "read", "still")
            self.wait_equal()
            self.cluster.kill_servers([*NODES, EXECUTORS[0]])
            redis.command("READONLY")
            self.assertEqual(redis.command("GET", "read"), b"still")
            self.assertIn("cannot order updates: too few trusted nodes", self.problems())
            self.start_again([*NODES, EXECUTORS[0]])
            self.assertEqual(redis.command("APPEND", "read", "!"), 6)
        self.wait_well()

    def test_all_members_restart_at_once(self):
        self.write_at([0])
        self.pass_checkpoints(2)
        self.cluster.kill_servers(NODES + EXECUTORS)
        self.start_again(NODES + EXECUTORS)
        self.progress(20)
        self.verify_writers()

    def holds(self, server, value):
        return any(value in path.read_bytes() for path in self.cluster.data(*server).iterdir())

    def test_a_trusted_node_keeps_no_old_value(self):
        """An erased entry stays in the store's log file until that is full, or until a restart."""
        value = os.urandom(32)
        with self.redis() as redis:
            redis.command("SET", "old", value)
        self.pass_checkpoints(6)
        self.wait_equal()
        members = [NODES[2], EXECUTORS[2]]
        self.cluster.kill_servers(members)
        self.start_again(members)
        self.wait_well()
        self.cluster.kill_servers(members)
        self.assertEqual([self.holds(member, value) for member in members], [False, True])
        self.start_again(members)
        self.wait_well()


class LyingExecutor(TrustedCase):
    @classmethod
    def start(cls):
        cls.cluster.start({EXECUTORS[0]: [os.environ["LYING_SERVER"]]})

    def test_it_is_outvoted_and_named(self):
        with self.redis() as redis:
            for count in range(1, 50):
                self.assertEqual(redis.command("INCR", "count"), count)
                self.assertEqual(redis.command("GET", "count"), b"%d" % count)
            self.assertRegex(redis.command("INFO", "steward"), b"steward_wrong_answers:[1-9]")
        liar = self.cluster.label(0, 3)
        wait_for("status names it", lambda: f"server {liar} is faulty" in self.problems())
        self.assertNotRegex(self.problems(), r"server \S+ \(0\.[^3]")
        self.assertIn(b"$5\r\ncount\r\n$2\r\n49\r\n", self.cluster.backup())


class LostLog(TrustedCase):
    def test_the_site_takes_no_updates_and_can_be_backed_up(self):
        with self.redis() as redis:
            redis.command("SET", "saved", "before")
        self.pass_checkpoints(2)
        self.wait_equal()
        self.cluster.kill_servers(NODES)
        before = {one.id: one.digest for one in self.cluster.status().values()}
        for node in NODES:
            self.cluster.wipe_server(*node)
        self.start_again(NODES)
        with self.redis() as writer:
            writer.send([("SET", "saved", "after")])
            self.assertIn(b"$5\r\nsaved\r\n$6\r\nbefore\r\n", self.cluster.backup("--allow-stale"))
        wait_for("status says so", lambda: "the cluster has stopped" in self.problems())
        self.assertIn("`steward backup --snapshot DIR --allow-stale`", self.problems())
        self.assertNotIn("cluster found", self.problems())
        self.assertEqual(self.cluster.health()[0], 5)
        self.assertIn("has been founded already", self.steward("cluster", "found", code=3))

        # The executors keep their state even if an operator without the record founds again.
        for record in self.cluster.founding_records():
            record.unlink()
        self.cluster.kill_servers(EXECUTORS)  # The command refuses if it finds their state.
        self.cluster.found()
        self.start_again(EXECUTORS)
        wait_for("all trusted nodes say so",
                 lambda: self.problems().count("it takes no updates") == len(NODES))
        self.assertEqual(self.cluster.health()[0], 5)
        wait_for("the log says so", lambda: "it takes no updates" in self.cluster.log(*NODES[0]))
        servers = self.cluster.status()
        self.assertEqual({one: servers[one].digest for one in EXECUTORS}, before)


class LostState(TrustedCase):
    def test_status_says_that_no_executor_has_the_state(self):
        self.pass_checkpoints(6)
        self.cluster.kill_servers(EXECUTORS)
        for executor in EXECUTORS:
            self.cluster.wipe_server(*executor)
        self.start_again(EXECUTORS)
        wait_for("all executors are connected", self.connected)
        wait_for("status says so", lambda: "cannot execute updates" in self.problems())
        self.assertEqual(self.cluster.health()[0], 5)


class OwnService(TrustedCase):
    """examples/counter runs in the executors, and its client uses the library."""

    @classmethod
    def start(cls):
        for server in NODES:
            cls.cluster.start_server(*server)
        for server in EXECUTORS:
            cls.cluster.start_server(*server, program=[os.environ["COUNTER"], "server"])

    def counter(self, verb, *number):
        return int(self.run_program(os.environ["COUNTER"], verb, self.cluster.file,
                                    self.cluster.keys, *number))

    def test_it_counts(self):
        self.assertEqual(self.counter("add", "40"), 40)
        self.cluster.kill_servers([NODES[0], EXECUTORS[0]])
        self.assertEqual(self.counter("add", "2"), 42)
        self.assertEqual(self.counter("read"), 42)


class ThreeSites(TrustedCase):
    sites = 3
    topology = ("shape = true",)
    ordering = (*TrustedCase.ordering, 'link_queue_bytes = "1MiB"')
    gateway_options = ("--stay",)  # The answers must come from the site that has returned.
    LAST = [(2, server) for server in range(6)]

    def installed_states(self):
        return sum(one.counters.get("machine.wide state: installed", 0)
                   for one in self.cluster.status().values() if one.id in self.LAST)

    def test_a_site_that_was_cut_off_for_long_takes_the_state_through_its_relays(self):
        # The other sites keep two checkpoint intervals and 4 MiB for a site that is absent.
        values = {f"large:{i}": os.urandom(100_000) for i in range(100)}
        before = self.installed_states()
        with self.redis(0) as first, self.redis(2) as last:
            last.command("SET", "local", "read")
            last.command("READONLY")
            self.cluster.cut(2)
            for key, value in values.items():
                first.command("SET", key, value)
            self.assertEqual(last.command("MGET", "local", "large:0"), [b"read", None])
            self.cluster.cut(2, heal=True)
            self.assertEqual(last.command("APPEND", "local", "!"), 5)
            for key, value in values.items():
                self.assertEqual(last.command("GET", key), value)
        self.wait_well()
        self.assertGreater(self.installed_states(), before)

    def test_a_site_that_has_lost_all_disks_recovers(self):
        with self.redis(2) as redis:
            redis.command("SET", "lost", "found")
        self.pass_checkpoints(3)
        self.cluster.kill_servers(self.LAST)
        for server in self.LAST:
            self.cluster.wipe_server(*server)
        self.start_again(self.LAST)
        wait_for("status prints the command",
                 lambda: "`steward cluster readmit --site chennai`" in self.problems())
        self.steward("cluster", "readmit", "--site", "chennai")
        with self.redis(2) as redis:
            self.assertEqual(redis.command("GET", "lost"), b"found")
            self.assertEqual(redis.command("APPEND", "lost", "!"), 6)
        self.wait_well()


if __name__ == "__main__":
    unittest.main()
