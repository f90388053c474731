"""A running cluster starts the Accountability Graph, stops it and starts it again, under load."""

import json
import subprocess
import unittest

from changing_cluster import ChangingCluster, CountingClient
from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for


class StartAndStop(ClusterCase):
    cluster_type = ChangingCluster
    local = "pbft"
    sites = 1
    clients = ("intruder",)

    def steward(self, verb: str, *arguments: str, code: int = 0) -> str:
        done = subprocess.run(self.cluster.command(verb, *arguments), text=True, cwd=self.directory,
                              capture_output=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def user(self, name: str, port: int) -> Redis:
        wait_for("the gateway listens", lambda: self.listens(port))
        redis = self.enterContext(Redis("127.0.0.1", port, timeout_s=PATIENCE_S))
        redis.command("CLIENT", "SETNAME", name)
        return redis

    def affected(self) -> list[tuple[str, str]]:
        return [(one["what"], one["label"]) for one in self.cluster.ask("graph affected")["affected"]]

    def trace_and_undo(self, good: Redis, bad: Redis) -> None:
        bad.command("SET", "rate", "bad")
        good.command("SET", "lunch", "soup")
        good.command("GET", "rate")
        good.command("SET", "plan", "follow the rate")
        said = self.steward("graph mark", "client:intruder")
        self.assertIn("what the client wrote earlier is unknown", said)
        self.assertEqual(self.affected(), [("SET rate", "corrupt"), ("SET plan", "suspect")])
        self.assertIn("is unknown", self.steward("graph explain", "planted", code=3))
        self.assertIn("started in epoch 1", self.steward("status"))
        self.assertIn("started in epoch 1", self.steward("graph wrote", "intruder"))
        self.assertEqual(self.cluster.ask("graph impact", "client:intruder")["unknown"],
                         ["unknown=before-epoch-1"])
        self.assertIn("does not know", self.steward("graph impact", "unknown", code=3))
        made = self.cluster.ask("graph regenerate")
        self.assertEqual((made["start_epoch"], made["excluded"]), (1, 2))
        self.steward("graph adopt", made["digest"])
        self.assertEqual(good.command("MGET", "rate", "plan", "planted", "lunch"),
                         [b"fair", b"stay", b"earlier", b"soup"])

    def test_as_a_new_user_would(self) -> None:
        cluster = self.cluster
        good = self.user("planner", cluster.gateway_ports[0])
        bad = self.user("eve", cluster.start_gateway(0, "intruder"))
        load = CountingClient(cluster.gateway_ports[0], "count")
        self.addCleanup(load.stop)
        good.command("MSET", "rate", "fair", "plan", "stay")
        bad.command("SET", "planted", "earlier")
        self.assertIn("steward graph start", self.steward("graph affected", code=3))

        self.assertIn("Epoch 1 is in force", self.steward("graph start", "--memory", "64MiB"))
        self.trace_and_undo(good, bad)
        self.steward("graph archive", "--out", "first")
        self.assertIn("while the graph is kept",
                      self.steward("cluster set", "accountability_history=5", code=3))

        good.command("GET", "lunch")  # The gateway remembers this read beyond the stop.
        reader = self.user("reader", cluster.gateway_ports[0])
        reader.command("SELECT", "clean")
        self.assertIn("ERASES", self.steward("graph stop", "--dry-run"))
        cluster.kill_server(0, 3)  # It misses both changes.
        self.steward("graph stop")
        with self.assertRaisesRegex(ReplyError, "keeps no graph"):
            reader.command("GET", "rate")
        load.take_longest_pause()
        self.steward("backup", "--snapshot", "stopped")
        self.steward("cluster set", "accountability=true")
        cluster.start_server(0, 3)

        good.command("SET", "plan", "anew")
        self.assertIn("is unknown", self.steward("graph explain", "lunch", code=3))
        self.assertEqual(self.affected(), [])
        self.assertIn("another folder", self.steward("graph archive", "--out", "first", code=3))
        self.steward("graph archive", "--out", "second")
        nodes = json.loads(cluster.graph("export", "--format", "json"))["nodes"]
        self.assertEqual((nodes[0]["name"], nodes[0]["label"]), ("unknown=before-epoch-3", "unknown"))
        self.assertEqual([one["cells"] for one in nodes if "SET plan" in one["name"]], [[]])
        self.steward("backup", "--snapshot", "started")
        for snapshot in ("stopped", "started"):
            self.assertIn("5 keys", self.steward("backup", "--verify", snapshot))

        load.take_longest_pause()
        load.stop()
        self.assertEqual(load.faults, [])
        self.assertEqual(int(good.command("GET", "count")), load.count)
        self.assertEqual({one["graph"]["start_epoch"] for one in cluster.wait_settled(3)}, {3})


if __name__ == "__main__":
    unittest.main()
