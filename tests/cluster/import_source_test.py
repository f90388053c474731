"""Reading costs the source of `steward import` no key, and an unknown state is never a match."""

import re
import unittest

from import_case import BAD_INPUT, CHANGED, COMPARING, COPYING, HOST, ImportCase, free_ports, repeat

UNVERIFIED = "cannot verify that nothing is missing"
# It answers HPEXPIRETIME as Redis 7.4 would, for a server that may be older.
FIELD_DEADLINES = b"""local times = {}
for i = 3, #ARGV do times[i - 2] = redis.call('SISMEMBER', 'expiring', ARGV[i]) * 2 - 1 end
return times"""


def info(redis, field):
    return int(re.search(rb"\n%s:(\d+)" % field.encode(), redis.command("INFO"))[1])


def with_field_deadlines(data):
    """Claims a hash with such deadlines, as Redis does even after HPERSIST."""
    data = re.sub(rb"expires=0,avg_ttl=0", b"subexpiry=000000001", data)
    return re.sub(rb"\*(\d+)\r\n\$12\r\nHPEXPIRETIME\r\n",
                  lambda found: b"*%d\r\n$4\r\nEVAL\r\n$%d\r\n%s\r\n$1\r\n1\r\n" % (
                      int(found[1]) + 2, len(FIELD_DEADLINES), FIELD_DEADLINES), data)


class Sources(ImportCase):
    def leave_free(self, source, size):
        source.command("CONFIG", "SET", "maxmemory", info(source, "used_memory") + size)

    def test_a_nearly_full_source_loses_no_key(self):
        source = self.start_redis("--maxmemory-policy", "allkeys-lru", "--list-compress-depth", 1)
        repeat(source, 200, "'HSET'", "'page' .. i", "'body'", "string.rep('x', 20000)")
        repeat(source, 200, "'SET'", "'text' .. i", "string.rep('x', 15000)")
        self.leave_free(source, 3 << 20)
        self.assertIn("400 keys can be imported", self.steward("import", source.address, "--check"))

        source.command("CONFIG", "SET", "maxmemory", 0)
        repeat(source, 100, "'HSET'", "'hash'", "i", "string.rep('x', 40000)")
        # The list is stored compressed, and its large elements follow many small ones.
        repeat(source, 1110, "'RPUSH'", "'list'", "string.rep('x', i > 1100 and 400000 or 1)")
        self.leave_free(source, 3 << 20)
        self.assertIn("--risk-evictions", self.steward("import", source.address, code=BAD_INPUT))
        self.assertIn("402 keys are imported, and match",
                      self.steward("import", source.address, "--risk-evictions"))
        self.assertEqual(info(source, "evicted_keys"), 0)

        self.leave_free(source, 1 << 20)
        for more in ["--check"], ["--allow-incomplete", "--risk-evictions"]:
            said = self.steward("import", source.address, *more, code=BAD_INPUT)
            self.assertIn("maxmemory-policy noeviction", said)
        source.command("CONFIG", "SET", "maxmemory-policy", "noeviction")
        self.steward("import", source.address, "--check")
        self.assertEqual(source.command("DBSIZE"), 402)

    def test_a_key_that_may_not_fit_is_not_read(self):
        huge = "string.rep('x', i == 2 and 12000000 or 1)"
        for options, words, reason in (
                ([], (2000, "'HSET'", "'risky'", "i", huge), "raise its maxmemory"),
                (["--list-compress-depth", 1], (3, "'RPUSH'", "'risky'", huge), "raise its maxmemory"),
                ([], (70_000, "'SADD'", "'risky'", "i"), "size is unknown"),
                (["--rename-command", "MEMORY", ""], (3, "'SADD'", "'risky'", "i"), "size is unknown")):
            source = self.start_redis("--maxmemory-policy", "allkeys-lru", *options)
            repeat(source, *words)
            self.leave_free(source, 6 << 20)
            said = self.steward("import", source.address, "--check", code=BAD_INPUT)
            self.assertRegex(said, f"the key 'risky' could make .*{reason}.* --risk-evictions")
            self.assertIn("maxmemory-policy noeviction", said)
            self.assertEqual(info(source, "evicted_keys"), 0)
            self.assertLess(info(source, "total_net_output_bytes"), 1 << 20)
        self.steward("import", source.address, "--check", "--risk-evictions")
        source.command("CONFIG", "SET", "maxmemory-policy", "noeviction")
        self.steward("import", source.address, "--check")

    def test_a_reply_that_cannot_be_divided_is_not_asked_for(self):
        source = self.start_redis("--maxmemory-policy", "allkeys-lru",
                                  "--hash-max-listpack-value", 100_000)
        repeat(source, 100, "'HSET'", "'compact'", "i", "string.rep('x', 40000)")
        source.command("SADD", "wide", "x" * (4 << 20))
        # Each of these fields would fit, but a scan returns all that share a bucket.
        repeat(source, 32, "'HSET'", "'crowded'", "i", "string.rep('x', 400000)")
        for _ in range(3):
            self.leave_free(source, 3 << 20)
            said = self.steward("import", source.address, "--check", "--risk-evictions", code=BAD_INPUT)
            key = re.search("reading the key '(.*)' could make the source evict", said)[1]
            self.assertEqual(source.command("DEL", key), 1)
        self.assertEqual(info(source, "evicted_keys"), 0)

    def test_an_eviction_fails_the_check_and_the_import(self):
        source = self.start_redis("--maxmemory-policy", "volatile-lru")

        def evict():
            for limit in 1, 0:
                self.run_all(source, ("CONFIG", "SET", "maxmemory", limit), ("PING",))

        lenient = ["--allow-incomplete", "--risk-evictions"]
        for walk, more in (1, ["--check"]), (COPYING, []), (COMPARING, lenient):
            source.command("SET", "session", 1, "EX", 90_000)
            said = self.steward("import", self.relay(source, "SCAN", walk, evict), *more, code=CHANGED)
            self.assertIn("has evicted 1 keys", said)

    def test_a_limit_on_waiting_replies(self):
        for options in [], ["--rename-command", "MEMORY", ""]:
            source = self.start_redis("--client-output-buffer-limit", "normal 1mb 0 0", *options)
            repeat(source, 60, "'HSET'", "'page' .. i", "'body'", "string.rep('x', 30000)")
            repeat(source, 60, "'RPUSH'", "'list'", "string.rep('x', 30000)")
            self.assertIn("61 keys are imported, and match", self.steward("import", source.address))
        source.command("CONFIG", "SET", "client-output-buffer-limit", "normal 25000 0 0")
        self.assertIn("client-output-buffer-limit", self.steward("import", source.address, code=2))

    def test_replaced_keys_are_named(self):
        source = self.start_redis()
        shared = [f"queue:{number}" for number in range(12)]
        self.run_all(source, ("SET", "first", 1), ("SELECT", 1), ("SET", "new", 1),
                     *(("RPUSH", key, "mail") for key in shared))
        self.run_all(self.target, ("SET", "other", 1), *(("SET", key, "old") for key in shared))
        said = self.steward("import", source.address + "/1", "--check")
        self.assertCountEqual(re.findall("would replace '(.*)'", said), shared)
        self.assertEqual(self.target.command("GET", shared[0]), b"old")
        self.assertRegex(self.steward("import", source.address + "/1"),
                         r"already has: ('queue:\d+'(, )?){10} and 2 more")

    def test_a_replica_that_has_never_synchronized(self):
        replica = self.start_redis("--replicaof", HOST, *free_ports(1))
        for more in [], ["--allow-incomplete"]:
            said = self.steward("import", replica.address, *more, code=BAD_INPUT)
            self.assertIn("never been synchronized", said)

    def test_a_source_without_a_count_of_writes(self):
        source = self.start_redis()
        source.command("SET", "balance", 1)
        address = self.relay(source, rewrite=lambda data: data.replace(b"\nrdb_", b"\nxxx_"))
        self.assertIn("lacks rdb_changes_since_last_save", self.steward("import", address, code=BAD_INPUT))
        said = self.steward("import", address, "--allow-incomplete")
        self.assertRegex(said, f"(?s)warning: .*{UNVERIFIED}")
        self.assertNotIn("match", said)
        self.assert_same(source, self.target)

    def test_deadlines_on_fields_are_looked_up(self):
        source = self.start_redis()
        repeat(source, 1500, "'HSET'", "'large'", "i", "i")
        self.run_all(source, ("HSET", "user", "name", "Ann", "token", 7), ("HSET", "plain", "name", "Bo"),
                     ("SADD", "expiring", "token", *range(1, 1500, 100)))
        address = self.relay(source, rewrite=with_field_deadlines)
        said = self.steward("import", address, code=BAD_INPUT)
        self.assertCountEqual(re.search("HPERSIST removes: (.*)", said)[1].split(", "), ["'user'", "'large'"])
        source.command("DEL", "expiring")
        self.steward("import", address)
        self.assert_same(source, self.target)


