"""`steward cluster lead` moves the lead, and a server that gets SIGTERM hands its roles over."""

import os
import signal
import unittest

from cluster_case import ClusterCase, ClusterError, wait_for


class LeadCase(ClusterCase):
    local = "pbft"
    # No timeout explains a view change within a command's 20 seconds.
    timeouts = ('view_change = "25s"',)

    def lead(self, *arguments, client="operator"):
        return self.cluster.run_as(client, "cluster lead", *arguments)

    def assert_refused(self, code, words, *arguments, **options):
        with self.assertRaisesRegex(ClusterError, f"code {code}: .*{words}"):
            self.lead(*arguments, **options)

    def write_everywhere(self):
        for site in range(self.sites):
            with self.redis(site) as redis:
                self.assertEqual(redis.command("SET", "key", "value"), b"OK")

    def leader_of(self, site):
        return wait_for("the site has a leader", lambda: self.cluster.leaders()[site])[1]

    def bring_back(self, site, server):
        self.cluster.start_server(site, server)
        wait_for("all servers are connected", self.connected)
        self.write_everywhere()
        self.wait_equal()

    def check_move_and_handover(self, site):
        self.write_everywhere()
        name = self.cluster.member(site, 2)["name"]
        self.assertIn(f"is now server {name}", self.lead("--server", name))
        self.assertEqual(self.leader_of(site), 2)
        self.assertIn("is already", self.lead("--site", str(site), "--server", "2"))
        self.write_everywhere()

        self.assertEqual(self.cluster.stop_server(site, 2), 0)
        self.assertIn("was ready to leave", self.cluster.log(site, 2))
        self.assertNotEqual(self.leader_of(site), 2)
        self.write_everywhere()
        self.assert_refused(5, "does not answer; start it", "--server", name)
        self.bring_back(site, 2)


class Composable(LeadCase):
    def test_the_lead_moves_to_a_site_and_within_it(self):
        self.write_everywhere()
        self.assertIn("is now site chennai", self.lead("--site", "chennai"))
        self.check_move_and_handover(2)
        self.assertEqual({one.leader_site for one in self.cluster.status().values()}, {2})
        report = self.cluster.health()[1]
        self.assertLessEqual({"detours", "sites_unfit_to_lead"}, set(report))
        self.assertLessEqual({"detoured_sites", "site_unfit"}, set(report["servers"][0]["pace"]))


class StewardProtocol(Composable):
    wide = "steward"


class SingleServers(LeadCase):
    local = "single"

    def test_the_only_server_of_the_leader_site_resigns(self):
        self.write_everywhere()
        self.lead("--site", "chennai")
        self.write_everywhere()
        self.assertEqual(self.cluster.stop_server(2, 0), 0)
        self.assertIn("was ready to leave", self.cluster.log(2, 0))
        wait_for("another site leads",
                 lambda: {one.leader_site for one in self.cluster.status().values()} == {0})
        self.bring_back(2, 0)


class TrustedNodes(LeadCase):
    local = "trusted"
    sites = 1

    def test_a_node_takes_the_lead_and_hands_it_over(self):
        self.check_move_and_handover(0)

    def test_a_second_signal_ends_the_handover(self):
        leader = self.leader_of(0)
        for other in {0, 1, 2} - {leader}:
            self.cluster.pause_server(0, other)
        os.kill(self.cluster.pid(0, leader), signal.SIGINT)
        code = self.cluster.stop_server(0, leader)
        for other in {0, 1, 2} - {leader}:
            self.cluster.resume_server(0, other)
        self.assertEqual(code, 0)
        self.assertIn("a second signal ended the handover", self.cluster.log(0, leader))
        self.bring_back(0, leader)

    def test_mistakes_are_explained(self):
        self.assert_refused(128, "--site or --server is required")
        self.assert_refused(128, "--site is required", "--server", "1")
        self.assert_refused(3, "amsterdam", "--site", "atlantis")
        self.assert_refused(3, "no server has that number", "--server", "0.9")
        self.assert_refused(3, "is an executor", "--server", "0.4")
        self.assert_refused(3, "is not an operator", "--server", "0.1", client="gateway-amsterdam")


if __name__ == "__main__":
    unittest.main()
