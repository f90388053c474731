"""Deadlines, WATCH and scripts through the gateways of several sites."""

import hashlib
import unittest

from cluster_case import ClusterCase, ClusterError, ReplyError, wait_for
from redis import Redis as RedisPy


class Expiry(ClusterCase):
    clients = ("user",)

    def test_a_lease_ends_everywhere_and_a_deadline_outlasts_a_restart(self):
        with self.redis(0) as near, self.redis(1) as far:
            near.command("SET", "session", "v", "EX", "3600")
            deadline = near.command("PEXPIRETIME", "session")
            near.command("SET", "lease", "near", "NX", "PX", "300")
            wait_for("the lease is free", lambda: far.command("SET", "lease", "far", "NX"))
            near.command("SET", "short", "v", "PX", "500")
            for site, server in self.cluster.live_servers():
                self.cluster.stop_server(site, server)
                self.cluster.start_server(site, server)
            wait_for("all are connected", self.connected)
            wait_for("the key has expired", lambda: near.command("EXISTS", "short") == 0)
            self.assertEqual(near.command("PEXPIRETIME", "session"), deadline)
            self.assertIn(b"PXAT\r\n$13\r\n%d\r\n" % deadline, self.cluster.backup())
            near.command("DEL", "session")
        self.wait_equal()

    def test_many_keys_expire_without_further_writes(self):
        with self.redis() as redis:
            redis.command("FLUSHDB")
            redis.pipeline([("SET", f"k{i}", "v", "PX", "1000") for i in range(5000)])
            wait_for("all are removed", lambda: redis.command("DBSIZE") == 0)

    def test_expired_keys_do_not_pile_up_under_pipelines(self):
        keys = 8000
        with self.redis() as redis:
            redis.command("FLUSHDB")
            for prefix in "ab":
                # Agreed time has passed all earlier deadlines once the last key can be taken.
                wait_for("all have expired", lambda: redis.command("SET", "last", "", "NX"))
                writes = [("SET", f"{prefix}{i}", "v", "PX", "100") for i in range(keys - 1)]
                redis.pipeline([*writes, ("PEXPIRE", "last", "100")])
                self.assertLessEqual(redis.command("DBSIZE"), keys)
            redis.command("FLUSHDB")

    def test_watch_sees_a_write_at_another_site(self):
        with self.redis(0) as near, self.redis(2) as far:
            transaction = [("MULTI",), ("INCR", "count"), ("EXEC",)]
            near.command("WATCH", "guard")
            far.pipeline([("SET", "guard", ""), ("DEL", "guard")])
            self.assertIsNone(near.pipeline(transaction)[-1])
            near.command("WATCH", "guard")
            far.command("SET", "other", "")
            self.assertEqual(near.pipeline(transaction)[-1], [1])

    def test_scripts_run_once_an_operator_allows_them(self):
        digest = hashlib.sha1(b"return 1").hexdigest()
        self.assertIn("No script", self.cluster.scripts("--deny", "all"))
        with self.assertRaisesRegex(ClusterError, "only operators"):
            self.cluster.scripts("--allow", "all", client="user")
        with self.assertRaisesRegex(ClusterError, "names no script"):
            self.cluster.scripts("--allow", "some")
        with self.redis() as redis:
            with self.assertRaisesRegex(ReplyError, f"steward scripts --allow {digest}"):
                redis.command("EVAL", "return 1", "0")
            self.assertIn(digest, self.cluster.scripts("--allow", digest.upper()))
            self.assertEqual(redis.pipeline([("EVAL", "return 1", "0")] * 500), [1] * 500)

    def test_the_lock_of_redis_py(self):
        self.cluster.scripts("--allow", "all")
        with (RedisPy(port=self.cluster.gateway_ports[0], host="127.0.0.1") as near,
              RedisPy(port=self.cluster.gateway_ports[1], host="127.0.0.1") as far):
            with near.lock("job", timeout=600) as lock:
                self.assertFalse(far.lock("job").acquire(blocking=False))
                self.assertTrue(lock.extend(600) and lock.reacquire() and lock.owned())
            self.assertTrue(far.lock("job", timeout=0.2).acquire(blocking=False))
            self.assertTrue(near.lock("job").acquire(blocking_timeout=90))


class ExpiryWithAccountability(Expiry):
    top = ("accountability = true",)


if __name__ == "__main__":
    unittest.main()
