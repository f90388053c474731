"""Follows the recipe "Upgrade a cluster" on running clusters of the last release: stop everything,
install, start. It builds that release, so tools/soak runs it and ctest does not.

  STEWARD=build/release/src/cli/steward python3 tests/releases/upgrade_test.py

RELEASE is the commit of the release, by default that of the last one. STEWARD_RELEASE may name an
existing installation of it, which is then not built.
"""

import os
import re
import signal
import subprocess
import tempfile
import time
import unittest

from installation import Installation
from release_cluster import (PATIENCE_S, ClusterError, ReleaseCluster, ReplyError, Writer, connect,
                             free_ports, wait_for)

CAUSE = "cluster version"
REMEDY = "install the same release"


def setUpModule():
    global OLD, NEW
    NEW = str(Installation.of_program(os.environ["STEWARD"]).steward)
    OLD = str(Installation.of_release().steward)


class OldCluster(unittest.TestCase):
    """A running cluster of the release. Subclasses choose the composition."""

    wide = "paxos"
    local = "pbft"
    sites = 3
    top = ()

    def setUp(self):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        self.cluster = cluster = ReleaseCluster(OLD, directory, self.wide, self.local, self.sites,
                                                shaped=False, top=self.top)
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys("--client=early", "--operator=second")
        cluster.start_servers()
        cluster.wait_connected()
        cluster.start_gateways()
        self.writers = []
        self.addCleanup(self.stop_writers)

    def write_at(self, sites):
        writers = [Writer(self.cluster.gateway_ports[site], f"writer{len(self.writers)}:{site}")
                   for site in sites]
        self.writers += writers
        for writer in writers:
            writer.wait_progress(10)

    def stop_writers(self):
        for writer in self.writers:
            writer.stop()

    def check_writes(self, site):
        self.stop_writers()
        with connect(self.cluster.gateway_ports[site]) as redis:
            for writer in self.writers:
                writer.verify(self, redis)

    def wait_for_remedy(self, log, event):
        """A line of this log names the event, its cause and the remedy."""
        wait_for(f"{log} explains '{event}'", lambda: any(
            event in line and CAUSE in line and REMEDY in line
            for line in (self.cluster.logs / f"{log}.log").read_text().splitlines()))


class Recipe:
    def stop_everything(self, how):
        """Steps 1 and 2, under load."""
        cluster = self.cluster
        cluster.run_as("operator", "status")
        self.write_at(range(self.sites))
        cluster.run_as("operator", "backup", "--snapshot", str(cluster.directory / "before-upgrade"),
                       timeout_s=PATIENCE_S)
        if how == signal.SIGKILL:  # The gateways follow, so that updates are in flight.
            cluster.kill_servers(cluster.all_servers())
        for site in cluster.sites:
            cluster.stop_gateway_of(f"gateway-{site}", how)
        cluster.stop()
        self.stop_writers()

    def install_and_start(self, servers, end_wait=lambda: None):
        """Step 3. `end_wait` runs the commands without which no client is served."""
        cluster = self.cluster
        cluster.steward = NEW
        cluster.start_gateways()
        cluster.start_servers(servers)
        started = time.monotonic()
        end_wait()
        with connect(cluster.gateway_ports[0]) as redis:
            self.assertEqual(redis.command("INCR", "served"), 1)
        print(f"\n{self.id()}: a client was served {time.monotonic() - started:.1f} s after the "
              "last start", flush=True)

    def check_result(self):
        """Step 4. Every site has every acknowledged write, and takes new ones."""
        cluster = self.cluster
        cluster.wait_upgraded()
        wait_for("status reports no problem", lambda: cluster.health()[0] == 0)
        count = len(cluster.all_servers())
        self.assertRegex(cluster.rules(),
                         rf"^{count} of {count} servers follow rules (\d+); the newest are \1\n$")
        release = subprocess.check_output([NEW, "--version"], text=True).split()[1]
        self.assertEqual({one["release"] for one in cluster.reports().values()}, {release})
        self.write_at(range(self.sites))
        for site in range(self.sites):
            self.check_writes(site)
        cluster.wait_equal()

    def check_release_is_shut_out(self):
        """Its commands reach no server, and its servers refuse the stores."""
        cluster = self.cluster
        cluster.steward = OLD
        self.assertEqual(cluster.reports(), {})
        self.wait_for_remedy("server-0.0", "refused a connection")
        cluster.stop()
        for server in cluster.all_servers():
            cluster.start_server(*server)
            self.assertEqual(cluster.expect_end_of_server(*server).wait(PATIENCE_S), 3)
            self.assertIn("newer", cluster.log(*server).splitlines()[-1])

    def test_after_sigterm(self):
        self.stop_everything(signal.SIGTERM)
        self.install_and_start(self.cluster.all_servers())
        self.check_result()
        self.check_release_is_shut_out()

    def test_after_sigkill(self):
        self.stop_everything(signal.SIGKILL)
        self.install_and_start(self.cluster.all_servers())
        self.check_result()

    def test_a_server_and_a_site_follow_later(self):
        cluster = self.cluster
        self.stop_everything(signal.SIGKILL)
        late = [one for one in cluster.all_servers() if one == (0, 2) or one[0] == 2]

        def declare_them_gone():
            voters = [one for one in cluster.voters() if one not in late]
            if cluster.is_trusted_node(0, 2):  # Under PBFT, nobody waits for a server.
                cluster.declare_gone([(0, 0), (0, 1)], site=0, server=2)
            cluster.declare_gone(voters, site=2)

        self.install_and_start([one for one in cluster.all_servers() if one not in late],
                               declare_them_gone)
        self.check_writes(1)
        self.write_at([0])
        cluster.start_servers(late)
        self.check_result()


