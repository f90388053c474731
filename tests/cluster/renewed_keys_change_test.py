"""Real key shares are renewed before and after a change to the Steward protocol."""

import unittest

from changing_cluster import ChangingCluster
from cluster_case import ClusterCase, wait_for


class RenewedKeys(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1
    crypto = ('scheme = "bls12-381"',)

    def wait_for_shares(self, epoch):
        def have_shares():
            servers = self.cluster.status().values()
            return len(servers) == 4 and all(
                one.own_share_epoch == one.share_epoch >= epoch for one in servers)

        wait_for(f"all servers have shares of epoch {epoch}", have_shares)

    def test_the_steward_protocol_keeps_and_renews_a_renewed_key(self):
        self.cluster.wait_settled(0)
        self.cluster.refresh_keys(0)
        self.assertNotIn("new key", self.cluster.change("cluster set", "wide=steward"))
        self.wait_for_shares(1)
        self.assertIn("epoch 2, all 4 servers hold new shares", self.cluster.refresh_keys(0))
        self.cluster.change("cluster set", "crypto.refresh_interval=1s")
        self.wait_for_shares(4)
        with self.redis() as redis:
            self.assertEqual(redis.command("INCR", "count"), 1)


if __name__ == "__main__":
    unittest.main()
