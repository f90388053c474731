"""Today's program upgrades a cluster of release 0.5 that was stopped in quarantine, in recovery or
during a change. It gives every acknowledged answer, and reaches full health with only the commands
that the test names. make_stopped_fixtures.py describes the archives.

  STEWARD=PROGRAM FIXTURE=stopped-recovery python3 stopped_cluster_test.py Recovery
"""

import shutil
import subprocess
import unittest

import answers
from release_cluster import PATIENCE_S, connect, enter_own_network, wait_for
from stored_data_test import FixtureCase

ADMITTED, RECOVERS = "admitted", "recovers"
LOST_SITE = 2


def state_in(report):
    """The reason for the server's quarantine, or else whether it recovers."""
    if report["quarantine"]:
        return report["quarantine"]["reason"]
    return RECOVERS if "has forgotten" in report["silent"] else ADMITTED


class StoppedCase(FixtureCase):
    def setUp(self):
        super().setUp()
        self.writes = 0

    def start_first(self, states, epoch=0):
        """Starts servers that are too few to change their states, and waits until they show them."""
        self.cluster.start_servers(list(states))
        shown = {}

        def are_shown():
            shown.update({server: (one["epoch"], state_in(one))
                          for server, one in self.cluster.reports().items()})
            return shown == {server: (epoch, state) for server, state in states.items()}

        try:
            wait_for(f"the servers show {states} in epoch {epoch}", are_shown)
        except AssertionError as error:
            error.add_note(f"they show {shown}")
            raise

    def start_others(self):
        """Starts the remaining servers that have keys, including any that join site 0."""
        cluster = self.cluster
        cluster.start_servers([(site, server) for site, server in cluster.all_servers()
                               if (site, server) not in cluster.live_servers()
                               and cluster.folder(f"server-{site}-{server}").exists()])
        for server, port in enumerate(self.record.get("joining", ())):
            cluster.start_joining(cluster.keys_at(port), port, "0", str(server),
                                  cluster.is_trusted_node(0, server))

    def check_founding_is_refused(self, reason="have been used"):
        done = subprocess.run(self.cluster.command("cluster found"), text=True, capture_output=True,
                              timeout=PATIENCE_S)
        self.assertEqual(done.returncode, 3, done.stdout + done.stderr)
        self.assertIn(reason, done.stderr)

    def check_answers(self, sites):
        """These sites take a write, and give the answers that the release gave."""
        for site in sites:
            self.writes += 1
            with connect(self.cluster.gateway_ports[site], "clerk") as redis:
                self.assertEqual(redis.command("INCR", f"{answers.LOAD_PREFIX}writes"), self.writes)
            self.assertEqual(answers.values(self.cluster, site), self.record["values"])

    def check_health(self, epoch):
        cluster = self.cluster
        try:
            servers = cluster.wait_settled(epoch)
            wait_for("status reports no problem", lambda: not cluster.health()[1]["problems"])
        except AssertionError as error:
            error.add_note("\n".join(cluster.health()[1]["problems"]))
            raise
        self.check_answers(self.sites)
        self.assertRegex(cluster.rules(), rf"^{len(servers)} of {len(servers)} servers follow rules "
                                          r"(\d+); the newest are \1\n$")

    def check_upgraded(self, epoch):
        """The cluster is healthy, and is so again after a restart without any command."""
        cluster = self.cluster
        self.check_health(epoch)
        cluster.stop()
        self.start_others()
        cluster.start_gateways()
        self.check_health(epoch)

    def declare_site_gone(self, silent=()):
        """The statement is for the servers of the other sites, except those in `silent`."""
        waiting = [one for one in self.cluster.voters() if one[0] != LOST_SITE and one not in silent]
        self.cluster.declare_gone(waiting, LOST_SITE)

    def readmit_site(self):
        """The other sites serve every answer before the change."""
        cluster = self.cluster
        cluster.start_gateways()
        self.check_answers([0, 1])
        wait_for("status asks for the readmission",
                 lambda: cluster.health()[1]["sites_to_readmit"] == [LOST_SITE])
        cluster.change("cluster readmit", f"--site={LOST_SITE}")


