"""Empty and restored servers wait for their peers or for an operator, and a fork is noticed."""

import os
import shutil
import subprocess
import unittest

from cluster_case import ClusterCase, ClusterError, wait_for

AMSTERDAM, BOSTON, CHENNAI = range(3)


class WaitCase(ClusterCase):
    timeouts = ('view_change = "1s"', 'client_retry = "500ms"', 'link = "500ms"')
    ordering = ("wide_checkpoint_interval = 8",)

    def says(self, text):
        return any(text in line for line in self.cluster.health()[1]["problems"])

    def count(self, site, times=1):
        with self.redis(site) as redis:
            return [redis.command("INCR", "counter") for _ in range(times)][-1]

    def gone(self, *arguments, client="operator"):
        return self.cluster.run_as(client, "gone", *arguments)

    def restore_boston_while_amsterdam_is_down(self, *options):
        """Boston forgets twenty writes that Chennai has missed."""
        copy = self.directory / "copy"
        self.count(CHENNAI)
        self.cluster.kill_servers([(CHENNAI, 0)])
        self.count(BOSTON)
        self.cluster.kill_servers([(BOSTON, 0)])
        shutil.copytree(self.cluster.data(BOSTON, 0), copy)
        self.cluster.start_server(BOSTON, 0)
        self.assertEqual(self.count(AMSTERDAM, 20), 22)
        self.cluster.kill_servers([(AMSTERDAM, 0), (BOSTON, 0)])
        shutil.rmtree(self.cluster.data(BOSTON, 0))
        shutil.copytree(copy, self.cluster.data(BOSTON, 0))
        self.cluster.start_server(BOSTON, 0, more=options)
        self.cluster.start_server(CHENNAI, 0)
        wait_for("status prints the command", lambda: self.says("`steward gone --site amsterdam`"))


class Restored(WaitCase):
    def test_the_writes_are_kept(self):
        self.restore_boston_while_amsterdam_is_down("--restored")
        self.assertEqual(self.cluster.health()[0], 5)
        self.cluster.start_server(AMSTERDAM, 0)
        self.assertEqual(self.count(BOSTON), 23)


class WronglyDeclaredGone(WaitCase):
    def test_the_site_that_returns_stops_and_keeps_its_data(self):
        self.restore_boston_while_amsterdam_is_down("--restored")
        with self.assertRaisesRegex(ClusterError, "not an operator|no operator"):
            self.gone("--site", "0", client="gateway-boston")
        with self.assertRaisesRegex(ClusterError, "site chennai answers, so it is not gone"):
            self.gone("--site", "2")
        self.assertIn("no longer wait for site amsterdam", self.gone("--site", "0"))
        self.assertIn("statement of operator: site amsterdam is gone", self.cluster.log(BOSTON, 0))
        with self.redis(BOSTON) as redis:
            for number in range(25):
                redis.command("SET", "other", str(number))

        self.cluster.start_server(AMSTERDAM, 0)
        wait_for("amsterdam stops", lambda: self.says("site amsterdam has stopped answering"))
        self.assertTrue(self.says("sites amsterdam and boston hold different states"))
        self.assertEqual(self.cluster.health()[0], 5)

        self.cluster.kill_servers([(AMSTERDAM, 0)])
        saved = subprocess.run(
            [os.environ["STEWARD"], "backup", "--cluster", self.cluster.file, "--keys",
             self.cluster.folder("client-operator"), "--data", self.cluster.data(AMSTERDAM, 0)],
            check=True, capture_output=True)
        self.assertIn(b"counter\r\n$2\r\n22\r\n", saved.stdout)


class Strict(WaitCase):
    local = "paxos"
    sites = 1
    top = ('recovery = "strict"',)

    def test_a_restart_beside_a_dead_server_needs_a_statement(self):
        self.count(0)
        self.cluster.kill_servers([(0, 1), (0, 2)])
        self.cluster.start_server(0, 1)
        name = self.cluster.member(0, 2)["name"]
        wait_for("status prints the command", lambda: self.says(f"`steward gone --server {name}`"))
        self.gone("--site", "0", "--server", "2")
        self.assertEqual(self.count(0), 2)


if __name__ == "__main__":
    unittest.main()
