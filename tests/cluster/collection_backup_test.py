"""Both kinds of backup keep hashes, sets, lists and sorted sets of any size, with deadlines."""

import subprocess
import unittest

from cluster_case import PATIENCE_S, ReplyError
from snapshot_test import SnapshotCase

DEADLINE = 4_000_000_000_000
LONGEST = 512 << 10
LONG_LIST = [b"%d" % number for number in range(40_000)]  # A backup reads it in two pages.


def commands_that_fill(name, members):
    for first in range(0, len(members), 500):
        some = list(enumerate(members[first:first + 500], first))
        yield "HSET", f"hash:{name}", *(word for _, one in some for word in (one, one[::-1]))
        yield "SADD", f"set:{name}", *(one for _, one in some)
        yield "RPUSH", f"list:{name}", *(one for _, one in some)
        yield "ZADD", f"zset:{name}", *(word for rank, one in some for word in (rank / 7, one))


class CollectionBackups(SnapshotCase):
    def run_all(self, cluster, *commands):
        with self.redis(cluster) as redis:
            replies = redis.pipeline(commands)
        self.assertEqual([one for one in replies if isinstance(one, ReplyError)], [])
        return replies

    def fill(self, cluster):
        self.run_all(cluster, *commands_that_fill("small", [b"", b"a\r\n\0\xff"]),
                     *commands_that_fill("large", [b"%0100d" % one for one in range(3000)]),
                     *commands_that_fill("wide", [b"w" * LONGEST]),
                     ("ZADD", "zset:small", "-inf", "least", "inf", "most"),
                     ("SADD", "k" * 1024, "longest key"), ("SET", "string", "value"),
                     *(("PEXPIREAT", key, DEADLINE)
                       for key in ("string", "hash:small", "set:large")))

    def value_of(self, redis, key):
        kind = redis.command("TYPE", key).decode()
        if kind == "hash":
            words = redis.command("HGETALL", key)
            return dict(zip(words[::2], words[1::2]))
        if kind == "set":
            return set(redis.command("SMEMBERS", key))
        if kind == "zset":
            return tuple(redis.command("ZRANGE", key, 0, -1, "WITHSCORES"))
        if kind == "list":
            step = 8 if key == b"list:wide" else 10_000
            return [one for first in range(0, redis.command("LLEN", key), step)
                    for one in redis.command("LRANGE", key, first, first + step - 1)]
        return redis.command("GET", key)

    def contents(self, cluster):
        with self.redis(cluster) as redis:
            return {key: (self.value_of(redis, key), redis.command("PEXPIRETIME", key))
                    for key in redis.command("KEYS", "*")}

    def assert_holds(self, cluster, expected):
        found = self.contents(cluster)
        self.assertEqual(set(found), set(expected))
        self.assertEqual([key for key in found if found[key] != expected[key]], [])

    def load(self, cluster, commands):
        done = subprocess.run(["redis-cli", "-h", "127.0.0.1", "-p", str(cluster.gateway_ports[0]),
                               "--pipe"], input=commands, capture_output=True, timeout=PATIENCE_S)
        self.assertIn(b"errors: 0,", done.stdout, done.stderr)

    def test_redis_commands(self):
        cluster = self.cluster("paxos", "single", 1)
        self.fill(cluster)
        for number in range(16):  # No reply can hold all of this list.
            self.run_all(cluster, ("RPUSH", "list:wide", bytes([number]) * LONGEST))
        expected = self.contents(cluster)
        file = self.directory / "commands"
        backup = ("backup", "--client=user", "--key-by-key", "--out", file)
        self.steward(cluster, "acl", "set", "--key=user", "%R~*", "+@read")
        self.assertIn("14 keys are copied", self.steward(cluster, *backup))
        self.steward(cluster, "acl", "set", "--key=user", "nocommands", "+@string", "+@keyspace")
        self.assertIn("NOPERM", self.steward(cluster, *backup, code=3))
        commands = file.read_bytes()

        # The first restore is interrupted before the last piece of a list.
        self.run_all(cluster, ("FLUSHALL",), ("SET", "list:large", "old", "PXAT", DEADLINE))
        last_piece = commands.rindex(b"RPUSH\r\n$28\r\nlist:large")
        self.load(cluster, commands[:commands.rindex(b"*", 0, last_piece)])
        self.assertEqual(self.run_all(cluster, ("GET", "list:large")), [b"old"])
        self.load(cluster, commands)
        self.assert_holds(cluster, expected)

        self.load(cluster, commands.replace(b"\n%d\r" % DEADLINE, b"\n1000000000000\r"))
        self.assert_holds(cluster, {key: one for key, one in expected.items() if one[1] < 0})

    def fill_queue(self, cluster):
        self.run_all(cluster, ("FLUSHALL",), *(("RPUSH", "queue", *LONG_LIST[first:first + 2000])
                                               for first in range(0, len(LONG_LIST), 2000)))

    def back_up_during(self, cluster, change, times):
        """The full pipe holds the backup in the first page of the list while that is changed."""
        self.fill_queue(cluster)
        with subprocess.Popen(self.command(cluster, "backup", "--key-by-key"), pipesize=4096,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as backup:
            lines = []
            for line in backup.stdout:
                lines.append(line)
                if line == b"100\r\n" and times > 0:
                    times -= 1
                    self.run_all(cluster, change)
            remarks = backup.stderr.read()
        return backup.returncode, b"".join(lines), remarks

    def test_a_list_changes_during_a_backup(self):
        cluster = self.cluster("paxos", "single", 1)
        for change in ("LPOP", "queue"), ("DEL", "queue"), ("SET", "queue", "string"):
            code, commands, remarks = self.back_up_during(cluster, change, times=1)
            self.assertEqual(code, 0, remarks)
            expected = self.contents(cluster)
            self.run_all(cluster, ("FLUSHALL",))
            self.load(cluster, commands)
            self.assert_holds(cluster, expected)
        code, _, remarks = self.back_up_during(cluster, ("LPOP", "queue"), times=3)
        self.assertEqual(code, 2, remarks)
        self.assertIn(b"'queue' is a long list", remarks)
        for _ in range(2):  # The second replaces a file that begins with a collection.
            self.steward(cluster, "backup", "--out", self.directory / "commands")

    def restore_snapshot(self, top=()):
        old, new = (self.cluster("paxos", "single", 1, top) for _ in range(2))
        self.fill(old)
        self.steward(old, "backup", "--snapshot", self.snapshot)
        self.assertIn("14 keys", self.steward(old, "backup", "--verify", self.snapshot))
        self.steward(new, "restore", self.snapshot)
        for cluster in old, new:  # Old members are found, and new nodes overwrite no old ones.
            self.run_all(cluster, *commands_that_fill("large", [b"%0100d" % one
                                                                for one in range(2900, 3100)]))
        self.assert_holds(new, self.contents(old))
        return old, new

    def test_a_snapshot(self):
        self.restore_snapshot()

    def test_both_kinds_with_accountability(self):
        old, new = self.restore_snapshot(("accountability = true",))
        self.run_all(new, ("FLUSHALL",))
        self.load(new, old.backup())
        self.assert_holds(new, self.contents(old))
        self.run_all(new, ("HSET", "hash:small", "first", 1))
        self.run_all(new, ("HINCRBY", "hash:small", "second", 1))
        self.assertIn("HINCRBY", self.steward(new, "graph", "explain", "hash:small"))


if __name__ == "__main__":
    unittest.main()
