#!/usr/bin/env python3
"""Runs a Steward cluster on this machine, with an emulated delay of 50 ms between its sites. The
demo writes apt's package index, or generated records, through Redis connections at every site.
Meanwhile it kills servers and cuts off a site, where it shows a local and a linearizable read. At the
end it verifies every value, stops the cluster, and checks a signed proof of one value offline. The exit
code is 0 only if every check passes."""

import argparse
import collections
import shutil
import signal
import sys
import tempfile
import time
from pathlib import Path

from demolib.cluster import CROSSINGS, LATENCY_MS, SERVERS, Cluster, ClusterError
from demolib.dashboard import Dashboard
from demolib.keep import keep_running
from demolib.load import Load
from demolib.lying_executors import LyingExecutors
from demolib.moves import Moves
from demolib.packages import generated_records, read_packages
from demolib.proof import OfflineProof
from demolib.reads import Reads
from demolib.resp import Redis, ReplyError
from demolib.screen import Screen, percentile

DEPTH = 8  # SETs in one pipeline, which is executed as one update
CONNECTIONS_PER_SITE = 6
STALLED_AFTER_S = 45
EQUAL_WITHIN_S = 60
LEADER_SITE = 0  # of wide view 0

# Something is broken or mended once this fraction of the records is written, and the time since
# the last such event is at least so long (s).
KILL_AT, CUT_AT, HEAL_AT = (0.2, 3), (0.4, 4), (0.7, 6)
AFTER_RETURN_S = 4
VOTES_AGAIN_S = 60

Phase = collections.namedtuple("Phase", "name start")


