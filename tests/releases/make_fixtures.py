#!/usr/bin/env python3
"""Has the program of a release write the data directories in fixtures/, and records its answers.

  tests/releases/make_fixtures.py COMMIT "$(tools/build-release COMMIT)/bin/steward" [KIND...]

Run it once for each new release, and add the archives to CMakeLists.txt. Never run it with a
program that is not released, and never to make a failing test pass.
"""

import argparse
import hashlib
import json
import shutil
import signal
import tempfile
from pathlib import Path
from typing import Any, Callable

import answers
from installation import Installation
from release_cluster import (FIXTURES, Json, ReleaseCluster, ReplyError, connect, free_ports,
                             wait_for)

# For each kind: the protocols, the number of sites, and the first lines of the file.
KINDS = {
    "composed": ("paxos", "pbft", 3, ()),
    "steward": ("steward", "pbft", 3, ()),
    "accountability": ("paxos", "pbft", 1, ("accountability = true",)),
    "epochs": ("paxos", "trusted+single+pbft", 3, ()),
}
# From cluster version 7 on, these kinds also hold a snapshot.
WITH_SNAPSHOT = ("accountability", "epochs")
ORDERING = ("checkpoint_interval = 128", "wide_checkpoint_interval = 16")
# The composed cluster has one site for each signature scheme.
SCHEMES = ("ed25519-multi", "bls12-381", "rsa-shoup")
LARGEST_VALUE = 512 << 10

Command = tuple[Any, ...]


