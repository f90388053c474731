"""The recipes of docs/moving.md move a Redis and its users in, and the data out again.

They run as written, except for their addresses. MOVING_KEYS sets the number of keys."""

import os
import re
import unittest
from pathlib import Path

from cluster_case import ReplyError, wait_for
from import_case import DEADLINE, HOST, ImportCase, repeat

PAGE = Path(__file__).resolve().parents[2] / "docs" / "moving.md"
KEYS = int(os.environ.get("MOVING_KEYS", 1_000_000))
PASSWORD = "the password of the default user"


class Moving(ImportCase):
    def follow(self, heading, redis):
        recipe = re.search(rf"^## {heading}\n\n((?:    .*\n)+)", PAGE.read_text(), re.M)[1]
        recipe = re.sub(r"\d+\.\d+\.\d+\.\d+", HOST, recipe).replace("6379", str(redis.port))
        self.assertEqual(self.spawn("bash", "-exc", recipe).wait(), 0)

    def start_with_password(self):
        redis = self.start_redis("--requirepass", PASSWORD, "--enable-debug-command", "local")
        redis.command("AUTH", PASSWORD)
        return redis

    def test_in_and_out_again(self):
        old, new = self.start_with_password(), self.start_with_password()
        self.fill(old)
        each = KEYS // 5
        repeat(old, each, "'SET'", "'shop:' .. i", "'value ' .. i", "'PXAT'", f"{DEADLINE} + i")
        repeat(old, each, "'HSET'", "'hash:' .. i", "'name'", "redis.sha1hex(i)", "'visits'", "i")
        repeat(old, each, "'SADD'", "'set:' .. i", "i", "'red'", "'green'")
        repeat(old, each, "'RPUSH'", "'list:' .. i", "'first'", "i", "'last'")
        repeat(old, each, "'ZADD'", "'zset:' .. i", "i / 7", "'ann'", "-i", "'bob'")
        old.command(*"ACL SETUSER ann on >her-password ~shop:* +@read".split())
        self.environment["REDISCLI_AUTH"] = PASSWORD
        self.environment["PATH"] = f"{Path(self.cluster.steward).resolve().parent}:{os.environ['PATH']}"

        self.follow("Move in from Redis", old)
        with self.redis() as client:
            wait_for("the gateway knows the user",
                     lambda: client.pipeline([("AUTH", "ann", "her-password")]) == [b"OK"])
            self.assertEqual(client.command("GET", "shop:1"), b"value 1")
            self.assertRaisesRegex(ReplyError, "NOPERM", client.command, "HLEN", "hash:1")
            client.command("AUTH", PASSWORD)
            self.assertEqual(client.command("DBSIZE"), old.command("DBSIZE"))

        self.follow("Move out to Redis", new)
        # The digest covers all values, and which keys have a deadline.
        questions = [("DBSIZE",), ("DEBUG", "DIGEST"), ("PEXPIRETIME", "hash:large"),
                     *(("PEXPIRETIME", f"shop:{number}") for number in range(1, each, 97))]
        self.assertEqual(new.pipeline(questions), old.pipeline(questions))


if __name__ == "__main__":
    unittest.main()