class Demo:
    def __init__(self, options, cluster, screen):
        self.options = options
        self.cluster = cluster
        self.screen = screen
        self.liars = LyingExecutors(cluster, options.lying_server)
        self.checks = []
        self.phases = []
        self.cut_site = len(cluster.sites) - 1
        self.reads = Reads(cluster, screen, LEADER_SITE, self.cut_site)
        self.moves = Moves(cluster, screen)
        self.last_seen = {}   # status of all servers just before some were killed
        self.former = []      # of servers that were started again: first and last status before
        self.healed_at = None
        self.caught_up_s = None
        self.sequence_to_reach = 0

    # The story, from top to bottom.

    def run(self):
        records = self.read_data()
        self.start_cluster()
        self.measure_alone()
        self.check(*self.reads.compare(8 if self.options.quick else 20))
        load = Load(self.cluster.gateway_ports, records, CONNECTIONS_PER_SITE, DEPTH)
        try:
            self.load_under_faults(load)
        finally:
            load.stop()
        self.compare_digests()
        self.read_back(records, load)
        if self.liars.programs:
            self.expose_liars()
        return self.report()

    def read_data(self):
        wanted = 2_000 if self.options.quick else 10_000
        records = read_packages(wanted)
        source = "packages of this machine's package index"
        if len(records) < wanted:
            records, source = generated_records(wanted), "generated records"
        size = sum(len(key) + len(value) for key, value in records) / len(records)
        self.screen.step(f"{len(records):,} {source}, {size:.0f} bytes each on average")
        return records

    def start_cluster(self):
        cluster = self.cluster
        cluster.write_file()
        sizes = "+".join(str(size) for size in dict.fromkeys(
            cluster.servers_at(site) for site in range(len(cluster.sites))))
        protocol = ("Steward's integrated protocol" if cluster.wide == "steward" else
                    f"wide {cluster.wide} over local {cluster.local}")
        self.screen.step(f"making keys for {cluster.name()}: {len(cluster.sites)} sites of "
                         f"{sizes}, {protocol}")
        cluster.make_keys()
        count = len(cluster.live_servers())
        self.screen.step(f"starting {count} servers and {len(cluster.sites)} gateways; sites are "
                         f"{LATENCY_MS} ms and 10 Mbit/s apart")
        if self.liars.programs:
            self.screen.step("a trusted site has 3 trusted nodes and 3 executors; these executors "
                             f"falsify every result: {', '.join(self.liars.names())}")
        cluster.needs_founding = False
        cluster.start(self.liars.programs)
        self.screen.step("founding the cluster, as `steward cluster found` does once in its life")
        cluster.found()
        deadline = time.monotonic() + 60
        while not self.is_up():
            cluster.check_alive()
            if time.monotonic() > deadline:
                raise ClusterError("not every server found its peers within 60 s")
            time.sleep(0.3)
        for site, port in enumerate(cluster.gateway_ports):
            self.write_one(port, f"steward-demo:ready:{site}", deadline)
        self.screen.step("every server is connected, every gateway answers")
        self.dashboard = Dashboard(cluster)
        self.screen.step(f"watch the cluster in a browser: {self.dashboard.url}")

    def is_up(self):
        try:
            status = self.cluster.status()
        except ClusterError:
            return False
        return (len(status) == len(self.cluster.live_servers()) and
                all(server.connected() for server in status.values()))

    def write_one(self, port, key, deadline):
        """One SET and DEL, retried until the gateway is there."""
        while True:
            try:
                with Redis("127.0.0.1", port, timeout_s=30) as redis:
                    redis.command("SET", key, "1")
                    redis.command("DEL", key)
                return
            except (OSError, ReplyError) as error:
                self.cluster.check_alive()
                if time.monotonic() > deadline:
                    raise ClusterError(f"the gateway on port {port} does not answer: {error}") \
                        from error
                time.sleep(0.3)

    def measure_alone(self):
        """A lone client, nothing else going on: wide-area crossings and our own time."""
        rounds = 8 if self.options.quick else 20
        crossings, elsewhere = CROSSINGS[self.cluster.wide]
        rows = []
        for site, waits in ((LEADER_SITE, crossings), (self.cut_site, elsewhere)):
            before = self.cluster.status()
            times = []
            with Redis("127.0.0.1", self.cluster.gateway_ports[site], timeout_s=30) as redis:
                for number in range(rounds):
                    start = time.monotonic()
                    redis.command("SET", "steward-demo:alone", number)
                    times.append((time.monotonic() - start) * 1000)
                redis.command("DEL", "steward-demo:alone")
            median = percentile(times, 0.5)
            rows.append([self.cluster.sites[site], f"{median:.0f} ms", f"{waits} x {LATENCY_MS} ms",
                         f"{median - waits * LATENCY_MS:.0f} ms",
                         self.breakdown(before, self.cluster.status())])
        self.screen.table("One client alone", ["its site", "median", "crossings", "our own time",
                                               "of which at the leader, on average"], rows)

    @staticmethod
    def breakdown(before, after):
        """Server 0.0's timed steps: counters NAME_us (sum) and NAME_count."""
        leader = (LEADER_SITE, 0)
        if leader not in before or leader not in after:
            return "-"
        old, new = before[leader].counters, after[leader].counters
        parts = []
        for name in sorted(new):
            if not name.endswith("_us") or name == "client_update_us":  # the whole, not a step
                continue
            count_name = name[:-len("_us")] + "_count"
            count = new.get(count_name, 0) - old.get(count_name, 0)
            if count > 0:
                mean_ms = (new[name] - old.get(name, 0)) / count / 1000
                parts.append(f"{name[:-len('_us')].replace('_', ' ')} {mean_ms:.1f} ms")
        return ", ".join(parts) or "-"

    # The load and what is done to it.

    def load_under_faults(self, load):
        cluster, screen = self.cluster, self.screen
        self.before = cluster.status()
        self.cpu_before = cluster.cpu_seconds()
        screen.step(f"loading from every site: {len(cluster.sites)} x {CONNECTIONS_PER_SITE} "
                    f"connections, {DEPTH} SETs in a pipeline")
        self.phases.append(Phase("all is well", time.monotonic()))
        load.start()
        self.run_until(load, *KILL_AT)
        self.kill_servers()
        self.run_until(load, *CUT_AT)
        cut_at = self.cut(load)
        self.run_until(load, *HEAL_AT)
        self.heal(load, cut_at)
        self.run_until(load, 1.0, AFTER_RETURN_S)
        if cluster.wide == "steward":
            self.lose_leaders(load)
        load.enough()
        while not load.finished():
            self.watch(load)
        self.load_end = time.monotonic()
        screen.bar(load.total, load.total, "all written")
        screen.say()
        screen.step(f"{load.done():,} records are written")
        while self.caught_up_s is None and time.monotonic() - self.healed_at < EQUAL_WITHIN_S:
            self.watch(load, loading=False)
        site = cluster.sites[self.cut_site]
        self.check("the site that was cut off caught up", self.caught_up_s is not None,
                   f"{site}, {self.caught_up_s:.1f} s after it returned"
                   if self.caught_up_s is not None else f"{site} did not")
        self.check("every write was acknowledged", len(load.site_of) == load.total,
                   f"{len(load.site_of):,} of {load.total:,}; {load.retries} retries")
        self.check(*self.reads.after_cut())
        self.wait_for(load, "every gateway uses its own site", self.moves.all_are_home, loading=False)
        self.load = load

    def run_until(self, load, fraction, seconds):
        while (load.done() < fraction * load.total or
               time.monotonic() - self.phases[-1].start < seconds):
            self.watch(load)

    def watch(self, load, loading=True):
        """One look at everything, and a tenth of a second."""
        self.cluster.check_alive()
        self.moves.report()
        if loading and load.idle_s() > STALLED_AFTER_S:
            raise ClusterError(f"the load stands still: nothing was acknowledged for "
                               f"{STALLED_AFTER_S} s while '{self.phases[-1].name}'")
        if self.healed_at is not None and self.caught_up_s is None:
            returned = [one for one in self.cluster.status().values()
                        if one.id[0] == self.cut_site]
            if returned and all(one.sequence >= self.sequence_to_reach for one in returned):
                self.caught_up_s = time.monotonic() - self.healed_at
        self.screen.bar(min(load.done(), load.total), load.total, self.phases[-1].name)
        time.sleep(0.1)

    def kill_servers(self):
        """The last server or trusted node of each site, which leads nothing in view 0."""
        several = [site for site in range(len(self.cluster.sites))
                   if self.cluster.servers_at(site) > 1]
        if not several:
            self.phases.append(Phase("all is well, still", time.monotonic()))
            return
        # What they have sent is counted as of now; afterwards nobody can ask them.
        self.last_seen = self.cluster.status()
        for site in several:
            self.cluster.kill_server(site, self.cluster.voters_at(site) - 1)
        each = "each site" if len(several) == len(self.cluster.sites) else "each site of several"
        who = " or ".join(sorted({"trusted node" if self.cluster.locals[site] == "trusted"
                                  else "server" for site in several}))
        self.phases.append(Phase(f"one {who} of {each} is dead", time.monotonic()))
        self.screen.step(f"SIGKILL: the last {who} of {each}")

    def cut(self, load):
        self.reads.before_cut()
        self.cluster.cut(self.cut_site)
        self.done_at_cut = load.done()
        self.phases.append(Phase(f"and {self.cluster.sites[self.cut_site]} is cut off",
                                 time.monotonic()))
        self.screen.step(f"{self.cluster.sites[self.cut_site]} is cut off from the other sites")
        self.check(*self.reads.during_cut())
        return self.phases[-1].start

    def heal(self, load, cut_at):
        """The site returns; it has to reach what the others had by then."""
        status = self.cluster.status()
        here = max((one.sequence for one in status.values() if one.id[0] == self.cut_site),
                   default=0)
        there = max((one.sequence for one in status.values() if one.id[0] != self.cut_site),
                    default=0)
        name = self.cluster.sites[self.cut_site]
        written = load.done() - self.done_at_cut
        self.check("the others went on while a site was cut off", written > 0,
                   f"{written:,} records in {time.monotonic() - cut_at:.1f} s")
        self.check("the cut was real", there > here,
                   f"{name} stood at sequence {here:,}, the others at {there:,}")
        self.cluster.cut(self.cut_site, heal=True)
        self.sequence_to_reach = there
        self.healed_at = time.monotonic()
        self.phases.append(Phase(f"{name} is back", self.healed_at))
        self.screen.step(f"{name} returns, {there - here:,} sequences behind")

    # What the sites do when they lose those who lead.

    def lose_leaders(self, load):
        """The representative of the site that leads, then that whole site."""
        cluster = self.cluster
        for site in range(len(cluster.sites)):
            self.start_again(site, cluster.servers_at(site) - 1)
        self.screen.step("the servers that were killed start again")
        self.wait_for(load, "the servers that were killed vote again", self.all_vote)
        site = self.leader_site()
        name = cluster.sites[site]
        _, leader = cluster.leaders()[site]
        self.last_seen.update(cluster.status())
        cluster.kill_server(site, leader)
        self.phases.append(Phase(f"{name}'s representative is dead", time.monotonic()))
        self.screen.step(f"SIGKILL: server {site}.{leader}, the representative of {name}, which is "
                         "the leader site")
        self.goes_on(load, "a dead representative was replaced", range(len(cluster.sites)))
        self.start_again(site, leader)
        self.screen.step("another server represents it; the former one starts again")
        self.wait_for(load, "it votes again", self.all_vote)
        cluster.cut(site)
        self.phases.append(Phase(f"{name}, which leads, is cut off", time.monotonic()))
        self.screen.step(f"{name}, the leader site, is cut off")
        self.goes_on(load, "a leader site that was cut off was replaced",
                     [other for other in range(len(cluster.sites)) if other != site])
        cluster.cut(site, heal=True)
        self.phases.append(Phase(f"{name} is back, too", time.monotonic()))
        self.screen.step(f"{cluster.sites[self.leader_site()]} leads now; {name} returns")
        self.run_until(load, 1.0, AFTER_RETURN_S)

    def leader_site(self):
        sites = [one.leader_site for one in self.cluster.status().values()]
        return max(sites, key=sites.count)

    def start_again(self, site, server):
        """What it sent in its former life is counted apart."""
        if (site, server) in self.last_seen:
            self.former.append((self.before.pop((site, server), None),
                                self.last_seen.pop((site, server))))
        self.cluster.start_server(site, server)

    def all_vote(self):
        status = self.cluster.status()
        return (len(status) == len(self.cluster.live_servers()) and
                all(not one.silent for one in status.values()))

    def wait_for(self, load, what, holds, loading=True):
        deadline = time.monotonic() + VOTES_AGAIN_S
        while not holds():
            if time.monotonic() > deadline:
                raise ClusterError(f"waited {VOTES_AGAIN_S} s in vain until {what}")
            self.watch(load, loading)

    def goes_on(self, load, what, sites):
        """Clients of all these sites get answers to what they ask from now on."""
        begun = time.monotonic()
        served = set()
        while not served.issuperset(sites):
            self.watch(load)
            served = {one.site for one in load.answers_since(begun)}
        self.check(what, True, f"clients of {len(served)} sites were served again after "
                               f"{time.monotonic() - begun:.1f} s")

    # What must hold afterwards.

    def compare_digests(self):
        live = {one for one in self.cluster.live_servers()
                if one not in self.liars.programs and not self.cluster.is_trusted_node(*one)}
        deadline = time.monotonic() + EQUAL_WITHIN_S
        while True:
            self.after = self.cluster.status()
            status = {key: one for key, one in self.after.items() if key in live}
            states = {(one.sequence, one.digest) for one in status.values()}
            if len(states) == 1 and set(status) == live:
                break
            self.cluster.check_alive()
            if time.monotonic() > deadline:
                break
            time.sleep(0.5)
        missing = len(live) - len(set(status) & live)
        detail = f"{len(status)} servers, {len(states)} state(s)"
        if missing:
            detail += f", {missing} did not answer"
        if len(states) == 1:
            sequence, digest = next(iter(states))
            detail = f"{len(status)} servers at sequence {sequence:,}, digest {digest[:16]}"
        who = "correct replicas" if self.liars.programs else "live servers"
        self.check(f"all {who} hold the same state", len(states) == 1 and not missing, detail)
        self.screen.step("state digests compared")

    def read_back(self, records, load):
        """Each record through the gateway of the site after the one that wrote it."""
        sites = len(self.cluster.sites)
        shares = collections.defaultdict(list)
        for key, value in records:
            shares[(load.site_of[key] + 1) % sites].append((key, value))
        wrong, read = [], 0
        for site, share in sorted(shares.items()):
            with Redis("127.0.0.1", self.cluster.gateway_ports[site], timeout_s=60) as redis:
                for at in range(0, len(share), 100):
                    part = share[at:at + 100]
                    replies = redis.pipeline([("GET", key) for key, _ in part])
                    wrong += [(key, reply) for (key, value), reply in zip(part, replies)
                              if reply != value]
                    read += len(part)
                    self.screen.bar(read, len(records), "read back through another site")
        self.screen.say()
        detail = f"{read:,} read back through another site's gateway"
        if wrong:
            key, reply = wrong[0]
            detail += f"; {len(wrong):,} differ, first {key.decode()}: {str(reply)[:60]}"
        self.check("every value is the one that was written", read == len(records) and not wrong,
                   detail)
        sizes = []
        for port in self.cluster.gateway_ports:
            with Redis("127.0.0.1", port, timeout_s=30) as redis:
                sizes.append(redis.command("DBSIZE"))
        self.check("nothing is there that nobody wrote", set(sizes) == {len(records)},
                   f"DBSIZE {', '.join(str(size) for size in sizes)}")
        self.screen.step("every value compared")

    def expose_liars(self):
        accusations = self.liars.accusations()
        for line in accusations:
            self.screen.step(f"steward status: {line}")
        self.check("status names the lying executors, and no other",
                   self.liars.are_named_by(accusations), ", ".join(self.liars.names()))
        wrong = self.liars.wrong_answers()
        self.check("the gateways outvoted them", all(wrong), f"{sum(wrong):,} wrong answers")

    def check(self, name, held, detail):
        self.checks.append((name, held, detail))

    # What it cost.

    def report(self):
        self.report_phases()
        self.report_cost()
        self.screen.table("Checks", None,
                          [[name, "ok" if held else "FAILED", detail]
                           for name, held, detail in self.checks])
        held = all(held for _, held, _ in self.checks)
        self.screen.say()
        self.screen.step("every check held" if held else "NOT every check held")
        return held

    def report_phases(self):
        """Updates that the cut held up are told apart: they say how long it was, not how fast."""
        answers = self.load.answers
        cut = next(phase.start for phase in self.phases if "cut off" in phase.name)
        stalled = cut + 1  # By then, the site has answered what was ordered before the cut.
        held_up = {id(one) for one in answers
                   if one.site == self.cut_site and one.sent < stalled < one.answered}
        rows = []
        ends = [phase.start for phase in self.phases[1:]] + [self.load_end]
        for phase, end in zip(self.phases, ends):
            inside = [one for one in answers if phase.start <= one.answered < end]
            times = [(one.answered - one.sent) * 1000 for one in inside if id(one) not in held_up]
            span = max(end - phase.start, 1e-3)
            count = sum(one.records for one in inside)
            rows.append([phase.name, f"{span:.1f} s", f"{count:,}", f"{count / span:,.0f}",
                         f"{percentile(times, 0.5):.0f} ms", f"{percentile(times, 0.99):.0f} ms"])
        self.screen.table("What the faults cost", ["", "time", "records", "records/s",
                                                   "median", "p99"], rows)
        waited = [one.answered - one.sent for one in answers if id(one) in held_up]
        if waited:
            self.screen.say(f"  {len(waited)} updates of {self.cluster.sites[self.cut_site]}'s "
                            f"clients waited for its return or for their gateway's move, at most "
                            f"{max(waited):.1f} s")

    def report_cost(self):
        span = self.load_end - self.phases[0].start
        answers = self.load.answers
        times = [(one.answered - one.sent) * 1000 for one in answers]
        updates = len(answers)
        per_link = self.wide_bytes_by_link()
        total = sum(per_link.values())
        records = max(1, self.load.done())
        cpu = (self.cluster.cpu_seconds() - self.cpu_before) / max(span, 1e-3)
        memory = max((one.resident_bytes for one in self.after.values()), default=0)
        rows = [
            ["records written", f"{records:,} ({self.load.total:,} different), "
                                f"{records / span:,.0f}/s"],
            [f"updates ({DEPTH} records each)", f"{updates:,}, {updates / span:,.0f}/s"],
            ["latency of an update", f"median {percentile(times, 0.5):.0f} ms, "
                                     f"p99 {percentile(times, 0.99):.0f} ms"],
            ["wide-area bytes of a record", f"{total / records:,.0f} in all, "
                                            f"{total / records / len(per_link):,.0f} on each link"],
            ["wide-area bytes of an update",
             f"{total / updates:,.0f} in all, {total / updates / len(per_link):,.0f} on each link"],
            ["processors used by servers and gateways", f"{cpu:.1f} on average"],
            ["memory of the largest server", f"{memory / 2**20:,.0f} MiB"],
        ]
        self.screen.table("In all", None, rows)
        names = self.cluster.sites
        self.screen.table("Wide-area links", ["from, to", "bytes", "of a record"],
                          [[f"{names[a]} → {names[b]}", f"{count:,}", f"{count / records:,.0f}"]
                           for (a, b), count in sorted(per_link.items())])

    def wide_bytes_by_link(self):
        """Sent during the load, by (from, to); of a killed server, until it was killed."""
        sites = range(len(self.cluster.sites))
        total = {(a, b): 0 for a in sites for b in sites if a != b}
        lives = [(self.before.get(identity), self.after.get(identity) or self.last_seen[identity])
                 for identity in self.after.keys() | self.last_seen.keys()]
        for old, new in lives + self.former:
            for sign, one in ((1, new), (-1, old)):
                for peer in one.peers if one else ():
                    if peer["site"] != new.id[0]:
                        total[(new.id[0], peer["site"])] += sign * peer["bytes_out"]
        return total


