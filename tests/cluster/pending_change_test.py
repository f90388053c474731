"""Neither a stolen operator key nor a crash can hold a change up."""

import subprocess
import unittest

from changing_cluster import ChangingCluster, new_address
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
        self.assertIn("signed by thief",
                      cluster.ask("cluster resume", client="second", code=3)["error"])
        self.assertEqual(as_thief("cluster withdraw"), "withdrawn")
        self.assertEqual(as_thief("cluster withdraw"), "pending")
        self.assertEqual(as_thief("cluster set", "operators_needed=1"), "pending")
        self.assertIn("pending", cluster.ask("client add", "other", code=3)["error"])

        cluster.ask("cluster resume", "--approve", name, "--no-wait", client="second")
        self.assertEqual(cluster.ask("cluster withdraw")["state"], "pending")
        cluster.ask("cluster resume", "--no-wait")  # This takes the request back.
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


class OneOperator(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1

    def test_a_number_that_the_change_gives_to_another_server_is_refused(self):
        cluster = self.cluster
        cluster.ask("cluster replace-server", "--site=0", "--server=2", "--address", new_address(),
                    "--out", "unused", "--no-wait")
        self.addCleanup(cluster.ask, "cluster withdraw")
        refused = cluster.ask("cluster resume", "--absent", "0.2", "--dry-run", code=3)
        self.assertIn("give a name", refused["error"])

    def test_an_operator_completes_its_own_revocation(self):
        cluster = self.cluster
        cluster.change("client add", "leaving", "--operator")
        epoch = cluster.ask("client disable", "leaving", "--no-wait")["epoch"]
        command = cluster.command("cluster resume", "--timeout=30", "--approve",
                                  cluster.ask("cluster show")["pending"]["change"], client="leaving")
        # Its last step is one in the new epoch, where its key is refused.
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
            try:
                cluster.wait_settled(epoch)
            finally:
                process.kill()


if __name__ == "__main__":
    unittest.main()
