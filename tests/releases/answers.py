"""The questions that are put to a release when a fixture is made, and to today's program when the
fixture is opened. Only a watch changes the state."""

import hashlib
import io
import json
import re
import subprocess
from typing import Any, Optional

from release_cluster import (PATIENCE_S, Json, Redis, ReleaseCluster, ReplyError, ServerId, connect,
                             wait_for)

# Keys that begin with this are written by a test after it has opened a fixture.
LOAD_PREFIX = "load:"
# The fields of a server's status that describe the replicated state, where a release has them.
STATE_FIELDS = ("sequence", "state_digest", "updates_executed", "keys", "stored_bytes", "maxmemory",
                "rules", "graph", "epoch")
# Fixtures of cluster version 7 and later have loaded this script, and allow no other.
SCRIPT = ("redis.call('set', KEYS[1], string.upper(ARGV[1]), 'pxat', ARGV[2]) "
          "return redis.call('incr', KEYS[2])")
SCRIPT_DIGEST = hashlib.sha1(SCRIPT.encode()).hexdigest()
# Keys with a deadline begin with this. The deadlines are in the year 2200.
LEASE_PREFIX = "lease:"
FAR_FUTURE_MS = 7_258_118_400_000
# Fixtures of cluster version 8 and later have a watch of this prefix, and users with this password.
WATCHED_PREFIX = "watched:"
PASSWORD = "this password protects nothing"
# From cluster version 9 on, this user has that password too, with the hash of Redis.
IMPORTED_USER = "imported"


def state(reports: dict[ServerId, Json]) -> Json:
    """The state that these servers have in common."""
    report = next(iter(reports.values()))
    return {name: report[name] for name in STATE_FIELDS if name in report}


def field_names(value: Any, path: str = "") -> set[str]:
    """The paths of all fields in a JSON value. Counters are left out, because each appears only
    after its first event."""
    if isinstance(value, list):
        return {name for one in value for name in field_names(one, path)}
    if not isinstance(value, dict) or path.endswith(".counters"):
        return {path}
    return {path}.union(*(field_names(one, f"{path}.{key}") for key, one in value.items()))


def summary(value: bytes) -> str:
    if len(value) <= 64:
        return repr(value)
    return f"{len(value)} bytes with SHA-256 {hashlib.sha256(value).hexdigest()}"


def collections(redis: Redis, keys: list[bytes]) -> dict[bytes, bytes]:
    """The type and the members of each key, of which none holds a string. Each linearizable read
    costs the cluster a batch, unless it shares a pipeline."""
    reads: dict[bytes, tuple[str, ...]] = {
        b"hash": ("HGETALL",), b"set": ("SMEMBERS",), b"list": ("LRANGE", "0", "-1"),
        b"zset": ("ZRANGE", "0", "-1", "WITHSCORES")}
    kinds = redis.pipeline([("TYPE", key) for key in keys])
    replies = redis.pipeline([(reads[kind][0], key, *reads[kind][1:])
                              for key, kind in zip(keys, kinds)])
    found = {}
    for key, kind, members in zip(keys, kinds, replies):
        if isinstance(members, ReplyError):
            raise members
        if kind == b"hash":
            members = list(zip(members[::2], members[1::2]))
        found[key] = b"%s %a" % (kind, sorted(members) if kind in (b"hash", b"set") else members)
    return found


def values(cluster: ReleaseCluster, site: int, database: str = "0") -> dict[str, str]:
    """Every key and its value as one site answers, except those of a test's load. The reader has
    a name of its own and never writes, so what it reads taints no update."""
    with connect(cluster.gateway_ports[site], "inspector") as redis:
        redis.command("SELECT", database)

        def all_keys() -> Optional[list[bytes]]:
            try:
                return redis.command("KEYS", "*")
            except ReplyError as error:
                if str(error).startswith("TRYAGAIN"):  # The state is still being regenerated.
                    return None
                raise

        keys = [key for key in wait_for(f"database {database} has keys", all_keys)
                if not key.startswith(LOAD_PREFIX.encode())]
        found: dict[bytes, bytes] = {}
        for first in range(0, len(keys), 50):
            some = keys[first:first + 50]
            found.update(zip(some, redis.command("MGET", *some)))
        found.update(collections(redis, [key for key, value in found.items() if value is None]))
        return {repr(key): summary(value) for key, value in found.items()}


