"""Neither a stolen operator key nor a crash can hold a change up."""

import unittest

from changing_cluster import ChangingCluster
from cluster_case import ClusterCase


class SeveralOperators(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1

    def test_a_stolen_key_is_revoked_although_a_server_crashes_meanwhile(self):
        cluster = self.cluster
        for name in "second", "thief":
            cluster.change("client add", name, "--operator")
        cluster.ask("cluster set", "operators_needed=2")

        def as_thief(*command):
            return cluster.ask(*command, client="thief")["state"]

        def approvals():
            return [one["approved_by"] for one in cluster.ask("cluster show")["open_changes"]]

        self.assertEqual(as_thief("cluster set", "operators_needed=1"), "pending")
        name = cluster.ask("client disable", "thief")["change"]
        self.assertCountEqual(approvals(), [["thief"], ["operator"]])
        self.assertEqual(as_thief("cluster withdraw"), "withdrawn")
        self.assertEqual(as_thief("cluster withdraw"), "pending")
        self.assertEqual(as_thief("cluster set", "operators_needed=1"), "pending")
        self.assertIn("pending", cluster.ask("client add", "other", code=3)["error"])

        cluster.ask("cluster resume", "--approve", name, "--no-wait", client="second")
        self.assertEqual(as_thief("cluster withdraw"), "pending")
        self.assertEqual(approvals(), [["operator", "second"]])

        cluster.kill_server(0, 2)
        refused = cluster.ask("cluster resume", "--absent", "0.1", "0.2", code=3)
        self.assertIn("does not tolerate", refused["error"])
        said = cluster.follow(cluster.command("cluster resume"))
        self.assertRegex(said, r"going on without server amsterdam-\w{8} \(0\.2 at ")
        self.assertEqual(cluster.ask("client list")["clients"][-1]["role"], "disabled")
        cluster.start_server(0, 2)
        cluster.wait_settled(4)

        # A server that was absent at first is awaited again if another one crashes.
        cluster.kill_server(0, 3)
        name = cluster.ask("cluster set", "operators_needed=1")["change"]
        cluster.start_server(0, 3)
        cluster.wait_settled(4)
        cluster.kill_server(0, 1)
        done = cluster.ask("cluster resume", "--approve", name, "--absent", "0.1", client="second")
        self.assertEqual((done["state"], done["absent"]), ("in force", ["0.1"]))
        cluster.start_server(0, 1)
        cluster.wait_settled(5)


if __name__ == "__main__":
    unittest.main()
