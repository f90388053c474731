"""The recipe of docs/history.md works as written, and `steward history` does what that page says."""

import os
import re
import subprocess
import textwrap
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase, ReplyError, wait_for

PAGE = (Path(__file__).resolve().parents[2] / "docs" / "history.md").read_text()
BAD_INPUT = 3


def fields_of(entry):
    return dict(zip(entry[1][::2], entry[1][1::2]))


class KeyHistory(ClusterCase):
    clients = ("reader",)

    def environment(self, client="operator"):
        return {**os.environ, "STEWARD_CLUSTER": str(self.cluster.file), "STEWARD_CLIENT": client,
                "STEWARD_KEYS": str(self.cluster.folder(f"client-{client}"))}

    def history(self, *arguments, code=0, client="operator"):
        done = subprocess.run([self.cluster.steward, "history", *arguments, "--client", client],
                              env=self.environment(client), text=True, timeout=PATIENCE_S,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def keep(self, prefix, *options):
        self.assertIn("stay readable", self.history("add", prefix, *options))
        self.addCleanup(self.history, "remove", prefix)
        return self.enterContext(self.redis())

    def start_watcher(self, site):
        program = re.search("```python\n(.*?)```", PAGE, re.DOTALL)[1]
        output = self.directory / "watcher.out"
        watcher = subprocess.Popen(
            ["/usr/bin/python3", "-c", program.replace("6379", str(self.cluster.gateway_ports[site]))],
            stdout=self.enterContext(output.open("w")))
        self.addCleanup(watcher.wait)
        self.addCleanup(watcher.kill)
        return lambda: (output.read_text().splitlines() or [""])[-1]

    def test_the_recipe_works_as_written(self):
        recipe = re.search("## Run a configuration service\n\n(.*?)\n\n", PAGE, re.DOTALL)[1]
        programs = (f'steward() {{ "{self.cluster.steward}" "$@"; }}\n'
                    f'redis-cli() {{ command redis-cli -p {self.cluster.gateway_ports[0]} "$@"; }}\n')

        def run(line):
            return subprocess.run(["bash", "-ec", programs + line], env=self.environment(), text=True,
                                  check=True, stdout=subprocess.PIPE, timeout=PATIENCE_S).stdout

        add, fill, change, show, revert = textwrap.dedent(recipe).splitlines()
        run(add)
        self.addCleanup(self.history, "remove", "config:")
        watched = self.start_watcher(site=2)
        with self.redis() as redis:  # Neither of these may stop the watcher.
            redis.pipeline([("HSET", "config:h", "f", 1), ("SET", "config:b", b"\xff"),
                            ("DEL", "config:b")])
        for line, limit in (fill, 5), (change, 500), (revert, 5):
            run(line)
            wait_for(f"the watcher has the limit {limit}",
                     lambda: watched() == f"[('config:limit', '{limit}'), ('config:mode', 'safe')]")
        self.assertRegex(run(show), r"SET by client 'operator'\n  before: '500'\n  after:  '5'\n"
                                    r"\d+-\d+  .*  SET by user 'default' of client 'gateway-\w+'\n"
                                    r"  before: '5'\n  after:  '500'\n.* MSET .*\n  before: no key\n")

    def test_a_watcher_resumes_at_another_gateway_after_a_failover(self):
        redis = self.keep("feed:")
        redis.command("SET", "feed:a", 1)
        seen = redis.command("REVISION", "feed:a")
        read = ("XREAD", "BLOCK", 0, "STREAMS", "__history__:feed:")
        self.cluster.kill_server(0, 0)
        with self.redis(1) as writer, self.redis(2) as watcher, ThreadPoolExecutor() as pool:
            writer.command("MSET", "other", 0, "feed:b", 2)
            (entry,) = watcher.command(*read, seen)[0][1]
            self.assertEqual(fields_of(entry)[b"key"], b"feed:b")
            waiting = pool.submit(watcher.command, *read, entry[0])
            wait_for("the watcher waits", lambda: b"blocked_clients:1" in self.clients_at(2))
            writer.command("DEL", "feed:a")
            self.assertEqual(fields_of(waiting.result()[0][1][0])[b"old"], b"1")
        self.cluster.start_server(0, 0)
        self.wait_equal()

    def clients_at(self, site):
        with self.redis(site) as redis:
            return redis.command("INFO", "clients")

    def test_revert_refuses_what_it_cannot_undo_safely(self):
        redis = self.keep("r:")
        redis.command("SET", "r:a", "first", "EX", 3600)
        created = redis.command("REVISION", "r:a").decode()
        redis.command("DEL", "r:a")
        self.history("revert", "r:a")
        self.assertEqual(redis.command("GET", "r:a"), b"first")
        redis.command("PERSIST", "r:a")
        self.history("revert", "r:a")
        self.assertGreater(redis.command("TTL", "r:a"), 0)
        self.assertIn("--force", self.history("revert", "r:a", created, code=BAD_INPUT))
        self.history("revert", "r:a", created, "--force")
        self.assertEqual(redis.command("EXISTS", "r:a"), 0)
        redis.command("SET", "r:lease", "mine", "PX", 1)
        wait_for("the expiry is recorded", lambda: "expired" in self.history("show", "r:lease"))
        self.assertIn("--persist", self.history("revert", "r:lease", code=BAD_INPUT))
        redis.pipeline([("SADD", "r:set", "a"), ("SREM", "r:set", "a"),
                        ("SET", "r:long", "x" * 70_000), ("SET", "r:long", "x")])
        for key, cause in ("r:set", "collection"), ("r:long", "64 KiB"), ("r:never", "does not hold"):
            self.assertIn(cause, self.history("revert", key, code=BAD_INPUT))

    def test_a_redaction_removes_a_value_from_every_entry_of_its_key(self):
        redis = self.keep("s:")
        redis.pipeline([("SET", "s:token", value) for value in ["\x1b[2J", "hush"] * 70])
        revision = redis.command("REVISION", "s:token").decode()
        self.assertIn("overwrite", self.history("redact", "s:token", revision, code=BAD_INPUT))
        redis.command("DEL", "s:token")
        self.assertIn("NOPERM", self.history("redact", "s:token", revision, client="reader",
                                             code=BAD_INPUT))
        self.assertIn("140 entries", self.history("redact", "s:token", revision))
        shown = self.history("show", "s:token", "--all", client="reader")
        self.assertEqual((shown.count("hush"), shown.count("redacted at"), shown.count(r"'\x1b[2J'")),
                         (0, 140, 140))
        self.assertIn("--before", self.history("show", "s:token"))
        redis.pipeline([("SADD", "s:set", "kept", "hush"), ("SREM", "s:set", "hush")])
        revision = redis.command("REVISION", "s:set").decode()
        self.assertIn("--all", self.history("redact", "s:set", revision, code=BAD_INPUT))
        self.assertIn("keeps what it holds", self.history("redact", "s:set", "--all"))
        self.assertNotIn("hush", self.history("show", "s:set"))

    def test_a_full_quota_stops_its_user_but_no_deletion(self):
        redis = self.keep("q:", "--quota", "1KiB")
        replies = redis.pipeline([("SET", f"q:{number}", 1) for number in range(20)])
        self.assertIsInstance(replies[-1], ReplyError)
        self.assertIn("fills its quota", self.history("list"))
        self.assertEqual(redis.command("DEL", "q:0"), 1)
        with self.redis(1) as other:
            self.assertEqual(other.command("SET", "q:0", 2), b"OK")
        self.history("set", "q:", "--keep", "1s")
        wait_for("the entries leave", lambda: redis.command("XLEN", "__history__:q:") == 0)
        self.assertEqual(redis.command("SET", "q:0", 3), b"OK")

    def test_many_existing_keys_are_indexed_before_add_returns(self):
        redis = self.enterContext(self.redis())
        redis.pipeline([("MSET", *(word for i in range(1000) for word in (f"i:{part}:{i:03}", 1)))
                        for part in range(8)])
        self.history("add", "i:", "--keep", "0")
        self.addCleanup(self.history, "remove", "i:")
        self.assertEqual(redis.command("KEYRANGE", "i:7:99"), [b"i:7:99%d" % i for i in range(10)])
        cursor, keys = redis.command("SCAN", 0, "MATCH", "i:*")
        self.assertEqual((cursor, len(keys)), (b"0", 8000))


if __name__ == "__main__":
    unittest.main()
