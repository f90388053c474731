"""What clients store has a limit that operators order, and that outlasts a restart."""

import unittest

from cluster_case import ClusterCase, ClusterError, ReplyError, wait_for

OOM = "OOM command not allowed when used memory > 'maxmemory'."
LIMIT = 100 << 10
VALUE = b"v" * 10_000


class Maxmemory(ClusterCase):
    local = "pbft"
    sites = 1
    ordering = ("checkpoint_interval = 16",)
    clients = ("user",)

    def check_full(self, redis):
        with self.assertRaisesRegex(ReplyError, OOM):
            redis.command("SET", "more", VALUE)
        self.assertEqual(redis.command("GET", "k0"), VALUE)
        self.assertEqual(redis.command("CONFIG", "GET", "maxmemory"), [b"maxmemory", b"%d" % LIMIT])
        self.assertIn(b"used_memory:100020\r\nmaxmemory:%d" % LIMIT, redis.command("INFO", "memory"))
        self.assertIn("maxmemory is full", self.cluster.maxmemory())
        self.wait_equal()
        self.assertEqual(self.cluster.health()[1]["memory"],
                         {"stored_bytes": 100020, "maxmemory": LIMIT, "full": True})

    def test_a_full_store(self):
        cluster = self.cluster
        with self.assertRaisesRegex(ClusterError, "only operators"):
            cluster.maxmemory("1", client="user")
        with self.assertRaisesRegex(ClusterError, "is no size"):
            cluster.maxmemory("much")
        self.assertIn("maxmemory is not set", cluster.maxmemory())
        cluster.maxmemory("100KiB")
        with self.redis() as redis:
            replies = redis.pipeline([("SET", f"k{i}", VALUE) for i in range(12)])
            self.assertEqual([str(one) for one in replies[10:]], [OOM] * 2)
            replies = redis.pipeline([("MULTI",), ("DEL", "k0"), ("SET", "a", VALUE * 2), ("EXEC",)])
            self.assertEqual(str(replies[-1]), "EXECABORT Transaction discarded because of: " + OOM)
            with self.assertRaisesRegex(ReplyError, "steward maxmemory"):
                redis.command("CONFIG", "SET", "maxmemory", "0")
            for _ in range(40):  # beyond a checkpoint
                redis.command("SET", "k1", VALUE)
            self.check_full(redis)

            for server in range(4):
                self.assertEqual(cluster.stop_server(0, server), 0)
            for server in range(4):
                cluster.start_server(0, server)
            wait_for("all are connected", self.connected)
            self.check_full(redis)

            self.assertEqual(redis.command("DEL", "k1"), 1)
            redis.command("SET", "more", VALUE)
            cluster.maxmemory("0")
            redis.command("SET", "yet more", VALUE)


class MaxmemoryWithAccountability(Maxmemory):
    top = ("accountability = true",)


if __name__ == "__main__":
    unittest.main()
