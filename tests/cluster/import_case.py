"""What the tests of `steward import` share. REDIS_SERVER can name another server, such as Valkey's."""

import contextlib
import os
import select
import socket
import socketserver
import subprocess
import tempfile
import threading
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for
from demolib.cluster import free_ports

HOST = "127.0.0.1"
SERVER = os.environ.get("REDIS_SERVER", "redis-server")
DEADLINE = 4_000_000_000_000
CHANGED, NO_CONNECTION, BAD_INPUT, BAD_ARGUMENTS = 1, 2, 3, 128
COPYING, COMPARING = 2, 3  # These are the numbers of the walks through the source.


def value_of(redis, key):
    kind = redis.command("TYPE", key)
    if kind == b"hash":
        words = redis.command("HGETALL", key)
        return dict(zip(words[::2], words[1::2]))
    if kind == b"zset":
        words = redis.command("ZRANGE", key, 0, -1, "WITHSCORES")
        return list(zip(words[::2], map(float, words[1::2])))
    if kind == b"set":
        return set(redis.command("SMEMBERS", key))
    return redis.command("LRANGE", key, 0, -1) if kind == b"list" else redis.command("GET", key)


def contents(redis):
    return {key: (value_of(redis, key), redis.command("PEXPIRETIME", key))
            for key in redis.command("KEYS", "*")}


def repeat(redis, count, *words):
    """Runs a command at a Redis server. Its words are Lua expressions of the number `i`."""
    redis.command("EVAL", f"for i = 1, {count} do redis.call({', '.join(words)}) end", 0)


class ImportCase(ClusterCase):
    sites = 1

    def setUp(self):
        self.target = self.enterContext(self.redis())
        self.target.command("FLUSHALL")
        self.folder = Path(tempfile.mkdtemp(dir=self.directory))
        self.environment = {**os.environ, "STEWARD_CLUSTER": str(self.cluster.file),
                            "STEWARD_KEYS": str(self.cluster.keys)}

    def spawn(self, *words, **options):
        process = self.enterContext(subprocess.Popen(list(map(str, words)), cwd=self.folder, text=True,
                                                     env=self.environment, **options))
        self.addCleanup(process.kill)
        return process

    def start_redis(self, *options):
        """Returns a connection, which also knows the server's port and address."""
        port, = free_ports(1)
        self.spawn(SERVER, "--aof-use-rdb-preamble", "no", "--save", "", *options, "--bind", HOST,
                   "--port", port, stdout=subprocess.DEVNULL)
        wait_for("Redis listens", lambda: self.listens(port))
        redis = self.enterContext(Redis(HOST, port, timeout_s=10 * PATIENCE_S))
        wait_for("Redis has loaded", lambda: "LOADING" not in str(redis.pipeline([("DBSIZE",)])))
        redis.port, redis.address = port, f"redis://{HOST}:{port}"
        return redis

    def start_steward(self, *words):
        return self.spawn(self.cluster.steward, *words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def steward(self, *words, code=0):
        process = self.start_steward(*words)
        said, _ = process.communicate(timeout=3 * PATIENCE_S)
        self.assertEqual(process.returncode, code, said)
        return said

    def run_all(self, redis, *commands):
        self.assertEqual([one for one in redis.pipeline(commands) if isinstance(one, ReplyError)], [])

    def fill(self, redis):
        for name, count in ("small", 3), ("large", 1500):
            repeat(redis, count, "'HSET'", f"'hash:{name}'", "i", "'value ' .. i")
            repeat(redis, count, "'SADD'", f"'set:{name}'", "i")
            repeat(redis, count, "'RPUSH'", f"'list:{name}'", "i % 700")
            repeat(redis, count, "'ZADD'", f"'zset:{name}'", "i / 7", "i")
        self.run_all(redis, ("SET", "", ""), ("SET", b"\0\r\n\xff", bytes(range(256)), "PXAT", DEADLINE),
                     ("ZADD", "zset:large", "-inf", "least", "inf", "most", "5e-324", "tiny"),
                     ("SADD", "k" * 1024, "longest key"), ("PEXPIREAT", "hash:large", DEADLINE + 1))

    def rewrite(self, redis):
        redis.command("BGREWRITEAOF")
        wait_for("the rewrite ends", lambda: b"aof_rewrite_in_progress:0" in redis.command("INFO"))
        return max(self.folder.glob("appendonlydir/*.base.*"))

    def assert_same(self, one, other):
        first, second = contents(one), contents(other)
        self.assertEqual([key for key in first | second if first.get(key) != second.get(key)], [])

    def relay(self, redis, word=None, walk=None, action=None, rewrite=bytes):
        """Returns an address of the server. `action` runs before the server receives `word` on the
        connection with the number `walk` among those that send it. `rewrite` changes the bytes of
        both directions."""
        senders = set()

        def carry(client, *_):
            with socket.create_connection((HOST, redis.port)) as server, contextlib.suppress(OSError):
                while data := (ready := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                    if ready is client and f"\n{word}\r".encode() in data and client not in senders:
                        senders.add(client)
                        if len(senders) == walk:
                            action()
                    (server if ready is client else client).sendall(rewrite(data))

        relay = self.enterContext(socketserver.TCPServer((HOST, 0), carry))
        threading.Thread(target=relay.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(relay.shutdown)
        return f"redis://{HOST}:{relay.server_address[1]}"
