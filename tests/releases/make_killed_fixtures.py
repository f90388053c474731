#!/usr/bin/env python3
"""Has the program of a release write the killed clusters in fixtures/, and records its answers.

  tests/releases/make_killed_fixtures.py "$(tools/build-release fb8c4bc)/bin/steward" NAME...

Every server gets SIGKILL directly after a write was acknowledged, and is not started again. In at
least one site, and thus in every cluster of one site, no disk has committed that write. It and the
updates before it lie above the last checkpoint, and some of them have other results under later
cluster versions. Never run this with a program that is not released, and never to make a failing
test pass.
"""

import argparse
import tempfile
from dataclasses import dataclass
from typing import Any, Optional

import answers
from make_fixtures import (Command, large, pass_a_checkpoint, repair_an_incident, run,
                           stable_checkpoints, use_every_command, write_collections, write_leases)
from release_cluster import FIXTURES, Json, ReleaseCluster, ReplyError, connect

MOST_ATTEMPTS = 8
LAST_KEY = f"{answers.LOAD_PREFIX}last"
# Version 7 has room for 499,292 of these concatenations, and later versions for 181,355.
CONCATENATE = ("for i = 1, 300000 do local name = 'user:' .. i % 100 end "
               "return redis.call('incr', KEYS[1])")
# Version 8 has room for 1,728 of these appends, and later versions for 12,284.
APPEND_LINES = "for i = 1, 3000 do redis.call('append', KEYS[1], string.rep('x', 39)) end return 1"


@dataclass
class Kind:
    rules: int
    wide: str
    local: str
    sites: int
    accountability: bool = False
    has_pending_change: bool = False

    def ordering(self) -> tuple[str, ...]:
        """Short logs keep the archives small. A logical machine has several events per update."""
        has_events = self.sites > 1 and self.wide != "steward"
        return (f"checkpoint_interval = {192 if has_events else 32}", "wide_checkpoint_interval = 32")


KINDS = {
    "0-accountability": Kind(0, "paxos", "pbft", 1, accountability=True),
    "1-steward": Kind(1, "steward", "pbft", 3),
    "2-composed": Kind(2, "paxos", "paxos+single+pbft", 3),
    "3-trusted": Kind(3, "paxos", "trusted", 1),
    "4-composed": Kind(4, "pbft", "paxos+single+single+single", 4),
    "5-paxos": Kind(5, "paxos", "paxos", 1),
    "6-accountability": Kind(6, "paxos", "pbft+single+single", 3, accountability=True),
    "7-composed": Kind(7, "paxos", "trusted+single+single", 3),
    "8-accountability": Kind(8, "paxos", "pbft", 1, accountability=True),
    "9-composed": Kind(9, "paxos", "pbft", 3),
    "9-steward": Kind(9, "steward", "pbft", 3),
    "9-trusted": Kind(9, "paxos", "trusted", 1),
    "9-pending": Kind(9, "paxos", "pbft", 1, has_pending_change=True),
}


def fill(cluster: ReleaseCluster, rules: int) -> None:
    """Writes what will lie below the checkpoint."""
    for site, port in enumerate(cluster.gateway_ports):
        use_every_command(port, f"site{site}")
    port = cluster.gateway_ports[0]
    run(port, "clerk", ("SET", "large", large("large", 200_000)))
    if rules in (2, 3):  # After the raise, each batch moves 128 KiB from memory to records.
        with connect(port, "clerk") as redis:
            redis.pipeline([("SET", f"row:{i}", large(f"row {i}", 4000)) for i in range(300)])
    if rules >= 7:
        cluster.scripts("--allow", "all")
        run(port, "clerk", ("SCRIPT", "LOAD", answers.SCRIPT))
        write_leases(port, "early")
    if rules >= 8:
        write_collections(port, "early", 20)


def telling_commands(rules: int) -> list[list[Command]]:
    """Pipelines whose effect at this cluster version differs from that at the newest."""
    pipelines: list[list[Command]] = []
    if rules < 7:
        # The result is too large, which later undoes the whole transaction.
        pipelines.append([("MULTI",), ("INCR", "split"), ("MGET", *["large"] * 50), ("EXEC",)])
        pipelines.append([("SET", "named", 1), ("RENAME", "named", "renamed")])
    if rules < 8:
        pipelines.append([("HSET", "refused", "field", 1)])
    if rules == 7:
        pipelines.append([("EVAL", CONCATENATE, 1, "concatenated")])
    if rules == 8:
        pipelines.append([("SADD", "lottery", *range(1, 11)), ("SPOP", "lottery", 3)])
        pipelines.append([("ZADD", "names", 1, "a", 1, "b", 2, "c", 3, "d"),
                          ("ZREMRANGEBYLEX", "names", "[b", "+"),
                          ("ZADD", "words", 1, "a", 2, "b", 3, "c", 4, "d"),
                          ("ZREMRANGEBYLEX", "words", "[c", "+")])
        pipelines.append([("EVAL", APPEND_LINES, 1, "lines")])
    return pipelines


