"""Today's program upgrades a cluster whose servers were killed directly after a write, and gives
every answer that the release gave. make_killed_fixtures.py describes the archives.

  STEWARD=PROGRAM FIXTURE=killed-3-trusted python3 killed_cluster_test.py Upgrade
  STEWARD=PROGRAM FIXTURE=killed-8-accountability python3 killed_cluster_test.py LateServers
  STEWARD=PROGRAM FIXTURE=killed-7-composed python3 killed_cluster_test.py LateSite
"""

import os
import unittest
from concurrent.futures import ThreadPoolExecutor

from release_cluster import connect, enter_own_network, wait_for
from stored_data_test import FixtureCase


class KilledCase(FixtureCase):
    def last_answer(self, site):
        with connect(self.cluster.gateway_ports[site], "inspector") as redis:
            redis.command("READONLY")  # Not even a local read may miss the last write.
            return repr(redis.command(*self.record["last"]["question"]))

    def check_answers(self):
        """All servers run and have one state, which is the one that the release's clients saw."""
        self.cluster.wait_upgraded()
        self.cluster.wait_connected()
        self.cluster.wait_equal()
        self.check_values()
        for site in self.sites:
            self.assertEqual(self.last_answer(site), self.record["last"]["answer"])
        if "acl" in self.record:
            self.assert_same(self.cluster.ask("acl list"), self.record["acl"])

    def start_without_raise(self, servers):
        """`status` and `rules` show that the running servers still have the old version."""
        cluster = self.cluster
        cluster.start_servers(servers)
        running = set(cluster.live_servers())

        def connected():
            reports = cluster.reports()
            return set(reports) == running and all(
                peer["connected"] for one in reports.values() for peer in one["peers"]
                if (peer["site"], peer["server"]) in running)

        wait_for("the running servers are connected", connected)
        self.assertIn(f"{len(running)} of {len(cluster.all_servers())} servers follow rules "
                      f"{self.record['rules']};", cluster.rules())


class Upgrade(KilledCase):
    def test_it_gives_the_recorded_answers(self):
        cluster = self.cluster
        cluster.start_servers()
        cluster.start_gateways()
        self.check_answers()
        if "pending" in self.record:
            shown = cluster.ask("cluster show")
            self.assertEqual((shown["epoch"], shown["pending"]), (0, None))
            cluster.change("cluster set", "timeouts.client_retry=1s")
            cluster.wait_settled(1)
            self.check_answers()


class LateServers(KilledCase):
    """One PBFT site of four servers."""

    def markers(self):
        return [(self.cluster.data(*one) / "STEWARD").read_bytes()[:len("steward store 4")]
                for one in self.cluster.all_servers()]

    def test_a_quorum_upgrades_and_the_last_server_follows(self):
        cluster = self.cluster
        unmarked = self.markers()
        pool = self.enterContext(ThreadPoolExecutor(1))
        cluster.start_gateways()
        answer = pool.submit(self.last_answer, 0)

        # These two would be enough to answer a read, although their disks lack the last write.
        self.start_without_raise([(0, 1), (0, 2)])
        self.assertFalse(answer.done())
        self.assertEqual(self.markers(), unmarked)

        cluster.start_servers([(0, 3)])  # The leader of the old view is still down.
        self.assertEqual(answer.result(), self.record["last"]["answer"])
        cluster.wait_upgraded()
        self.assertEqual([now == then for now, then in zip(self.markers(), unmarked)],
                         [True, False, False, False])

        cluster.start_servers([(0, 0)])
        self.check_answers()


class LateSite(KilledCase):
    """Three sites, which wait for each other after a restart."""

    def test_the_others_upgrade_once_it_is_declared_gone_and_it_follows(self):
        cluster = self.cluster
        late = cluster.servers_of(2)
        self.start_without_raise([one for one in cluster.all_servers() if one not in late])
        wait_for("status prints the command",
                 lambda: "steward gone --site" in str(cluster.health()[1]["problems"]))
        cluster.declare_gone([one for one in cluster.voters() if one not in late], site=2)
        cluster.start_gateways()
        self.assertEqual(self.last_answer(0), self.record["last"]["answer"])

        cluster.start_servers(late)
        self.check_answers()


if __name__ == "__main__":
    if os.environ["FIXTURE"].endswith("-pending"):
        enter_own_network()
    unittest.main()
