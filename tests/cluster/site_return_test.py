"""Readmission and replacement of a site in other compositions."""

import shutil
import unittest
from concurrent.futures import ThreadPoolExecutor

from changing_cluster import new_address
from cluster_case import wait_for
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, SiteLossCase


class AutomaticRecovery(SiteLossCase):
    local = "single+pbft+single"
    top = ('recovery = "automatic"',)

    def test_a_site_loses_two_of_four_disks_and_the_cluster_then_chooses_the_mode(self):
        cluster = self.cluster
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, 2)
        self.start_site(BOSTON)
        self.run_printed_command()

        for old, new in ("automatic", "epoch"), ("epoch", "automatic"):
            self.assertEqual(cluster.ask("cluster set", f"recovery={new}")["difference"],
                             [f"~ recovery: {old} -> {new}"])
        self.check_that_it_counts(BOSTON, CHENNAI, 5)


class Restored(SiteLossCase):
    top = ('recovery = "epoch"',)

    @classmethod
    def start(cls):
        """The first two sites begin without the third."""
        for site in AMSTERDAM, BOSTON:
            cls.cluster.start_server(site, 0)
            cls.cluster.gateway_ports[site] = cls.cluster.start_gateway(
                site, f"gateway-{cls.cluster.sites[site]}")
        wait_for("they wait in quarantine", lambda: [
            one["waits_for"]["sites"] for one in cls.cluster.health()[1]["servers"]
            if one.get("quarantine")] == [[CHENNAI]] * 2)
        cls.cluster.run_as("operator", "gone", "--site", "chennai")
        wait_for("they vote", lambda: cls.cluster.health()[0] == 0)
        cls.cluster.start_server(CHENNAI, 0)

    def test_a_copy_is_readmitted_only_by_a_quorum_of_other_sites(self):
        cluster, copy = self.cluster, self.directory / "copy"
        self.count(BOSTON)
        cluster.kill_server(BOSTON, 0)
        shutil.copytree(cluster.data(BOSTON, 0), copy)
        self.start_site(BOSTON)
        self.assertEqual(self.count(BOSTON, 5), 6)
        self.lose_disks(BOSTON, 1)
        shutil.move(copy, cluster.data(BOSTON, 0))
        cluster.kill_server(CHENNAI, 0)
        self.start_site(BOSTON, "--restored")
        self.problem_with("site boston waits for site chennai")
        self.assertIn("no working quorum", self.refusal(code=2))

        self.start_site(CHENNAI)
        wait_for("the other sites work", lambda: cluster.health()[0] == 0)
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 6)


class FirstSiteWithTrustedNodes(SiteLossCase):
    local = "trusted+single+single"
    top = ('recovery = "epoch"',)

    def test_it_is_replaced_through_another_site(self):
        self.assertEqual(self.count(AMSTERDAM, 5), 5)
        self.lose_with_keys(AMSTERDAM)
        self.cluster.change("cluster replace-site", "--site", "amsterdam", "--via", "chennai",
                            "--address", *(new_address() for _ in range(3)),
                            "--executor", *(new_address() for _ in range(3)))
        self.check_that_it_counts(AMSTERDAM, BOSTON, 5)


class TrustedNodes(SiteLossCase):
    local = "single+trusted+single"
    top = ('recovery = "epoch"',)

    def test_a_site_loses_all_its_disks(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, self.cluster.servers_at(BOSTON))
        self.start_site(BOSTON)
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 5)


class StewardProtocol(TrustedNodes):
    wide = "steward"
    local = "pbft"


class StewardSiteThatStartsAfterTheChange(SiteLossCase):
    wide = "steward"
    local = "pbft"
    top = ('recovery = "epoch"',)

    def test_the_command_ends_and_asks_for_a_second_change(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, 4)
        with ThreadPoolExecutor() as pool:
            answer = pool.submit(self.cluster.ask, "cluster readmit", "--site", "boston", code=5)
            wait_for("the other sites are in epoch 1", lambda: [
                one.get("epoch") for one in self.cluster.health()[1]["servers"]].count(1) == 8)
            self.assertEqual(self.count(AMSTERDAM), 6)
            self.start_site(BOSTON)
        self.assertEqual(answer.result()["state"], "in force")
        self.assertRegex(answer.result()["error"],
                         r"quarantine of (the \d servers of site boston|boston-\w+ \(1\.0 at .*) has "
                         "not ended.*`steward cluster readmit --site boston`")
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 6)


if __name__ == "__main__":
    unittest.main()
