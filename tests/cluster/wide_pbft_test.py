"""PBFT among sites, on real processes. While clients work at the gateways of all sites, the leader
site is killed and returns, and then a site is cut off while another has lost a server. Work goes on
each time, and the history that the clients saw is linearizable."""

import unittest

import leader_site_test
from demolib.history import check

ALL = range(4)


class PbftOverPaxos(leader_site_test.LeaderSite):
    """The composition of examples/pbft-paxos-4x3.toml."""

    wide = "pbft"
    local = "paxos"
    sites = 4

    CUT = 2

    def test_lost_and_cut_off(self):
        cluster = self.cluster
        self.progress(ALL)
        down = [(0, server) for server in range(cluster.servers_at(0))]
        cluster.kill_servers(down)
        self.progress((1, 2, 3))
        self.leads(1, 2, 3)
        for site, server in down:
            cluster.start_server(site, server)
        self.progress(ALL)

        # The three other sites are a bare quorum, so the one that lacks a server has to vote.
        cluster.kill_server(1, 0)
        cluster.cut(self.CUT)
        self.progress((0, 1, 3))
        cluster.cut(self.CUT, heal=True)
        cluster.start_server(1, 0)
        self.progress(ALL)

        self.assertTrue(self.work.stop(), "a client hangs")
        operations = self.work.history() + self.work.final_reads(self.work.gateways[0])
        self.assertEqual(list(check(operations)), [])
        self.wait_equal()


class MixedSites(PbftOverPaxos):
    """The composition of examples/pbft-mixed-4.toml."""

    local = "pbft+paxos+single+single"


if __name__ == "__main__":
    unittest.main()
