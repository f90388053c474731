"""Three of the four servers of a cluster start with empty data directories, as when a volume is not
mounted. The cluster stops, and the fourth server keeps the data. readmit_test.py and
site_return_test.py have such a site beside two others."""

import unittest

from site_loss_case import AMSTERDAM, InitCluster, SiteLossCase, is_served

EMPTY = [(AMSTERDAM, server) for server in range(3)]
INTACT = (AMSTERDAM, 3)


class StewardProtocol(SiteLossCase):
    wide = "steward"
    local = "pbft"
    sites = 1

    def expect_stop(self):
        self.wait_for_advice("backup --data DIR")
        line = self.problem_with("the cluster has stopped")
        self.assertIn("Erase nothing, and find the original disks", line)
        self.assertIn(f"stop server {self.cluster.label(*INTACT)}", line)
        self.expect_no_write(AMSTERDAM)
        self.assertFalse(is_served(self.cluster.gateway_ports[AMSTERDAM], "GET", "counter"))

    def test_both_exits_keep_every_write(self):
        cluster = self.cluster
        self.assertEqual(self.count(AMSTERDAM, 20), 20)
        self.wait_equal()
        cluster.kill_servers(self.servers(AMSTERDAM))
        for server in EMPTY:
            cluster.data(*server).rename(self.copy_of(*server))
        self.start_site(AMSTERDAM)
        self.expect_stop()
        self.assertIn("has been founded already", cluster.ask("cluster found", code=3)["error"])

        # The first exit moves the data of the intact server to a new cluster.
        cluster.stop_server(*INTACT)
        rescue = self.directory / "rescue.resp"
        cluster.follow(cluster.command("backup", "--data", str(cluster.data(*INTACT)), "--out", str(rescue)))
        self.assertEqual(self.count_in_new_cluster("import", rescue), 21)

        # The other one needs the original disks.
        cluster.kill_servers(EMPTY)
        for server in EMPTY:
            cluster.wipe_server(*server)
            self.copy_of(*server).rename(cluster.data(*server))
        self.start_site(AMSTERDAM)
        self.assertEqual(self.count(AMSTERDAM), 21)
        self.wait_healthy()


class MadeByInit(StewardProtocol):
    cluster_type = InitCluster
    wide = "paxos"


if __name__ == "__main__":
    unittest.main()