def parse_arguments():
    parser = argparse.ArgumentParser(prog="./demo", description=__doc__)
    parser.add_argument("--quick", action="store_true",
                        help="write 2,000 records instead of 10,000, which takes under a minute")
    parser.add_argument("--keep", action="store_true",
                        help="keep the cluster running after the demo, until you press Ctrl-C")
    parser.add_argument("--composition", metavar="WIDE/LOCAL", default="paxos/pbft",
                        help="the protocol between sites (paxos or pbft) and the protocol within "
                             "a site (pbft, paxos, single or trusted). In a trusted site, one "
                             "executor lies. To give each site its own protocol, "
                             "join them with +, as in paxos/pbft+paxos+single. The value "
                             "'steward' selects the integrated protocol; the demo then also kills "
                             "a leader and cuts off the leader site (default: %(default)s)")
    parser.add_argument("--scheme", default="auto",
                        choices=["auto", "rsa-shoup", "bls12-381", "ed25519-multi"],
                        help="the signature scheme of the sites (default: %(default)s, which "
                             "selects ed25519-multi for sites of this size)")
    parser.add_argument("--steward", metavar="FILE", default="build/release/src/cli/steward",
                        help="the steward program to run (default: %(default)s)")
    parser.add_argument("--lying-server", metavar="FILE",
                        default="build/release/tests/cluster/lying_server",
                        help="the program of a lying executor (default: %(default)s)")
    options = parser.parse_args()
    options.wide, _, options.local = options.composition.partition("/")
    if options.composition == "steward":
        options.local = "pbft"
    if options.wide not in CROSSINGS or not set(options.local.split("+")) <= set(SERVERS):
        parser.error(f"'{options.composition}' is not a composition such as paxos/pbft")
    for program in [options.steward] + [options.lying_server] * ("trusted" in options.local):
        if not Path(program).is_file():
            parser.error(f"{program} is not there: run ./demo or tools/build")
    return options


def interrupt(*_):
    raise KeyboardInterrupt


def main():
    options = parse_arguments()
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)
    screen = Screen()
    directory = Path(tempfile.mkdtemp(prefix="steward-demo-"))
    cluster = Cluster(options.steward, directory, options.wide, options.local,
                      crypto=(f'scheme = "{options.scheme}"',))
    held = False
    interrupted = False
    try:
        demo = Demo(options, cluster, screen)
        held = demo.run()
        if held:
            proof = OfflineProof(cluster, screen)
            if options.keep:
                keep_running(cluster, screen, demo.dashboard)
            cluster.stop()
            proof.check()
    except (ClusterError, ReplyError, OSError) as error:
        held = False
        screen.say()
        screen.say(f"demo: {error}")
    except KeyboardInterrupt:
        interrupted = True
        screen.say()
        screen.say("demo: interrupted, stopping everything")
    finally:
        # A second Ctrl-C must not leave servers behind.
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)
        cluster.stop()
        if held or interrupted:
            shutil.rmtree(directory, ignore_errors=True)
        else:
            screen.say(f"demo: cluster file and logs are in {directory}")
    if interrupted:
        return 130
    return 0 if held else 1


if __name__ == "__main__":
    sys.exit(main())
