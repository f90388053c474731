"""A rolling upgrade from an earlier release: under load, its servers, gateways and library clients
work beside today's. It builds that release, so tools/soak runs it and ctest does not.

  STEWARD=build/release/src/cli/steward python3 tests/releases/rolling_upgrade_test.py

STEWARD is today's program, in a build directory or installation that has the client library.
RELEASE is the commit of the release, by default that of the last one. STEWARD_RELEASE may name an
existing installation of it, which is then not built.
"""

import json
import os
import re
import subprocess
import tempfile
import unittest

from installation import RELEASE, Installation
from release_cluster import (PATIENCE_S, ClusterError, ReleaseCluster, Writer, connect,
                             free_ports, new_address, wait_for)

IS_BEFORE_0_4 = RELEASE in ("0e40f3d", "201b8b6")
# The counters of messages that a server could not verify or parse. Other counters tell of ordinary
# events, such as a message that came twice or a queue that was full.
REFUSAL = re.compile(r"^rejected\.(?!.*too many bytes waiting)|malformed|bad batch|unknown word"
                     r"|unexpected message|another composition|own state differs")
# An empty server cannot know the cluster's version, so it asks. Release 0.2 refuses that question.
UNKNOWN_MESSAGE = "rejected.server frame: a message that has no place in its kind, or not here"
NEEDS_NEWER_RELEASE = "install a newer release"
JOBS = [b"job %d" % number for number in range(1000)]  # They fill several nodes of a list.


class Version:
    """The program of one version, and library_client.cc compiled against its library."""

    def __init__(self, name, installation):
        self.name = name
        self.steward = str(installation.steward)
        self.libraries = str(installation.libraries)
        directory = unittest.enterModuleContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        self.library_client = installation.compile("library_client", directory)

    def number(self):
        return subprocess.check_output([self.steward, "--version"], text=True).split()[1]


def setUpModule():
    global OLD, NEW
    NEW = Version("new", Installation.of_program(os.environ["STEWARD"]))
    OLD = Version("old", Installation.of_release())


class SlowWriter(Writer):
    """Leaves processor time for twelve servers and five other writers."""

    PAUSE_S = 0.1


class LibraryWriter(SlowWriter):
    """Writes the same records through steward::Client, and reads one back after each round."""

    def __init__(self, command, name):
        self.misread = []
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                         text=True)
        super().__init__(None, name)

    def stop(self):
        try:
            super().stop()
        finally:
            self._process.kill()
            self._process.communicate()

    def verify(self, case, redis):
        super().verify(case, redis)
        case.assertEqual(self.misread, [])

    def _ask(self, commands):
        self._process.stdin.write("".join("\t".join(words) + "\n" for words in commands) + "\n")
        self._process.stdin.flush()
        return [self._process.stdout.readline().rstrip("\n") for _ in commands]

    def _work(self):
        number = 0
        while not self._stop.wait(self.PAUSE_S):
            records = self.records(number)
            replies = self._ask([*(("SET", *record) for record in records),
                                 ("INCR", f"{self.name}:count")])
            if all(reply.startswith("+") for reply in replies):
                self.acknowledged.append(number)
                key, value = records[-1]
                [reply] = self._ask([("GET", key)])
                if reply.startswith("+") and reply != f"+{value}":
                    self.misread.append((key, reply))
            else:
                self.failed += 1
            number += 1


