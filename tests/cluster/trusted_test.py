"""One site with trusted nodes and executors serves clients and operators as any other site does.
trusted_faults_test.py has the slower cases."""

import os
import subprocess
import unittest

from cluster_case import PATIENCE_S, LoadedCase, wait_for

NODES = [(0, 0), (0, 1), (0, 2)]
EXECUTORS = [(0, 3), (0, 4), (0, 5)]
INTERVAL = 16


class TrustedCase(LoadedCase):
    local = "trusted"
    sites = 1
    ordering = (f"checkpoint_interval = {INTERVAL}", f"wide_checkpoint_interval = {INTERVAL}",
                "wide_window = 8")
    timeouts = ('view_change = "1s"', 'client_retry = "500ms"', 'link = "500ms"')

    def run_program(self, *words, code=0):
        """What it says on both outputs. It finds the cluster file and all keys by itself."""
        done = subprocess.run(
            words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=PATIENCE_S,
            env=dict(os.environ, STEWARD_CLUSTER=self.cluster.file, STEWARD_KEYS=self.cluster.keys))
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def steward(self, *words, code=0):
        return self.run_program(self.cluster.steward, *words, code=code)

    def problems(self):
        return "\n".join(self.cluster.health()[1]["problems"])

    def start_again(self, servers):
        for server in servers:
            self.cluster.start_server(*server)

    def wait_well(self):
        wait_for("status finds no problem", lambda: not self.problems())
        return self.wait_equal()

    def pass_checkpoints(self, count, site=0):
        with self.redis(site) as redis:
            for _ in range(count * INTERVAL):
                redis.command("INCR", "filler")


class OneSite(TrustedCase):
    top = ("accountability = true",)

    def test_each_role_refuses_the_other_program(self):
        options = ("--site", "0", "--data", self.directory / "unused", "--server")
        self.assertIn("server 0.2 is a trusted node: start it with `steward-trusted`",
                      self.steward("server", *options, "2", code=3))
        self.assertIn("server 0.3 is no trusted node: start it with `steward server`",
                      self.run_program(self.cluster.trusted_program(), *options, "3", code=3))
        self.assertFalse((self.directory / "unused").exists())

    def test_the_commands_of_an_operator(self):
        cluster = self.cluster
        self.assertIn("executor 0.5: its identity is right", self.steward("keys", "verify", cluster.keys))
        self.assertIn("maxmemory is 1048576", cluster.maxmemory("1MiB"))
        self.assertIn("nobody waits for an executor",
                      self.steward("gone", "--site", "0", "--server", "3", code=3))
        with self.redis() as redis:
            redis.command("SET", "plan", "stay")
        self.assertIn(b"$4\r\nplan\r\n$4\r\nstay\r\n", cluster.backup())
        cluster.graph("mark", "client:gateway-amsterdam")
        self.assertRegex(cluster.graph("affected"), "corrupt +gateway-amsterdam +SET plan")
        cluster.graph("unmark", "client:gateway-amsterdam")
        self.assertEqual(len({one.rules for one in self.wait_well().values()}), 1)
        self.assertEqual([one["role"] for one in cluster.health()[1]["servers"]],
                         ["trusted"] * 3 + ["executor"] * 3)
        self.assertIn("1 more of amsterdam's trusted nodes, 1 more of amsterdam's executors",
                      self.steward("status"))

    def test_the_directories_of_stopped_members(self):
        with self.redis() as redis:
            redis.command("SET", "kept", "value")
        self.pass_checkpoints(2)
        self.wait_equal()
        node, executor = NODES[-1], EXECUTORS[-1]
        for server in (node, executor):
            self.assertEqual(self.cluster.stop_server(*server), 0)
            self.addCleanup(self.cluster.start_server, *server)
        node, executor = self.cluster.data(*node), self.cluster.data(*executor)
        self.assertIn("A trusted node has no records", self.steward("verify", "--data", node))
        self.assertRegex(self.steward("verify", "--data", executor), r"All [1-9]\d* records")
        self.assertIn("kept\n$5\nvalue\n", self.steward("backup", "--data", executor))
        self.assertIn("is a trusted node", self.steward("backup", "--data", node, code=3))


if __name__ == "__main__":
    unittest.main()