def large(name: str, size: int) -> bytes:
    """A value that compresses well, although no two of its lines are equal."""
    lines = (f"{name} {number} ".ljust(255, ".") + "\n" for number in range(size // 256 + 1))
    return "".join(lines).encode()[:size]


def run(port: int, user: str, *commands: Command) -> None:
    """Sends the commands one by one, so that each write is an update of its own."""
    with connect(port, user) as redis:
        for command in commands:
            redis.command(*command)


def use_every_command(port: int, prefix: str) -> None:
    """Sends every command that writes to a key, including some that change nothing or fail."""
    def key(name: str) -> str:
        return f"{prefix}:{name}"

    with connect(port, "clerk") as redis:
        replies = redis.pipeline([
            ("MSET", key("a"), 1, key("b"), "two", key("c"), "three", key("d"), "four"),
            ("INCR", key("a")), ("INCRBY", key("a"), 40), ("DECR", key("n")),
            ("DECRBY", key("n"), 1 << 62), ("APPEND", key("b"), " and more"),
            ("GETSET", key("c"), "replaced"), ("GETDEL", key("d")),
            ("SETNX", key("b"), "not set"), ("SETNX", key("e"), ""),
            ("SET", key("f"), "not set", "XX"), ("SET", key("g"), "new", "NX", "GET"),
            ("SET", key("binary").encode() + b"\0\xff\r\n", bytes(range(256))),
            ("MULTI",), ("INCR", key("a")), ("DEL", key("g"), key("never")), ("EXEC",),
            ("INCR", key("b"))])
    errors = [one for one in replies if isinstance(one, ReplyError)]
    if errors != replies[-1:]:
        raise RuntimeError(f"only the last command should fail: {replies}")


def write_leases(port: int, name: str) -> None:
    """Sets deadlines in several ways. One of them is removed."""
    def key(suffix: str) -> str:
        return f"{answers.LEASE_PREFIX}{name}:{suffix}"

    later = answers.FAR_FUTURE_MS
    with connect(port, "clerk") as redis:
        replies = redis.pipeline([
            ("SET", key("set"), "held", "PXAT", later),
            ("SET", key("set"), "renewed", "IFEQ", "held", "KEEPTTL"),
            ("SET", key("old name"), "moved"), ("PEXPIREAT", key("old name"), later + 1),
            ("RENAME", key("old name"), key("renamed")),
            ("SET", key("kept"), "for good", "PXAT", later), ("PERSIST", key("kept")),
            ("EVALSHA", answers.SCRIPT_DIGEST, 2, key("scripted"), "script runs", name, later + 2)])
    if any(isinstance(one, ReplyError) for one in replies):
        raise RuntimeError(f"no command should fail: {replies}")


def let_a_deadline_pass(port: int) -> None:
    """No server may miss this, because it would report its clock while it catches up."""
    key = f"{answers.LEASE_PREFIX}passed"
    with connect(port, "inspector") as redis:
        keys = redis.command("DBSIZE")
        run(port, "clerk", ("SET", key, "gone", "PX", 200))
        wait_for("the key is removed", lambda: redis.command("DBSIZE") == keys)


def write_collections(port: int, name: str, members: int) -> None:
    """Fills a collection of each type, and then changes it at its ends and in its middle."""
    fields, tags, jobs, scores = (f"{name}:{key}" for key in ("fields", "tags", "jobs", "scores"))
    words = [f"member {number}" for number in range(members)]
    pairs = [part for number, word in enumerate(words) for part in (number / 4, word)]
    lease = f"{answers.LEASE_PREFIX}{name}:hash"
    with connect(port, "clerk") as redis:
        replies = redis.pipeline([
            ("HSET", fields, *pairs, "large", large(name, 20_000)), ("HDEL", fields, 0.25),
            ("HINCRBY", fields, "count", 7), ("SADD", tags, *words, ""), ("SPOP", tags),
            ("RPUSH", jobs, *words), ("LPUSH", jobs, b"\0\xff"), ("LREM", jobs, 1, words[2]),
            ("LMOVE", jobs, f"{jobs}:taken", "RIGHT", "LEFT"),
            ("ZADD", scores, *pairs, "inf", "last"), ("ZINCRBY", scores, 0.1, words[3]),
            ("ZPOPMIN", scores), ("RENAME", scores, f"{scores}:renamed"),
            ("SADD", f"{name}:deleted", *words), ("DEL", f"{name}:deleted"),
            ("HSET", lease, "holder", name), ("PEXPIREAT", lease, answers.FAR_FUTURE_MS)])
    if any(isinstance(one, ReplyError) for one in replies):
        raise RuntimeError(f"no command should fail: {replies}")


def write_permissions(cluster: ReleaseCluster) -> None:
    password = cluster.directory / "password.txt"
    password.touch(0o600)
    password.write_text(answers.PASSWORD + "\n")
    for user in "ann", "revoked":
        cluster.run_as("operator", "acl set", "--user", user, "--password-file", str(password),
                       "--", "on", "%R~row:*", "&news", "+@all")
    cluster.set_rule("--key", "gateway-amsterdam", "~* &* +@all -strlen")


def write_imported_user(cluster: ReleaseCluster) -> None:
    """Adds a user whose password has the hash of Redis."""
    digest = hashlib.sha256(answers.PASSWORD.encode()).hexdigest()
    users = cluster.directory / "users.acl"
    users.touch(0o600)
    users.write_text(f"user {answers.IMPORTED_USER} on #{digest} ~row:* +@read\n")
    cluster.run_as("operator", "acl load", str(users))


def leave_stale_names(port: int) -> None:
    """Removes a range of a sorted set that is too long to be erased member by member."""
    members = 30_000
    with connect(port, "clerk") as redis:
        for first in range(0, members, 5000):
            redis.command("ZADD", "swept", *[part for score in range(first, first + 5000)
                                             for part in (score, score * 7919 % members)])
        redis.command("ZREMRANGEBYRANK", "swept", 0, members - 3000)


def write_messages(port: int, name: str) -> None:
    """Causes a published message, changes of watched keys, and a keyspace notification."""
    key = answers.WATCHED_PREFIX + name
    run(port, "clerk", ("PUBLISH", "news", name), ("SET", key, name), ("DEL", key),
        ("HSET", f"{key}:hash", "field", name))


def leave_followers(cluster: ReleaseCluster, watcher: str) -> str:
    """Leaves a watch and a crashed gateway's subscriptions in the state, and returns the watch's
    position. Both must lapse, because servers order clock reports while a follower is live."""
    [position] = answers.watch(cluster, watcher)
    port, crashing = cluster.gateway_ports[0], free_ports(1)[0]
    cluster.start_gateway_of("intruder", 0, crashing)
    with connect(crashing, "listener") as redis:
        redis.send([("PSUBSCRIBE", "news", f"__keyspace@0__:{answers.WATCHED_PREFIX}*")])
        redis.receive(2)
        write_messages(port, "early")
        if [message[-1] for message in redis.receive(2)] != [b"early", b"hset"]:
            raise RuntimeError("the subscriber has not received its messages")
        cluster.stop_gateway_of("intruder", signal.SIGKILL)
    with connect(port, "inspector") as redis:
        wait_for("the later follower lapses", lambda: redis.command("PUBSUB", "NUMPAT") == 0)
    return position


def change_configuration(cluster: ReleaseCluster) -> None:
    """Makes three changes with writes between them. A server that has joined then takes the
    folders of the one that it has replaced, so that tests start it like any other."""
    port = free_ports(1)[0]
    changes = (("client add", "reports", "--read-only"),
               ("cluster replace-server", "--site=2", "--server=1", f"--address=127.0.0.1:{port}"),
               ("cluster set", "timeouts.client_retry=1s"))
    for epoch, change in enumerate(changes, 1):
        cluster.change(*change)
        cluster.wait_settled(epoch)
        use_every_command(cluster.gateway_ports[epoch - 1], f"epoch{epoch}")
    cluster.stop()
    for joined, replaced in ((cluster.keys_at(port), cluster.folder("server-2-1")),
                             (cluster.directory / "data" / str(port), cluster.data(2, 1))):
        shutil.rmtree(replaced)
        joined.rename(replaced)
    cluster.start_servers()
    cluster.wait_connected()
    cluster.start_gateways()


def fill(cluster: ReleaseCluster) -> None:
    """Writes what will lie below the checkpoint, through the gateways of all sites."""
    ports = cluster.gateway_ports
    run(ports[0], "clerk", ("SET", "flushed", "gone"), ("FLUSHALL",))
    for site, port in enumerate(ports):
        use_every_command(port, f"site{site}")
        with connect(port, "clerk") as redis:
            redis.pipeline([("SET", f"row:{site}:{i}", f"row {i} " * (i % 20)) for i in range(300)])
            redis.pipeline([("DEL", f"row:{site}:{i}") for i in range(0, 300, 7)])
    run(ports[-1], "clerk", ("SET", "largest", large("largest", LARGEST_VALUE)),
        ("SET", "long key " * 100, large("medium", 5000)),
        *[("APPEND", "grown", large(f"part {part}", 30_000)) for part in range(3)])


def incident(cluster: ReleaseCluster, name: str) -> list[str]:
    """A user writes a bad value and is marked. Returns the keys that the incident concerns."""
    port = cluster.gateway_ports[0]
    keys = [f"{name}:{key}" for key in ("rate", "quote", "bill", "lunch")]
    rate, quote, bill, lunch = keys
    run(port, f"{name}-tom", ("MSET", rate, 1, lunch, "soup"))
    run(port, f"{name}-eve", ("SET", rate, 9))
    # The first write after the read is suspect. From rules 6 on, the second one is exposed.
    run(port, f"{name}-lea", ("GET", rate), ("SET", quote, 90), ("SET", bill, 990))
    cluster.graph("mark", f"client:gateway-amsterdam/{name}-eve")
    return keys


def repair_an_incident(cluster: ReleaseCluster) -> None:
    incident(cluster, "repaired")
    cluster.graph("adopt", json.loads(cluster.graph("regenerate", "--json"))["digest"])


def fill_account(cluster: ReleaseCluster, rules: int) -> list[str]:
    """An incident that is repaired, one that is not, and marks of the other kinds."""
    port, intruder = cluster.gateway_ports[0], free_ports(1)[0]
    repair_an_incident(cluster)
    if rules >= 6:
        cluster.graph("mark", "restarted:gateway-amsterdam/repaired-lea")
        run(port, "repaired-lea", ("SET", "repaired:bill", 110))
    keys = incident(cluster, "open")

    cluster.start_gateway_of("intruder", 0, intruder)
    run(intruder, "anybody", ("MSET", "sighting", "there", "visits", 100))
    cluster.stop_gateway_of("intruder")
    run(port, "counter", ("INCR", "visits"))
    run(port, "checked", ("GET", "sighting"), ("SET", "plan", "go there"))
    for mark in "client:intruder", "cleared:plan", "largest":
        cluster.graph("mark", mark)
    cluster.graph("unmark", "largest")
    return [*keys, "repaired:rate", "visits", "plan", "largest"]


def stable_checkpoints(cluster: ReleaseCluster) -> list[int]:
    """Of all running servers that order updates."""
    cluster.wait_equal()
    return [one["local_stable"] for one in cluster.reports().values()
            if one.get("role") != "executor"]


def pass_a_checkpoint(cluster: ReleaseCluster) -> None:
    earlier = stable_checkpoints(cluster)
    while any(now == then for now, then in zip(stable_checkpoints(cluster), earlier)):
        run(cluster.gateway_ports[0], "clerk", *[("INCR", "padding")] * 8)


def write_above_checkpoint(cluster: ReleaseCluster, write: Callable[[str], None]) -> None:
    """Calls write(name) until all that one call wrote lies above every server's last checkpoint,
    so that a server that opens the data must execute it again."""
    for attempt in range(20):
        before = stable_checkpoints(cluster)
        write(f"tail{attempt}")
        if all(before) and stable_checkpoints(cluster) == before:
            return
    raise RuntimeError("a checkpoint was taken during every attempt to write above the last one")


def write_state(cluster: ReleaseCluster, kind: str, record: Json, watcher: str) -> list[str]:
    """Records the position of the watch, and returns the keys whose history is worth explaining."""
    rules = record["rules"]
    accountable = kind == "accountability"
    fill(cluster)
    if rules >= 3:
        cluster.maxmemory("1GiB")
    if rules >= 7:
        cluster.scripts("--allow", answers.SCRIPT_DIGEST)
        run(cluster.gateway_ports[0], "clerk", ("SCRIPT", "LOAD", answers.SCRIPT))
        write_leases(cluster.gateway_ports[0], "early")
    if rules >= 9:
        leave_stale_names(cluster.gateway_ports[0])
        write_imported_user(cluster)  # It comes first, because it replaces all users.
        cluster.budget("2")
    if rules >= 8:
        write_collections(cluster.gateway_ports[-1], "early", 1000)
        write_permissions(cluster)
        run(cluster.gateway_ports[0], "clerk", ("CONFIG", "SET", "notify-keyspace-events", "Kh"))
    if kind == "epochs":
        change_configuration(cluster)
    if kind == "composed":
        cluster.refresh_keys(SCHEMES.index("bls12-381"))
    keys = fill_account(cluster, rules) if accountable else []
    if rules >= 8:
        # An adoption would end the watch, so this follows the account.
        record["watch_position"] = leave_followers(cluster, watcher)
    pass_a_checkpoint(cluster)
    if rules >= 7:
        let_a_deadline_pass(cluster.gateway_ports[0])
        write_leases(cluster.gateway_ports[0], "later")
        cluster.wait_equal()
    # One server crashes here, so its log is shorter than the others.
    cluster.kill_server(len(cluster.sites) - 1, 3)

    def write_tail(name: str) -> None:
        use_every_command(cluster.gateway_ports[0], name)
        run(cluster.gateway_ports[-1], "clerk", ("APPEND", "grown", name),
            ("SET", f"{name}:large", large(name, 100_000)))
        if rules >= 7:
            write_leases(cluster.gateway_ports[0], name)
        if rules >= 8:
            write_collections(cluster.gateway_ports[0], name, 5)
            write_messages(cluster.gateway_ports[0], name)
            cluster.set_rule("--user", "revoked", "off")
        if rules == 9:  # Later versions refuse this deletion, so a replay under them would show.
            cluster.set_rule("--key", "intruder", "~nothing +get")
            cluster.run_as("operator", "acl delete", "--key", "intruder")
        if accountable:
            keys.extend(incident(cluster, name))
            cluster.graph("regenerate")

    write_above_checkpoint(cluster, write_tail)
    if rules >= 8:
        run(cluster.gateway_ports[0], "clerk", ("SET", f"{answers.WATCHED_PREFIX}end", "reached"))
        if accountable:
            cluster.graph("regenerate")
    return keys


def start(steward: str, directory: Path, kind: str) -> ReleaseCluster:
    wide, local, sites, top = KINDS[kind]
    cluster = ReleaseCluster(steward, directory, wide, local, sites, shaped=False,
                             ordering=ORDERING, crypto=("rsa_bits = 2048",), top=top)
    cluster.write_file()
    if kind == "composed":
        text = cluster.file.read_text()
        for site, scheme in zip(cluster.sites, SCHEMES):
            text = text.replace(f'name = "{site}"', f'name = "{site}"\nscheme = "{scheme}"')
        cluster.file.write_text(text)
    cluster.make_keys("--client=intruder")
    cluster.start_servers()
    return cluster


def write_and_ask(cluster: ReleaseCluster, kind: str, watcher: str) -> Json:
    """Writes the state, and returns the release's answers about it."""
    status = cluster.health()[1]
    rules = status["servers"][0].get("rules", 0)
    record: Json = {"rules": rules, "status_fields": sorted(answers.field_names(status))}
    keys = write_state(cluster, kind, record, watcher)
    if rules >= 8:
        record["permissions"] = answers.permissions(cluster)
        record["acl"] = cluster.ask("acl list")
    if rules >= 9:
        record["imported_user"] = answers.imported_user(cluster)
        record["budget"] = answers.work_factor(cluster)
    record["values"] = answers.values(cluster, 0)
    if kind == "accountability":
        record["account"] = answers.account(cluster, keys)
        record["clean_values"] = answers.values(cluster, 0, "clean")
    if kind == "epochs":
        record["history"] = answers.history(cluster)
    if rules >= 7:
        record["deadlines"] = answers.deadlines(cluster, 0)
    return record


def watched_changes(cluster: ReleaseCluster, watcher: str, position: str) -> list[str]:
    """A watch changes the state, so the stopped cluster runs on a copy of its data meanwhile."""
    data = cluster.directory / "data"
    original = data.rename(cluster.directory / "original")
    shutil.copytree(original, data)
    try:
        cluster.start_servers()
        cluster.wait_connected()
        return answers.watch(cluster, watcher, position)
    finally:
        cluster.stop()
        shutil.rmtree(data)
        original.rename(data)


def make(steward: str, kind: str, archive: Path) -> None:
    with tempfile.TemporaryDirectory(prefix="steward-fixture-") as directory:
        cluster = start(steward, Path(directory), kind)
        try:
            cluster.wait_connected()
            cluster.start_gateways()
            watcher = "" if cluster.reports()[0, 0].get("rules", 0) < 8 else (
                Installation.of_program(steward).compile("watcher", directory))
            record = write_and_ask(cluster, kind, watcher)
            if record["rules"] >= 7 and kind in WITH_SNAPSHOT:
                cluster.run_as("operator", "backup", "--snapshot", f"{directory}/snapshot")
            if record["rules"] >= 9 and kind == "accountability":
                cluster.run_as("operator", "backup", "--out", f"{directory}/backup.resp")
                cluster.run_as("operator", "acl save", f"{directory}/rules.acl")
            reports = cluster.wait_equal()
            record["state"] = answers.state(reports)
            # For a person who wants to know where each server's checkpoint and log end.
            record["checkpoints"] = {
                f"{site}.{server}": {key: one[key] for key in ("local_stable", "local_committed")}
                for (site, server), one in reports.items()}
        finally:
            cluster.stop()
        if watcher:
            record["changes"] = watched_changes(cluster, watcher, record["watch_position"])
        cluster.pack(archive, record)
    print(f"{archive}: {len(record['values'])} keys, {archive.stat().st_size} bytes")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("commit", help="the release, which names the archives")
    parser.add_argument("steward", help="the program of that release")
    parser.add_argument("kinds", nargs="*", metavar="kind",
                        help=f"{', '.join(KINDS)}; default: all")
    options = parser.parse_args()
    if not set(options.kinds) <= set(KINDS):
        parser.error(f"the kinds are {', '.join(KINDS)}")
    for kind in options.kinds or KINDS:
        make(options.steward, kind, FIXTURES / f"{options.commit}-{kind}.tar.xz")


if __name__ == "__main__":
    main()