class RollingUpgrade:
    """The steps, for three sites of four servers. Subclasses choose the composition."""

    wide = "paxos"
    accountability = False
    marks_before_raise = True
    keygen = ()

    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        self.cluster = cluster = ReleaseCluster(
            OLD.steward, directory, self.wide, "pbft", 3, shaped=False,
            ordering=("checkpoint_interval = 32", "wide_checkpoint_interval = 32"),
            top=("accountability = true",) if self.accountability else ())
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys("--client=library-old", "--client=library-new", "--client=gateway-new",
                          *self.keygen)
        cluster.start_servers()
        cluster.wait_connected()
        cluster.start_gateways()
        self.new_gateway_port = free_ports(1)[0]
        cluster.start_gateway_of("gateway-new", 0, self.new_gateway_port, NEW.steward)
        self.writers = []
        self.stopped_writers = []
        self.old_servers = set(cluster.live_servers())
        self.refused_questions = {}
        self.addCleanup(self.stop_writers)

    def start_writers(self, phase):
        """Both versions write, through gateways and through new processes of the library."""
        cluster = self.cluster
        for number, port in enumerate([*cluster.gateway_ports, self.new_gateway_port]):
            self.writers.append(SlowWriter(port, f"{phase}:gateway{number}"))
        for site, version in enumerate((OLD, NEW)):
            client = f"library-{version.name}"
            command = [version.library_client, cluster.file, cluster.folder(f"client-{client}"),
                       client, str(site)]
            self.writers.append(LibraryWriter(command, f"{phase}:{client}"))
        self.progress()

    def stop_writers(self):
        while self.writers:
            self.stopped_writers.append(self.writers.pop())
            self.stopped_writers[-1].stop()

    def progress(self):
        for writer in self.writers:
            writer.wait_progress(2)

    def check_nothing_refused(self):
        """A restart resets a server's counters, so this is called before each."""
        def all_reports():
            reports = self.cluster.reports()
            return reports if set(reports) == set(self.cluster.live_servers()) else None

        for (site, server), report in wait_for("all servers answer", all_reports).items():
            refused = {name: count for name, count in report["counters"].items()
                       if count and REFUSAL.search(name)}
            questions = self.refused_questions.get((site, server))
            self.assertEqual(refused, {UNKNOWN_MESSAGE: questions} if questions else {},
                             f"server {site}.{server} refused messages")
            self.assertEqual(report["evidence"], [], f"server {site}.{server} accuses another")
            self.assertNotRegex(self.cluster.log(site, server),
                                r"refused a \w+ frame: (?!too many bytes waiting|.* has no place)")

    def replace_server(self, site, server, wipe=False):
        self.check_nothing_refused()
        self.assertEqual(self.cluster.stop_server(site, server), 0)
        self.old_servers.remove((site, server))
        self.refused_questions.pop((site, server), None)
        if wipe:
            self.cluster.wipe_server(site, server)
        self.cluster.start_server(site, server, (NEW.steward, "server"))
        self.cluster.wait_connected()
        self.progress()
        if wipe:
            # The server votes by now, so these counts must not grow any further.
            reports = self.cluster.reports()
            self.refused_questions = {old: reports[old]["counters"].get(UNKNOWN_MESSAGE)
                                      for old in self.old_servers}

    def replace_gateway(self, site, version):
        self.assertEqual(self.cluster.stop_gateway_of(f"gateway-{self.cluster.sites[site]}"), 0)
        self.cluster.start_site_gateway(site, version.steward)
        self.progress()

    def stop_and_check(self):
        """Stops the load. All servers agree, and gateways of both versions read every write."""
        self.stop_writers()
        self.cluster.wait_equal()
        for port in self.cluster.gateway_ports[2], self.new_gateway_port:
            with connect(port, "inspector") as redis:
                for writer in self.stopped_writers:
                    writer.verify(self, redis)
        self.check_nothing_refused()

    def mark_a_user(self, phase):
        """Has the servers execute a mark. The taint passes from a new gateway to an old one."""
        if not self.accountability:
            return
        with connect(self.new_gateway_port, f"{phase}-eve") as redis:
            redis.command("SET", f"{phase}:rate", 9)
            self.cluster.graph("mark", f"client:gateway-new/{phase}-eve")
        with connect(self.cluster.gateway_ports[0], f"{phase}-lea") as redis:
            wait_for("the old gateway reads it", lambda: redis.command("GET", f"{phase}:rate"))
            redis.command("SET", f"{phase}:quote", 90)
            redis.command("SET", f"{phase}:bill", 990)
        path = json.loads(self.cluster.graph("explain", f"{phase}:quote", "--json"))
        self.assertEqual([(one["what"], one["label"]) for one in path],
                         [(f"SET {phase}:rate", "corrupt"), (f"SET {phase}:quote", "suspect")])

    def check_collections_are_refused(self):
        with connect(self.new_gateway_port, "early") as redis:
            for words in ("RPUSH", "jobs", "early"), ("BLPOP", "jobs", 0), ("HGETALL", "settings"):
                self.assertIn("steward rules --raise", str(redis.pipeline([words])[0]))

    def use_version_8(self, phase):
        """Messages, jobs and access rules pass between an old gateway and a new one, both ways."""
        self.cluster.set_rule("--user", phase, f"on nopass ~{phase}:* &{phase} +@all")
        ports = self.cluster.gateway_ports[0], self.new_gateway_port
        for sending, receiving in ports, reversed(ports):
            with connect(sending) as sender, connect(receiving) as receiver:
                wait_for("the user can log in",
                         lambda: sender.pipeline([("AUTH", phase, "any")]) == [b"OK"])
                self.assertRegex(str(sender.pipeline([("SET", "other", 1)])[0]), "^NOPERM")
                receiver.send([("BLPOP", f"{phase}:queue", 0)])
                sender.command("RPUSH", f"{phase}:queue", "job")
                self.assertEqual(receiver.receive(1)[0][-1], b"job")
                receiver.command("SUBSCRIBE", phase)
                sender.command("PUBLISH", phase, "news")
                self.assertEqual(receiver.receive(1)[0][-1], b"news")
                keys = sender.command("KEYS", "*:gateway0:count")
                self.assertEqual(keys, [f"{phase}:gateway0:count".encode()])

    def use_collections(self):
        """Both new gateways were started before the raise. The one of site 2 is old."""
        ports = self.cluster.gateway_ports
        with connect(self.new_gateway_port, "producer") as producer, connect(ports[1], "worker") as worker:
            worker.send([("BLPOP", "jobs", 0)])
            self.assertEqual(producer.command("HSET", "settings", "mode", "fast"), 1)
            self.assertEqual(producer.command("RPUSH", "jobs", *JOBS), len(JOBS))
            self.assertEqual(worker.receive(1), [[b"jobs", JOBS[0]]])
        with connect(ports[2], "veteran") as redis:
            wait_for("the old gateway sees the list", lambda: redis.command("TYPE", "jobs") == b"list")
            self.assertRegex(str(redis.pipeline([("GET", "jobs")])[0]), "^WRONGTYPE")

    def test_rolling_upgrade(self):
        # Half of each site is replaced, its first leader included, so that every quorum needs both
        # versions. One server starts on an empty disk and takes the state from the others.
        self.start_writers("mixed")
        for server in 3, 0:
            for site in range(3):
                self.replace_server(site, server, wipe=(site, server) == (1, 0))
        if self.marks_before_raise:
            self.mark_a_user("mixed")
        if self.cluster.reports()[0, 0]["rules"] < 8:
            self.check_collections_are_refused()
        else:
            self.use_version_8("mixed")
        self.stop_and_check()

        # The operator's program, a gateway and the other servers follow. Then the rules are raised.
        self.cluster.steward = NEW.steward
        self.start_writers("raising")
        self.replace_gateway(1, NEW)
        for server in 1, 2:
            for site in range(3):
                self.replace_server(site, server)
        self.cluster.raise_rules()
        self.progress()
        self.stop_and_check()

        # Old gateways and old library clients also work if they start after the raise.
        self.start_writers("raised")
        self.replace_gateway(2, OLD)
        self.mark_a_user("raised")
        self.use_collections()
        if not IS_BEFORE_0_4:
            self.use_version_8("raised")
        self.stop_and_check()

        # Clients of 0.2 do not learn of the change, and go on with the three servers that remain.
        self.start_writers("changing")
        self.cluster.change("cluster replace-server", "--site=0", "--server=1", "--address",
                            new_address())
        self.progress()
        self.assertEqual([writer.failed for writer in self.writers], [0] * len(self.writers))
        self.stop_writers()
        self.cluster.wait_settled(1)
        with connect(self.cluster.gateway_ports[1], "inspector") as redis:
            self.assertEqual(redis.command("LRANGE", "jobs", 0, -1), JOBS[1:])
            self.assertEqual(redis.command("HGETALL", "settings"), [b"mode", b"fast"])
            for writer in self.stopped_writers:
                writer.verify(self, redis)