def stored_values(cluster: ReleaseCluster, server: ServerId) -> dict[str, Optional[str]]:
    """The keys in the directory of a stopped server, and the values of those that hold strings."""
    commands = io.BytesIO(cluster.stored_commands(*server))
    found: dict[str, Optional[str]] = {}
    while count := commands.readline()[1:]:
        words = [commands.read(int(commands.readline()[1:]) + 2)[:-2] for _ in range(int(count))]
        if words[0] == b"SET":
            found[repr(words[1])] = summary(words[2])
        elif words[0] == b"RENAME":  # A collection is built under another name.
            found[repr(words[2])] = found.pop(repr(words[1]))
        elif words[0] != b"ECHO":  # These mark the beginning and the end of a backup.
            found.setdefault(repr(words[1]), None)
    return found


def deadlines(cluster: ReleaseCluster, site: int) -> dict[str, int]:
    with connect(cluster.gateway_ports[site], "inspector") as redis:
        keys = redis.command("KEYS", f"{LEASE_PREFIX}*")
        times = redis.pipeline([("PEXPIRETIME", key) for key in keys])
        return {key.decode(): time for key, time in zip(keys, times)}


def permissions(cluster: ReleaseCluster) -> list[str]:
    """What the users and the first gateway's key may do."""
    return outcomes(cluster, [("STRLEN", "largest"), ("AUTH", "ann", "wrong"),
                              ("AUTH", "revoked", PASSWORD), ("AUTH", "ann", PASSWORD),
                              ("GET", "row:0:1"), ("GET", "largest"), ("SET", "row:0:1", "refused")])


def imported_user(cluster: ReleaseCluster) -> list[str]:
    return outcomes(cluster, [("AUTH", IMPORTED_USER, "wrong"), ("AUTH", IMPORTED_USER, PASSWORD),
                              ("GET", "row:0:1"), ("GET", "largest")])


def work_factor(cluster: ReleaseCluster) -> int:
    return int(re.findall(r"\d+", cluster.budget())[0])


def outcomes(cluster: ReleaseCluster, commands: list[tuple[str, ...]]) -> list[str]:
    """The replies on one connection. An error is reduced to its first word."""
    with connect(cluster.gateway_ports[0], "inspector") as redis:
        replies = [redis.pipeline([command])[0] for command in commands]
    return [str(one).split()[0] if isinstance(one, ReplyError) else repr(one) for one in replies]


def watch(cluster: ReleaseCluster, program: str, *position: str) -> list[str]:
    """Runs watcher.cc. It prints the position of a new watch, or the changes after one."""
    return subprocess.check_output(
        [program, cluster.file, cluster.folder("client-operator"), WATCHED_PREFIX, *position],
        text=True, timeout=PATIENCE_S).splitlines()


def history(cluster: ReleaseCluster) -> Json:
    return {"epochs": cluster.ask("cluster history"), "clients": cluster.ask("client list")}


def account(cluster: ReleaseCluster, keys: list[str]) -> Json:
    """The affected updates, how the taint reached each of `keys`, and the whole graph."""
    exported = cluster.directory / "graph.json"
    cluster.graph("export", "--format", "json", "--out", str(exported))
    return {"affected": json.loads(cluster.graph("affected", "--json", "--limit", "10000")),
            "explain": {key: json.loads(cluster.graph("explain", key, "--json")) for key in keys},
            "nodes": json.loads(exported.read_text())["nodes"]}
