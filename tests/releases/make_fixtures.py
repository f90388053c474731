#!/usr/bin/env python3
"""Has the program of a release write the data directories in fixtures/, and records its answers.

  tests/releases/make_fixtures.py COMMIT "$(tools/build-release COMMIT)/bin/steward" [KIND...]

Run it once for each new release, and add the archives to CMakeLists.txt. Never run it with a
program that is not released, and never to make a failing test pass.
"""

import argparse
import json
import tempfile
from pathlib import Path
from typing import Any, Callable

import answers
from release_cluster import FIXTURES, Json, ReleaseCluster, ReplyError, connect, free_ports

# For each kind: the wide-area protocol, the number of sites, and the first lines of the file.
KINDS = {
    "composed": ("paxos", 3, ()),
    "steward": ("steward", 3, ()),
    "accountability": ("paxos", 1, ("accountability = true",)),
}
ORDERING = ("checkpoint_interval = 64", "wide_checkpoint_interval = 16")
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


def fill_account(cluster: ReleaseCluster, rules: int) -> list[str]:
    """An incident that is repaired, one that is not, and marks of the other kinds."""
    port, intruder = cluster.gateway_ports[0], free_ports(1)[0]
    incident(cluster, "repaired")
    cluster.graph("adopt", json.loads(cluster.graph("regenerate", "--json"))["digest"])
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


def write_above_checkpoint(cluster: ReleaseCluster, write: Callable[[str], None]) -> None:
    """Calls write(name) until all that one call wrote lies above every server's last checkpoint,
    so that a server that opens the data must execute it again."""
    def checkpoints() -> list[int]:
        return [one["local_stable"] for one in cluster.wait_equal().values()]

    for attempt in range(20):
        before = checkpoints()
        write(f"tail{attempt}")
        if all(before) and checkpoints() == before:
            return
    raise RuntimeError("a checkpoint was taken during every attempt to write above the last one")


def write_state(cluster: ReleaseCluster, kind: str, rules: int) -> list[str]:
    """Returns the keys whose history is worth explaining."""
    accountable = kind == "accountability"
    fill(cluster)
    if rules >= 3:
        cluster.maxmemory("1GiB")
    if kind == "composed":
        cluster.refresh_keys(SCHEMES.index("bls12-381"))
    keys = fill_account(cluster, rules) if accountable else []
    while not all(one["local_stable"] for one in cluster.wait_equal().values()):
        run(cluster.gateway_ports[0], "clerk", *[("INCR", "padding")] * 8)
    # One server crashes here, so its log is shorter than the others.
    cluster.kill_server(len(cluster.sites) - 1, 3)

    def write_tail(name: str) -> None:
        use_every_command(cluster.gateway_ports[0], name)
        run(cluster.gateway_ports[-1], "clerk", ("APPEND", "grown", name),
            ("SET", f"{name}:large", large(name, 100_000)))
        if accountable:
            keys.extend(incident(cluster, name))
            cluster.graph("regenerate")

    write_above_checkpoint(cluster, write_tail)
    return keys


def start(steward: str, directory: Path, kind: str) -> ReleaseCluster:
    wide, sites, top = KINDS[kind]
    cluster = ReleaseCluster(steward, directory, wide, "pbft", sites, shaped=False,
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


def make(steward: str, kind: str, archive: Path) -> None:
    with tempfile.TemporaryDirectory(prefix="steward-fixture-") as directory:
        cluster = start(steward, Path(directory), kind)
        try:
            cluster.wait_connected()
            cluster.start_gateways()
            status = cluster.health()[1]
            rules = status["servers"][0].get("rules", 0)
            keys = write_state(cluster, kind, rules)
            record: Json = {"rules": rules, "status_fields": sorted(answers.field_names(status)),
                            "values": answers.values(cluster, 0)}
            if kind == "accountability":
                record["account"] = answers.account(cluster, keys)
                record["clean_values"] = answers.values(cluster, 0, "clean")
            reports = cluster.wait_equal()
            record["state"] = answers.state(reports[0, 0])
            # For a person who wants to know where each server's checkpoint and log end.
            record["checkpoints"] = {
                f"{site}.{server}": {key: one[key] for key in ("local_stable", "local_committed")}
                for (site, server), one in reports.items()}
        finally:
            cluster.stop()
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
