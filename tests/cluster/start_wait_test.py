"""Restarted servers and sites wait for their peers or for an operator's statement, and a fork after a
false statement is noticed."""

import subprocess
import unittest

from cluster_case import ClusterError, wait_for
from old_copy_test import COUNT, GONE_AMSTERDAM, OldCopyCase
from site_loss_case import AMSTERDAM, BOSTON, SHORT_TIMEOUTS, SiteLossCase


class WronglyDeclaredGone(OldCopyCase):
    def gone(self, *arguments, client="operator"):
        return self.cluster.run_as(client, "gone", *arguments)

    def test_the_fork_is_reported_and_the_site_that_returns_keeps_its_data(self):
        self.restore_boston_while_amsterdam_is_down()
        self.wait_for_advice(GONE_AMSTERDAM)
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
        self.problem_with("sites amsterdam and chennai hold different states")
        code, report = self.cluster.health()
        self.assertEqual(code, 5)
        self.assertNotRegex(" ".join(report["problems"]), "replace-server|cluster readmit")

        self.cluster.kill_servers([(AMSTERDAM, 0)])
        saved = subprocess.run(
            self.cluster.command("backup", "--data", self.cluster.data(AMSTERDAM, 0)),
            check=True, capture_output=True)
        self.assertIn(b"counter\r\n$2\r\n%d\r\n" % COUNT, saved.stdout)


class SilentSite(SiteLossCase):
    timeouts = SHORT_TIMEOUTS

    def test_each_restart_needs_a_statement_and_the_site_can_return(self):
        self.count(BOSTON)
        self.cluster.kill_server(AMSTERDAM, 0)
        for count in 2, 3:
            self.cluster.kill_server(BOSTON, 0)
            self.start_site(BOSTON)
            self.expect_no_write(BOSTON)
            self.problem_with("site boston waits for site amsterdam")
            self.cluster.follow(self.cluster.command(GONE_AMSTERDAM))
            self.assertEqual(self.count(BOSTON), count)
        self.start_site(AMSTERDAM)
        self.check_that_it_counts(AMSTERDAM, BOSTON, 3)


class SilentServer(SiteLossCase):
    local = "paxos"
    sites = 1
    timeouts = SHORT_TIMEOUTS

    def test_a_restart_beside_a_dead_server_needs_a_statement(self):
        self.count(0)
        self.cluster.kill_servers([(0, 1), (0, 2)])
        self.cluster.start_server(0, 1)
        command = f"gone --server {self.cluster.member(0, 2)['name']}"
        wait_for("the log names the command", lambda: f"`steward {command}`" in self.cluster.log(0, 1))
        self.assertEqual(self.cluster.health()[0], 5)
        self.follow_status(command)
        self.assertEqual(self.count(0), 2)


if __name__ == "__main__":
    unittest.main()