class Quarantine(StoppedCase):
    def test_the_servers_heal_and_the_site_is_readmitted(self):
        self.start_first({(0, 3): "restored", (1, 2): "empty", (2, 0): "restored"})
        self.start_others()
        self.check_founding_is_refused()
        # Both peers of a Paxos server have to confirm it, and one of them is not admitted.
        self.cluster.declare_gone([(1, 0), (1, 1)], site=1, server=2)
        self.declare_site_gone(silent=[(0, 3), (1, 2)])
        self.readmit_site()
        self.check_upgraded(epoch=1)


class Contradicted(StoppedCase):
    def test_the_site_is_readmitted(self):
        self.start_first({(2, 0): "contradicted"})
        self.start_others()
        self.declare_site_gone()
        self.readmit_site()
        self.check_upgraded(epoch=1)


class StewardQuarantine(StoppedCase):
    def test_the_site_is_readmitted(self):
        self.start_first(dict.fromkeys(self.cluster.servers_of(LOST_SITE), "empty"), epoch=1)
        self.start_others()
        self.check_founding_is_refused("has been founded already")
        self.declare_site_gone()
        self.readmit_site()
        self.check_upgraded(epoch=2)


class Recovery(StoppedCase):
    def test_only_the_site_that_had_not_recovered_is_readmitted(self):
        self.start_first({(0, 3): RECOVERS, (1, 0): ADMITTED, (2, 0): "contradicted"})
        self.start_others()
        self.check_founding_is_refused()
        self.declare_site_gone(silent=[(0, 3)])
        self.readmit_site()
        self.assertNotIn("quarantine", self.cluster.log(0, 3) + self.cluster.log(1, 0))
        self.check_upgraded(epoch=1)


class StewardRecovery(StoppedCase):
    def test_the_site_is_readmitted(self):
        self.start_first(dict.fromkeys(self.cluster.servers_of(LOST_SITE), "empty"))
        self.start_others()
        self.declare_site_gone()
        self.readmit_site()
        self.check_upgraded(epoch=1)


class Finished(StoppedCase):
    def test_the_epoch_begins_with_the_joining_servers(self):
        cluster = self.cluster
        self.start_first(dict.fromkeys(cluster.servers_of(0), ADMITTED))
        self.start_others()
        cluster.wait_settled(1)
        wait_for("the old servers retire", lambda: len(cluster.retired()) == cluster.servers_at(0))
        for site, server in cluster.servers_of(0):
            shutil.rmtree(cluster.folder(f"server-{site}-{server}"))
        cluster.start_gateways()
        self.check_upgraded(epoch=1)


class Switching(StoppedCase):
    def test_the_remaining_servers_switch(self):
        self.start_first({(1, 2): ADMITTED})
        self.start_others()
        self.cluster.wait_settled(1)
        self.cluster.start_gateways()
        self.check_upgraded(epoch=1)


class Missed(StoppedCase):
    def test_a_site_that_has_witnessed_no_change_is_readmitted(self):
        self.start_first({(2, 0): ADMITTED})
        self.start_others()
        self.declare_site_gone()
        self.readmit_site()
        self.check_upgraded(epoch=2)


class Modes(StoppedCase):
    def test_a_site_that_has_witnessed_an_earlier_change_follows(self):
        cluster = self.cluster
        self.start_first({(2, 0): ADMITTED}, epoch=3)
        self.start_others()
        cluster.start_gateways()
        self.check_health(epoch=4)
        self.assertIn("Epoch 5 is in force", cluster.change("client add", "later"))
        self.check_upgraded(epoch=5)


class StewardIdle(StoppedCase):
    def test_it_needs_no_founding_and_allows_none(self):
        self.start_first(dict.fromkeys([(0, 0), (1, 0)], ADMITTED))
        self.start_others()
        self.check_founding_is_refused()
        self.cluster.start_gateways()
        self.check_upgraded(epoch=0)


class Unused(StoppedCase):
    def test_it_is_founded_once(self):
        cluster = self.cluster
        self.start_first({(0, 0): "empty"})
        self.start_others()
        wait_for("status asks for the founding",
                 lambda: "steward cluster found" in str(cluster.health()[1]["problems"]))
        cluster.found()
        cluster.start_gateways()
        self.check_upgraded(epoch=0)
        self.check_founding_is_refused("has been founded already")


if __name__ == "__main__":
    enter_own_network()
    unittest.main()