class BackupFiles(ImportCase):
    def test_only_a_whole_backup_is_imported(self):
        self.target.command("MSET", "a", "first", "b", "second")
        self.steward("backup", "--out", "whole")
        self.assertIn("is intact", self.steward("backup", "--verify", "whole"))
        self.target.command("FLUSHALL")
        whole, file = (self.folder / "whole").read_bytes(), self.folder / "other"
        starts = [found.start() for found in re.finditer(rb"\*\d", whole)]
        for content, words in ((whole.replace(b"first", b"First"), "checksum is wrong"), (b"", "is empty"),
                               *((whole[:size], "incomplete") for size in (1, -1, *starts[1:]))):
            file.write_bytes(content)
            self.assertIn(words, self.steward("import", file, code=BAD_INPUT))
            self.assertIn(words, self.steward("backup", "--verify", file, code=1))
        self.assertEqual(self.target.command("DBSIZE"), 0)

        file.write_bytes(whole[:starts[2]])
        self.assertIn(f"1 keys are imported, but the import {UNVERIFIED}",
                      self.steward("import", file, "--allow-incomplete"))
        self.assertIn("2 keys are imported, and match", self.steward("import", "whole"))

    def test_a_backup_of_an_earlier_release(self):
        (self.folder / "old").write_bytes(b"*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n")
        self.assertRegex(self.steward("import", "old"), f"(?s)has no end mark.*{UNVERIFIED}")
        self.assertEqual(self.target.command("GET", "key"), b"value")
        self.assertIn("has no checksum", self.steward("backup", "--verify", "old", code=BAD_INPUT))
        self.steward("backup", "--out", "old")
        del self.environment["STEWARD_CLUSTER"], self.environment["STEWARD_KEYS"]
        self.assertIn("is intact", self.steward("backup", "--verify", "old"))


if __name__ == "__main__":
    unittest.main()
