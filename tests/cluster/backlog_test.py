"""A queue with a backlog can always be worked off, and simultaneous random choices differ."""

import contextlib
import unittest
import uuid

from cluster_case import ClusterCase, ClusterError, ReplyError

CLEANUP = "return redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', ARGV[1])"


class Backlog(ClusterCase):
    local = "single"
    sites = 1
    clients = ("user",)

    def check_late_cleanups(self, redis):
        for length, total, due in (300, 10_000, 5000), (36, 60_000, 15_000):
            for first in range(0, total, 1000):
                redis.command("ZADD", "z", *(word for score in range(first, first + 1000)
                                             for word in (score + 1, str(uuid.uuid4()).ljust(length))))
            self.assertEqual(redis.command("ZREMRANGEBYSCORE", "z", "-inf", due), due)
            self.assertEqual(redis.command("EVAL", CLEANUP, 1, "z", total - 1000), total - due - 1000)
            self.assertEqual(redis.command("ZCARD", "z"), 1000)
            redis.command("FLUSHALL")

    def check_raised_budget(self, redis):
        heavy = ("EVAL", "for i = 1, 6e6 do end return 1", 0)
        with self.assertRaisesRegex(ReplyError, "`steward budget FACTOR`, up to a factor of 8"):
            redis.command(*heavy)
        with self.assertRaisesRegex(ClusterError, "from 1 to 8"):
            self.cluster.budget("9")
        with self.assertRaisesRegex(ClusterError, "only operators"):
            self.cluster.budget("2", client="user")
        self.cluster.budget("4")
        self.assertIn("is 4.", self.cluster.budget(client="user"))
        self.assertEqual(redis.command(*heavy), 1)

    def check_ranges_of_names(self, redis):
        redis.pipeline([("ZADD", "hours", hour, f"{hour:02}:00") for hour in range(24)])
        self.assertEqual(redis.command("ZLEXCOUNT", "hours", "[09:00", "(17:00"), 8)
        self.assertEqual(redis.command("ZREMRANGEBYLEX", "hours", "[23:00", "+"), 1)

    def check_random_choices(self, redis):
        redis.command("SADD", "s", *range(1000))
        script = ("EVAL", "return redis.call('SRANDMEMBER', 's')", 0)
        self.assertGreater(len(set(redis.pipeline([script] * 50))), 30)

    def check_full_store(self, redis):
        self.cluster.maxmemory("64KiB")
        for count in 500, 20, 1:
            with contextlib.suppress(ReplyError):
                while True:
                    jobs = redis.command("LPUSH", "jobs", *["a waiting job"] * count)
        work = [("LMOVE", "jobs", "the jobs of one worker", "RIGHT", "LEFT"),
                ("LREM", "the jobs of one worker", 1, "a waiting job")]
        self.assertEqual(redis.command("BLMOVE", *work[0][1:], 1), b"a waiting job")
        self.assertEqual(redis.pipeline(work * (jobs - 1)), [b"a waiting job", 1] * (jobs - 1))

    def test_backlogs(self):
        self.cluster.scripts("--allow", "all")
        with self.redis() as redis:
            for check in (self.check_late_cleanups, self.check_raised_budget,
                          self.check_ranges_of_names, self.check_random_choices,
                          self.check_full_store):
                with self.subTest(check.__name__):
                    redis.command("FLUSHALL")
                    check(redis)


if __name__ == "__main__":
    unittest.main()
