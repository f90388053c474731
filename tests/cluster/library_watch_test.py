"""Programs watch keys through the C++ library, and examples/configuration stays current."""

import json
import os
import queue
import signal
import subprocess
import threading
import time
import unittest

from cluster_case import PATIENCE_S, ClusterCase, wait_for


class Program:
    """Runs watching_client.cc or the example with the key "app" until the test ends."""

    def __init__(self, case, variable="WATCHING_CLIENT"):
        self.process = case.enterContext(subprocess.Popen(
            [os.environ[variable], case.cluster.file, case.cluster.folder("client-app"), "app"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.position = None  # the last that it has printed
        self._lines = queue.Queue()
        reader = threading.Thread(target=self._read)
        reader.start()
        case.addCleanup(reader.join)
        case.addCleanup(self.process.kill)

    def _read(self):
        for line in self.process.stdout:
            self._lines.put(line.rstrip("\n"))
        self._lines.put(f"exit {self.process.wait()}")

    def line(self):
        text, _, position = self._lines.get(timeout=PATIENCE_S).partition(" @")
        self.position = position or self.position
        return text

    def ask(self, line):
        print(line, file=self.process.stdin, flush=True)
        return self.line()

    def finish(self):
        self.process.stdin.close()
        return self.line()


class Watching(ClusterCase):
    local = "pbft"
    sites = 1
    clients = ("app",)
    top = ("accountability = true",)

    def setUp(self):
        self.command = self.enterContext(self.redis()).command

    def watch(self, arguments):
        program = Program(self)
        self.assertEqual(program.ask(f"watch {arguments}"), "watching")
        return program

    def expect(self, program, *lines):
        self.assertEqual(tuple(program.line() for _ in lines), lines)

    def acl(self, verb, *arguments):
        self.cluster.run_as("operator", f"acl {verb}", *arguments)

    def overflow_log(self, key):
        self.assertIn("4KiB", self.cluster.maxmemory("--message-log", "4KiB"))
        for _ in range(20):
            self.command("SET", key, "x" * 1000)
        self.command("DEL", key)
        self.cluster.maxmemory("--message-log", "1MiB")

    def test_each_kind_of_change(self):
        program = self.watch("a:")
        self.command("MSET", "a:1", "one", "other", "two")
        self.command("DEL", "a:1")
        self.command("SET", "a:2", "brief", "PX", 500)
        self.expect(program, "put a:1 one", "deleted a:1", "put a:2 brief", "deleted a:2")
        self.command("FLUSHALL")
        self.expect(program, "flushed")
        self.assertEqual(program.finish(), "exit 0")

    def test_a_new_process_resumes_while_the_log_holds_the_position(self):
        first = self.watch("b:")
        self.command("MSET", "b:1", "last", "b:2", "two")
        self.expect(first, "put b:1 last")  # The callback has destroyed its watch.
        self.assertEqual(first.finish(), "exit 0")
        self.command("SET", "b:3", "three")
        second = self.watch(f"b: {first.position}")
        self.expect(second, "put b:2 two", "put b:3 three")
        self.assertEqual(second.ask("cancel"), "cancelled")
        self.command("SET", "b:4", "four")
        third = self.watch(f"b: {second.position}")
        self.expect(third, "put b:4 four")
        self.assertEqual(third.ask("close"), "closed")
        self.assertEqual(third.ask("cancel"), "cancelled")
        self.assertEqual(third.finish(), "exit 0")
        self.assertRegex(second.ask(f"watch never: {third.position}"), "^refused kNotFound LOST")
        self.overflow_log("b:5")
        self.assertRegex(second.ask(f"watch b: {third.position}"), "^refused kNotFound LOST")
        self.assertRegex(second.ask("watch " + "b" * 257), "^refused kBadInput .* 256 bytes")

    def test_only_the_rule_of_the_key_counts(self):
        self.acl("set", "--user=default", "off")
        self.addCleanup(self.acl, "set", "--user=default", "on")
        self.acl("set", "--key=app", "--", "~c:*", "+@all")
        self.addCleanup(self.acl, "set", "--key=app", "reset", "allkeys", "allchannels", "allcommands")
        program, writer = self.watch("c:"), Program(self)
        self.assertEqual(writer.ask("SET c:1 one"), "OK")
        self.expect(program, "put c:1 one")
        self.acl("set", "--key=app", "--", "resetkeys")
        self.assertRegex(program.line(), "^ended kPermission NOPERM")
        self.assertRegex(program.ask("GET c:1"), "^kBadInput NOPERM")
        self.assertRegex(program.ask("watch c:"), "^refused kPermission NOPERM")
        self.assertEqual(program.finish(), "exit 0")

    def test_a_write_depends_on_the_changes_that_were_seen(self):
        program = self.watch("d:")
        self.command("SET", "d:1", "bad")
        self.expect(program, "put d:1 bad")
        self.assertEqual(program.ask("SET derived 1"), "OK")
        self.cluster.graph("mark", "d:1")
        self.addCleanup(self.cluster.graph, "unmark", "d:1")
        path = json.loads(self.cluster.graph("explain", "derived", "--json"))
        self.assertCountEqual([one["label"] for one in path], ["corrupt", "suspect"])

    def test_the_example_reads_again_after_a_loss(self):
        self.command("SET", "config:a", 1)
        example = Program(self, "CONFIGURATION")
        self.expect(example, "settings: config:a=1")
        self.command("SET", "config:b", 2)
        self.expect(example, "settings: config:a=1 config:b=2")
        example.process.send_signal(signal.SIGSTOP)
        os.waitpid(example.process.pid, os.WUNTRACED)
        self.command("DEL", "config:a")
        self.overflow_log("config:c")
        example.process.send_signal(signal.SIGCONT)
        self.assertRegex(example.line(), "^LOST")
        self.expect(example, "settings: config:b=2")
        self.command("DEL", "config:b")
        self.expect(example, "settings:")

    def test_the_loss_of_the_leader_leaves_no_gap(self):
        program = self.watch("e:")
        _, leader = self.cluster.leaders()[0]
        for number in range(20):
            if number == 10:
                self.cluster.kill_server(0, leader)
                self.addCleanup(self.cluster.start_server, 0, leader)
            self.command("SET", "e:1", number)
        self.expect(program, *(f"put e:1 {number}" for number in range(20)))
        self.assertEqual(program.finish(), "exit 0")


class ManyWatches(ClusterCase):
    sites = 1
    clients = ("app",)

    def setUp(self):
        self.gateway = self.enterContext(self.redis())
        self.program = Program(self)

    def ask(self, line, answer):
        self.assertEqual(self.program.ask(line), answer)

    def keep_watch(self, arguments):
        self.ask(f"watch {arguments}", "watching")
        self.ask("keep", "kept")

    def test_one_resumes_beside_another(self):
        self.keep_watch("other:")
        self.ask("watch a:", "watching")
        self.ask("cancel", "cancelled")
        for number in range(100):
            self.gateway.command("SET", "a:1", number)
            if number == 10:
                print(f"watch a: {self.program.position}", file=self.program.process.stdin, flush=True)
        self.assertEqual([self.program.line() for _ in range(101)],
                         ["watching", *(f"put a:1 {number}" for number in range(100))])
        self.gateway.command("SET", "other:1", "still")
        self.assertEqual(self.program.line(), "put other:1 still")

    def confirmed(self):
        return int(self.program.ask("confirmed"))

    def test_new_and_resumed_ones_share_their_renewals(self):
        for number in range(40):
            self.keep_watch(f"idle:{number}:")
            self.keep_watch(f"idle:{number}: {self.program.position}")
        begun = time.monotonic_ns()
        self.ask("watch last:", "watching")
        self.assertGreater(self.confirmed(), begun)
        before, period_later = self.client_updates(), time.monotonic_ns() + 5 * 10**9
        wait_for("the watch is renewed", lambda: self.confirmed() > period_later)
        self.assertLess(self.client_updates() - before, 30)

    def test_none_is_confirmed_while_the_servers_are_silent(self):
        self.ask("watch a:", "watching")
        for server in self.cluster.live_servers():
            self.cluster.pause_server(*server)
        paused = time.monotonic_ns()
        time.sleep(5.5)  # The client sends a renewal in this time.
        confirmed = self.confirmed()
        for server in self.cluster.live_servers():
            self.cluster.resume_server(*server)
        self.assertLess(confirmed, paused)
        wait_for("the watch is confirmed again", lambda: self.confirmed() > paused)


class StoppedCommands(ClusterCase):
    sites = 1
    clients = ("app",)

    def test_scripts_wait_for_a_new_budget_and_run_once(self):
        self.cluster.scripts("--allow", "all")
        with self.redis() as redis:
            digest = redis.command("SCRIPT", "LOAD", "for i = 1, 500 do redis.call('incr', KEYS[1]) end")
            self.assertEqual(Program(self).ask(f"burst 100 EVALSHA {digest.decode()} 1 n"), "0 failed")
            self.assertEqual(redis.command("GET", "n"), b"50000")

    def test_keys_goes_beyond_the_budget_of_a_reservation(self):
        with self.redis() as redis:
            redis.pipeline([("SET", f"{number:01000}", "") for number in range(3000)])
        self.assertEqual(Program(self).ask(f"KEYS *{'?' * 900}77"), "30 elements")


if __name__ == "__main__":
    unittest.main()