class ComposedWithAccountability(RollingUpgrade, unittest.TestCase):
    accountability = True


class ComposedWithAccountabilityFromRules0(RollingUpgrade, unittest.TestCase):
    """A cluster that runs the release, but whose operator never raised its rules."""

    accountability = True
    keygen = ("--rules=0",)
    # Under rules 0, a mark followed by a new user makes the digests of servers differ, even if all
    # run the same program. Rules 1 corrected that (Feature::kOrderedGraphPages).
    marks_before_raise = False


class Steward(RollingUpgrade, unittest.TestCase):
    wide = "steward"


class Compression(unittest.TestCase):
    def test_an_old_server_gets_plain_frames_from_servers_that_compress(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        cluster = ReleaseCluster(OLD.steward, directory, "paxos", "single", 3, shaped=False)
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys()
        cluster.start_servers()
        cluster.wait_connected()
        cluster.start_gateways()
        # The old server of site 2 and the old gateways have read the file already.
        cluster.file.write_text('compression = "may-reveal-secrets"\n' + cluster.file.read_text())
        cluster.steward = NEW.steward
        for site in 1, 0:
            self.assertEqual(cluster.stop_server(site, 0), 0)
            cluster.start_server(site, 0)
        cluster.wait_connected()

        value = b"the same words again " * 1000
        for site, port in enumerate(cluster.gateway_ports):
            with connect(port) as redis:
                self.assertEqual(redis.command("APPEND", "text", value), (site + 1) * len(value))
        cluster.wait_equal()
        reports = cluster.reports()
        saved = sum(reports[site, 0]["counters"].get("net.compression_saved_bytes", 0)
                    for site in (0, 1))
        self.assertGreater(saved, len(value))
        self.assertEqual([name for name, count in reports[2, 0]["counters"].items()
                          if count and REFUSAL.search(name)], [])


class GoingBack(unittest.TestCase):
    def test_the_release_opens_the_data_of_killed_servers(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        cluster = ReleaseCluster(OLD.steward, directory, "paxos", "pbft", 1, shaped=False)
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys()
        cluster.start_servers(NEW.steward)
        cluster.wait_connected()
        cluster.start_gateways()
        with connect(cluster.gateway_ports[0]) as redis:
            for _ in range(200):
                redis.command("INCR", "count")
        cluster.kill_servers(cluster.live_servers())
        logs = [log for server in range(4) for log in cluster.data(0, server).glob("*.log")]
        self.assertTrue(any(log.read_bytes().endswith(bytes(512)) for log in logs),
                        "no log ends in the zeros that today's servers write ahead")
        cluster.start_servers(OLD.steward)
        cluster.wait_connected()
        cluster.wait_equal()
        with connect(cluster.gateway_ports[0]) as redis:
            self.assertEqual(redis.command("INCR", "count"), 201)


@unittest.skipIf(RELEASE == "0e40f3d", "release 0.2 follows no change of the configuration")
class OldClientsFollowChanges(unittest.TestCase):
    """One site, whose clients are of the release. In the end too few of the first servers are left
    to answer them, so they work only if they have followed the chain."""

    def start(self, version, local):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        self.cluster = cluster = ReleaseCluster(version.steward, directory, "paxos", local, 1,
                                                shaped=False)
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys("--client=library", "--client=relinked")
        cluster.start_servers()
        cluster.wait_connected()
        cluster.start_site_gateway(0, OLD.steward)
        self.writers = []
        self.add_writer(SlowWriter(cluster.gateway_ports[0], "gateway"))
        self.add_library_writer("library", OLD)
        self.add_library_writer("relinked", NEW)

    def add_writer(self, writer):
        self.addCleanup(writer.stop)
        self.writers.append(writer)
        writer.wait_progress(2)

    def add_library_writer(self, client, library):
        """Runs the program that was linked against the release with the library of `library`."""
        command = ["env", f"LD_LIBRARY_PATH={library.libraries}", OLD.library_client,
                   self.cluster.file, self.cluster.folder(f"client-{client}"), client, "0"]
        self.add_writer(LibraryWriter(command, client))

    def progress(self):
        for writer in self.writers:
            writer.wait_progress(2)

    def upgrade(self, servers):
        for server in servers:
            self.assertEqual(self.cluster.stop_server(0, server), 0)
            self.cluster.start_member(0, server, NEW.steward)
            self.cluster.wait_connected()
            self.progress()

    def replace(self, servers):
        for server in servers:
            self.cluster.change("cluster replace-server", "--site=0", f"--server={server}",
                                "--address", new_address())
            self.progress()

    def check_writes(self, epoch):
        for writer in self.writers:
            writer.stop()
        self.assertEqual([writer.failed for writer in self.writers], [0] * len(self.writers))
        self.cluster.wait_settled(epoch)
        # A gateway that starts now reads the links from the chain file.
        self.assertEqual(self.cluster.stop_gateway_of("gateway-amsterdam"), 0)
        self.cluster.start_site_gateway(0, OLD.steward)
        with connect(self.cluster.gateway_ports[0]) as redis:
            for writer in self.writers:
                writer.verify(self, redis)

    def check_releases_in_status(self, new_servers):
        """The release's `status` has accepted the new field by now."""
        self.cluster.steward = NEW.steward
        old = None if IS_BEFORE_0_4 else OLD.number()
        table = self.cluster.run_as("operator", "status").splitlines()[1:]
        for (_, server), report in self.cluster.reports().items():
            self.assertEqual(report["release"], NEW.number() if server in new_servers else old)
            self.assertEqual(table[server].split()[-1], report["release"] or "<0.4")

    def check_old_operator_is_refused(self):
        """A change by 0.3 does not name the raised version, and later releases draft none."""
        self.cluster.steward = OLD.steward
        refusal = "refuses a change for cluster version 7" if IS_BEFORE_0_4 else NEEDS_NEWER_RELEASE
        with self.assertRaisesRegex(ClusterError, refusal):
            self.cluster.change("cluster set", "timeouts.client_retry=3s", "--timeout=1")
        self.cluster.steward = NEW.steward
        if IS_BEFORE_0_4:
            self.cluster.ask("cluster withdraw")

    def check_old_server_refuses_to_start(self, words):
        self.assertEqual(self.cluster.stop_server(0, 0), 0)
        old = subprocess.run(
            [OLD.steward, "server", "--cluster", self.cluster.file, "--keys", self.cluster.keys,
             "--site=0", "--server=0", "--data", self.cluster.directory / "empty"],
            capture_output=True, text=True, timeout=PATIENCE_S)
        self.assertEqual(old.returncode, 3)
        self.assertIn(words, old.stderr)
        self.cluster.start_member(0, 0, NEW.steward)

    def check_old_server_stays_out(self):
        """No mark keeps it off an empty disk, and it accepts the chain."""
        cluster = self.cluster
        self.assertEqual(cluster.stop_server(0, 0), 0)
        cluster.wipe_server(0, 0)
        cluster.start_member(0, 0, OLD.steward)
        wait_for("it is connected", lambda: (0, 0) in (reports := cluster.reports()) and all(
            peer["connected"] for peer in reports[0, 0]["peers"]))
        for _ in range(5):
            self.progress()
        report = cluster.reports()[0, 0]
        self.assertEqual((report["sequence"], report["local_committed"]), (0, 0))
        self.assertTrue(report["silent"])
        cluster.stop_server(0, 0)
        cluster.start_member(0, 0, NEW.steward)

    def test_after_a_raise(self):
        self.start(OLD, "pbft")
        self.upgrade((0, 3))
        self.cluster.change("client add", "between")
        self.cluster.wait_settled(1)
        self.check_releases_in_status((0, 3))
        self.upgrade((1, 2))
        self.cluster.raise_rules()
        self.check_old_operator_is_refused()
        self.replace((1, 2, 3))
        if IS_BEFORE_0_4:
            self.check_old_server_stays_out()
        else:
            self.check_old_server_refuses_to_start(NEEDS_NEWER_RELEASE)
        self.check_writes(epoch=4)

    def test_after_a_raise_with_trusted_nodes(self):
        """These clients also verify the signatures and positions in the nodes' receipts."""
        self.start(OLD, "trusted")
        self.upgrade(range(6))
        self.cluster.steward = NEW.steward
        self.cluster.raise_rules()
        self.replace((4, 5))
        self.check_writes(epoch=2)

    def test_in_a_cluster_that_began_at_the_newest_version(self):
        self.start(NEW, "pbft")
        self.check_old_server_refuses_to_start(
            '"steward server key 3"' if IS_BEFORE_0_4 else NEEDS_NEWER_RELEASE)
        self.cluster.wait_connected()
        self.replace((1, 2, 3))
        self.check_writes(epoch=3)


if __name__ == "__main__":
    unittest.main()