def last_transaction(rules: int) -> list[Command]:
    """The last write, followed by a question that shows its effect."""
    if rules == 7:
        return [("EVAL", CONCATENATE, 1, LAST_KEY), ("GET", LAST_KEY)]
    if rules == 8:
        return [("ZADD", LAST_KEY, 1, "a", 2, "b", 3, "c", 4, "d"),
                ("ZREMRANGEBYLEX", LAST_KEY, "[c", "+"), ("ZRANGE", LAST_KEY, 0, -1)]
    return [("INCR", LAST_KEY), ("GET", LAST_KEY)]


def in_words(reply: Any) -> str:
    return repr(reply)[:200]


def write_tail(cluster: ReleaseCluster, kind: Kind) -> Json:
    """Writes what will lie above the checkpoint, and returns the answers about the state."""
    record: Json = {"rules": kind.rules, "replies": []}
    with connect(cluster.gateway_ports[-1], "clerk") as redis:
        for commands in telling_commands(kind.rules):
            # These are for a person who wants to know what the clients saw.
            record["replies"] += [[in_words(command), in_words(reply)]
                                  for command, reply in zip(commands, redis.pipeline(commands))]
    if kind.accountability:  # The adoption names a digest, which later versions compute otherwise.
        repair_an_incident(cluster)
    if kind.rules == 9:  # Later versions refuse this deletion.
        cluster.set_rule("--key", "intruder", "~nothing +get")
        cluster.run_as("operator", "acl delete", "--key", "intruder")
        record["acl"] = cluster.ask("acl list")
    if kind.has_pending_change:
        cluster.change("cluster set", "timeouts.client_retry=1s", "--no-wait")
        record["pending"] = cluster.ask("cluster show")["pending"]
    cluster.wait_equal()
    record["values"] = answers.values(cluster, 0)
    if kind.rules >= 7:
        record["deadlines"] = answers.deadlines(cluster, 0)
    return record


def write_and_kill(cluster: ReleaseCluster, rules: int) -> Json:
    commands = last_transaction(rules)
    servers = cluster.live_servers()
    # Of three sites, those that do not lead execute first, so the others have least time to commit.
    with connect(cluster.gateway_ports[-1], "clerk") as redis:
        replies = redis.pipeline([("MULTI",), *commands, ("EXEC",)])[-1]
        cluster.kill_servers(servers)
    if isinstance(replies, ReplyError) or any(isinstance(one, ReplyError) for one in replies):
        raise RuntimeError(f"the last write has failed: {replies}")
    return {"question": commands[-1], "answer": repr(replies[-1])}


def attempt(cluster: ReleaseCluster, kind: Kind) -> Optional[Json]:
    """Returns nothing if a checkpoint has cut the tail, or if every site has committed all of it."""
    cluster.write_file()
    # The programs of 0.5 are the last that can begin a cluster at an older version.
    cluster.make_keys("--client=intruder", *([f"--rules={kind.rules}"] if kind.rules < 9 else []))
    try:
        cluster.start_servers()
        cluster.wait_connected()
        cluster.start_gateways()
        fill(cluster, kind.rules)
        pass_a_checkpoint(cluster)
        checkpoints = stable_checkpoints(cluster)
        record = write_tail(cluster, kind)
        if stable_checkpoints(cluster) != checkpoints:
            print("a checkpoint was taken within the tail")
            return None
        record["last"] = write_and_kill(cluster, kind.rules)
    finally:
        cluster.stop()
    committed = [one for one in cluster.holders()
                 if LAST_KEY.encode() in cluster.stored_commands(*one)]
    if {site for site, _ in committed} == set(range(kind.sites)):
        print(f"every site has a disk that has committed the last write: {committed}")
        return None
    record["last"]["committed_by"] = committed
    return record


def make(steward: str, name: str) -> None:
    kind, archive = KINDS[name], FIXTURES / f"killed-{name}.tar.xz"
    for _ in range(MOST_ATTEMPTS):
        with tempfile.TemporaryDirectory(prefix="steward-fixture-") as directory:
            cluster = ReleaseCluster(steward, directory, kind.wide, kind.local, kind.sites,
                                     shaped=False, ordering=kind.ordering(),
                                     top=("accountability = true",) if kind.accountability else ())
            if record := attempt(cluster, kind):
                cluster.pack(archive, record)
                print(f"{archive}: {len(record['values'])} keys, {archive.stat().st_size} bytes")
                return
    raise RuntimeError(f"all {MOST_ATTEMPTS} attempts to make {name} have failed")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("steward", help="the program of the release")
    parser.add_argument("names", nargs="+", metavar="name", choices=KINDS, help=", ".join(KINDS))
    options = parser.parse_args()
    for name in options.names:
        make(options.steward, name)


if __name__ == "__main__":
    main()
