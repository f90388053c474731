"""A new cluster serves nothing until `steward cluster found` has run, which succeeds only once."""

import re
import signal
import subprocess
import unittest

from cluster_case import PATIENCE_S, ReplyError, wait_for
from site_loss_case import AMSTERDAM, SiteLossCase

ADVICE = "`steward cluster found`.*if this cluster has ever run, find its disks instead"


class PbftSite(SiteLossCase):
    local = "pbft"
    sites = 1

    @classmethod
    def start(cls):
        cls.cluster.needs_founding = False
        cls.cluster.start()

    def refusal_to_found(self):
        return self.cluster.ask("cluster found", code=3)

    def name(self, server):
        return self.cluster.member(*server)["name"]

    def check_that_nothing_is_served(self):
        cluster = self.cluster
        self.assertRegex(self.problem_with("waits for its founding"), ADVICE)
        logs = [f"server-{site}.{server}" for site, server in cluster.voters()] + ["gateway-amsterdam"]
        for log in logs:
            wait_for(f"{log} names the command",
                     lambda: re.search(ADVICE, (cluster.logs / f"{log}.log").read_text()))
        with self.redis() as redis:
            for command in ("INCR", "counter"), ("GET", "counter"):
                with self.assertRaisesRegex(ReplyError, f"^CLUSTERDOWN .*{ADVICE}"):
                    redis.command(*command)
        self.assertEqual(cluster.health()[0], 5)

    def found_while_a_server_is_late(self):
        cluster, late = self.cluster, self.cluster.voters()[-1]
        self.assertIn("not an operator",
                      cluster.ask("cluster found", client="gateway-amsterdam", code=3)["error"])
        cluster.kill_server(*late)
        unfinished = cluster.ask("cluster found", "--timeout", "1", code=5)
        self.assertEqual((unfinished["state"], unfinished["missing"]), ("pending", [self.name(late)]))
        self.assertRegex(unfinished["error"], ADVICE)
        for is_interrupted in True, False:
            with subprocess.Popen(cluster.command("cluster found", "--timeout", str(PATIENCE_S)),
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as command:
                self.assertIn(f"waiting for server {cluster.label(*late)}", command.stderr.readline())
                self.assertFalse([path for path in cluster.founding_records() if path.exists()])
                if is_interrupted:
                    command.send_signal(signal.SIGINT)
                else:
                    cluster.start_server(*late)
                said, remarks = command.communicate()
            self.assertEqual(command.returncode == 0, not is_interrupted, remarks)
        self.assertIn("is founded", said)

    def check_that_used_stores_are_refused(self):
        """The operator has no record, as with a spare key or a cluster of an earlier release."""
        records = {path: path.read_bytes() for path in self.cluster.founding_records()}
        for path in records:
            path.unlink()
        *empty, intact = self.cluster.voters()
        self.assertCountEqual(self.refusal_to_found()["used"], map(self.name, self.cluster.voters()))
        self.lose_disks(AMSTERDAM, len(empty))
        self.start_site(AMSTERDAM)
        self.assertEqual(self.refusal_to_found()["used"], [self.name(intact)])
        for path, content in records.items():
            self.assertFalse(path.exists())
            path.write_bytes(content)

    def test_a_cluster_is_founded_once(self):
        self.check_that_nothing_is_served()
        self.found_while_a_server_is_late()
        self.assertEqual(self.count(AMSTERDAM), 1)
        self.wait_healthy()
        self.assertIn("has been founded already", self.refusal_to_found()["error"])
        self.check_that_used_stores_are_refused()

        self.lose_disks(AMSTERDAM, self.cluster.servers_at(AMSTERDAM))
        self.start_site(AMSTERDAM)
        self.assertRegex(self.problem_with("waits for its founding"), ADVICE)
        self.assertRegex(self.refusal_to_found()["error"], "has been founded already.*find their disks")
        self.expect_no_write(AMSTERDAM)


class TrustedNodes(PbftSite):
    local = "trusted"


class SeveralSites(SiteLossCase):
    wide = "steward"
    local = "pbft"

    @classmethod
    def start(cls):
        cls.cluster.needs_founding = False
        cls.cluster.start()

    def test_a_quorum_of_sites_cannot_found(self):
        cluster, last = self.cluster, self.sites - 1
        cluster.kill_servers(self.servers(last))
        self.assertCountEqual(cluster.ask("cluster found", "--timeout", "2", code=5)["missing"],
                              [cluster.member(*server)["name"] for server in self.servers(last)])
        self.assertIn("awaits_founding", self.problem_codes())
        self.start_site(last)
        self.assertEqual(cluster.ask("cluster found")["state"], "founded")
        self.check_that_it_counts(last, AMSTERDAM, 0)


if __name__ == "__main__":
    unittest.main()
