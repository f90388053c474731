"""Readmission and replacement of a site in other compositions."""

import unittest
from concurrent.futures import ThreadPoolExecutor

from changing_cluster import new_address
from cluster_case import wait_for
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, GONE_BOSTON, SiteLossCase


class FileThatNamesAMode(SiteLossCase):
    local = "single+pbft+single"
    top = ('recovery = "automatic"',)

    def test_a_site_loses_two_of_four_disks(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, 2)
        self.start_site(BOSTON)
        self.run_printed_command()

        self.assertIn("that setting is gone",
                      self.cluster.ask("cluster set", "recovery=epoch", code=3)["error"])
        self.check_that_it_counts(BOSTON, CHENNAI, 5)


class Restored(SiteLossCase):
    def test_a_copy_is_readmitted_only_by_a_quorum_of_other_sites(self):
        self.count(BOSTON)
        self.copy_disks(BOSTON)
        self.assertEqual(self.count(BOSTON, 5), 6)
        self.wait_equal()
        self.put_copies_back(BOSTON)
        self.cluster.kill_server(CHENNAI, 0)
        self.start_site(BOSTON, "--restored")
        self.problem_with("bring the others back first")
        self.assertIn("no working quorum", self.refusal(code=2))

        self.start_site(CHENNAI)
        self.follow_status(GONE_BOSTON)
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 6)


class FirstSiteWithTrustedNodes(SiteLossCase):
    local = "trusted+single+single"

    def test_it_is_replaced_through_another_site(self):
        self.assertEqual(self.count(AMSTERDAM, 5), 5)
        self.lose_with_keys(AMSTERDAM)
        self.cluster.change("cluster replace-site", "--site", "amsterdam", "--via", "chennai",
                            "--address", *(new_address() for _ in range(3)),
                            "--executor", *(new_address() for _ in range(3)))
        self.check_that_it_counts(AMSTERDAM, BOSTON, 5)


class TrustedNodes(SiteLossCase):
    local = "single+trusted+single"

    def test_a_site_loses_all_its_disks(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, self.cluster.servers_at(BOSTON))
        self.start_site(BOSTON)
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 5)


class StewardProtocol(TrustedNodes):
    wide = "steward"
    local = "pbft"


class StewardSiteWithOneDisk(SiteLossCase):
    wide = "steward"
    local = "pbft"

    def test_a_site_loses_three_of_four_disks(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, 3)
        self.start_site(BOSTON)
        self.assertEqual(self.count(AMSTERDAM, 5), 10)
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 10)


class StewardSiteThatStartsAfterTheChange(SiteLossCase):
    wide = "steward"
    local = "pbft"

    def test_the_command_ends_and_asks_for_a_second_change(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_disks(BOSTON, 4)
        self.assertIn("start them first", self.refusal(code=2))
        with ThreadPoolExecutor() as pool:
            answer = pool.submit(self.cluster.ask, "cluster readmit", "--site", "boston", "--absent",
                                 *(f"{BOSTON}.{server}" for server in range(4)), code=5)
            wait_for("the other sites are in epoch 1", lambda: [
                one.get("epoch") for one in self.cluster.health()[1]["servers"]].count(1) == 8)
            self.assertEqual(self.count(AMSTERDAM), 6)
            self.start_site(BOSTON)
        self.assertEqual(answer.result()["state"], "in force")
        self.assertRegex(answer.result()["error"],
                         r"lacks the present tickets of .*boston-\w+ \(1\.\d at .* has not ended"
                         ".*`steward cluster readmit --site boston`")
        self.run_printed_command()
        self.check_that_it_counts(BOSTON, CHENNAI, 6)


if __name__ == "__main__":
    unittest.main()