class Composed(Recipe, OldCluster):
    pass


class Steward(Recipe, OldCluster):
    wide = "steward"


class TrustedNodes(Recipe, OldCluster):
    local = "trusted+trusted+single"


class LoneServer(OldCluster):
    """By mistake, one server gets the new release while the others run."""

    sites = 1
    lone = (0, 2)

    def test_it_names_the_remedy_and_can_go_back(self):
        cluster = self.cluster
        self.write_at([0])
        self.assertEqual(cluster.stop_server(*self.lone), 0)
        cluster.steward = NEW
        cluster.start_server(*self.lone)
        log = "server-{}.{}".format(*self.lone)
        self.wait_for_remedy(log, "cannot connect to server")
        self.assertEqual(list(cluster.reports()), [self.lone])
        self.writers[0].wait_progress(10)

        cluster.kill_server(*self.lone)
        cluster.steward = OLD
        cluster.start_server(*self.lone)
        cluster.wait_connected()
        self.check_writes(0)
        cluster.wait_equal()

        # The store's token does not get in the way of the later upgrade.
        cluster.stop()
        cluster.steward = NEW
        cluster.start_servers()
        cluster.start_gateways()
        cluster.wait_connected()
        self.check_writes(0)


class LoneTrustedNode(LoneServer):
    local = "trusted"


class LoneServerWithQuarantine(LoneServer):
    """In this mode, the release reads the record to which the new one has added a token."""

    sites = 3
    local = "pbft+single+single"
    top = ('recovery = "epoch"',)


class TwoOperators(OldCluster):
    """In 0.5, operators_needed applied only to changes, so one operator's commands must replay."""

    sites = 1

    def act_alone(self, port):
        """No checkpoint covers these commands, so every server has to execute them again."""
        cluster = self.cluster

        def checkpoints():
            return {server: one["local_stable"] for server, one in cluster.wait_equal().items()}

        def has_acted():
            before = checkpoints()
            with connect(port) as redis:
                self.count = redis.command("INCR", "count")
            cluster.maxmemory(str(1_000_000 + self.count))
            cluster.set_rule("--user", f"ann{self.count}", "on nopass ~count +get")
            return checkpoints() == before

        wait_for("the commands are above the last checkpoint", has_acted)

    def check_what_it_did(self):
        cluster = self.cluster
        self.assertIn(f"maxmemory is {1_000_000 + self.count}", cluster.maxmemory())
        with connect(cluster.gateway_ports[0]) as redis:
            redis.command("AUTH", f"ann{self.count}", "any")
            self.assertEqual(int(redis.command("GET", "count")), self.count)

    def test_earlier_commands_replay_and_later_ones_need_approval(self):
        cluster, port = self.cluster, free_ports(1)[0]
        cluster.ask("cluster set", "operators_needed=2")
        cluster.start_gateway_of("operator", 0, port)
        self.act_alone(port)
        cluster.kill_processes()

        cluster.steward = NEW
        cluster.start_servers()
        cluster.start_gateways()
        cluster.wait_upgraded()
        self.check_what_it_did()

        cluster.start_gateway_of("operator", 0, port)
        with connect(port) as redis, self.assertRaisesRegex(ReplyError, "^NOPERM"):
            redis.command("INCR", "count")
        with self.assertRaisesRegex(ClusterError, "(?s)code 5.*1 of 2 approvals"):
            cluster.set_rule("--user", f"ann{self.count}", "off")
        with self.assertRaisesRegex(ClusterError, "(?s)code 5.*1 of 2 approvals") as pending:
            cluster.maxmemory("2000000")
        self.check_what_it_did()

        cluster.run_as("second", "approve", re.search(r"approve (\w{64})", str(pending.exception))[1])
        self.assertIn("maxmemory is 2000000", cluster.maxmemory())
        self.assertEqual([(one["kind"], one["verified"]) for one in cluster.ask("log")],
                         [("upgrade", True), ("action", True)])
        cluster.wait_equal()


class EarlyClients(OldCluster):
    """The operator's machine and a gateway's get the new release while the servers run."""

    sites = 1

    def test_they_name_the_remedy(self):
        cluster = self.cluster
        cluster.steward = NEW
        for command in "status", "rules", "maxmemory", "cluster show", "acl list", "backup":
            with self.subTest(command):
                done = subprocess.run(cluster.command(command), text=True, capture_output=True,
                                      timeout=PATIENCE_S)
                self.assertNotEqual(done.returncode, 0)
                self.assertRegex(done.stdout + done.stderr, f"{CAUSE}.*{REMEDY}")
        cluster.start_gateway_of("early", 0, free_ports(1)[0])
        self.wait_for_remedy("early", "refuses this client")


if __name__ == "__main__":
    unittest.main()
