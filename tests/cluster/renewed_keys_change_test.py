"""A change that cannot keep a site's renewed key shares deals real new ones."""

import unittest

from changing_cluster import ChangingCluster
from cluster_case import ClusterCase


class RenewedKeys(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1
    crypto = ('scheme = "bls12-381"',)

    def test_the_steward_protocol_signs_after_a_renewal(self):
        self.cluster.wait_settled(0)
        self.cluster.refresh_keys(0)
        self.assertIn("--out", self.cluster.ask("cluster set", "wide=steward", code=3)["error"])
        self.assertIn("gets a new key", self.cluster.change("cluster set", "wide=steward"))
        with self.redis() as redis:
            self.assertEqual(redis.command("INCR", "count"), 1)


if __name__ == "__main__":
    unittest.main()
