"""A site starts from an old copy of its disks, while the only site that knows better is down.
old_copy_sites_test.py repeats this with sites of four servers."""

import unittest

from cluster_case import ClusterError, wait_for
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, SHORT_TIMEOUTS, SiteLossCase

GONE_AMSTERDAM = "gone --site amsterdam"
COUNT = 21


class OldCopyCase(SiteLossCase):
    timeouts = SHORT_TIMEOUTS
    ordering = ("wide_checkpoint_interval = 8",)

    def restore_boston_while_amsterdam_is_down(self, *options):
        """Boston forgets twenty writes that Chennai has missed."""
        self.count(CHENNAI)
        self.wait_equal()
        self.cluster.kill_servers(self.servers(CHENNAI))
        self.copy_disks(BOSTON)
        self.assertEqual(self.count(AMSTERDAM, COUNT - 1), COUNT)
        self.cluster.kill_servers(self.servers(AMSTERDAM))
        self.put_copies_back(BOSTON)
        self.start_site(BOSTON, *options)
        self.start_site(CHENNAI)

    def check_that_amsterdam_brings_the_writes_back(self):
        self.start_site(AMSTERDAM)
        self.bring_boston_back()
        self.check_that_it_counts(BOSTON, AMSTERDAM, COUNT)


class Undeclared(OldCopyCase):
    def test_no_write_is_taken_until_the_silent_site_is_back(self):
        self.restore_boston_while_amsterdam_is_down()
        self.wait_for_advice(GONE_AMSTERDAM)
        self.assertIn("you attest that no waiting server runs on an older copy",
                      self.problem_with(GONE_AMSTERDAM))
        wait_for("the log names the command",
                 lambda: f"`steward {GONE_AMSTERDAM}`" in self.cluster.log(CHENNAI, 0))
        self.expect_no_write(CHENNAI)
        self.check_that_amsterdam_brings_the_writes_back()


class Declared(OldCopyCase):
    def test_no_statement_admits_the_copy(self):
        self.restore_boston_while_amsterdam_is_down("--restored")
        self.problem_with("site chennai waits for site amsterdam")
        self.problem_with("site boston cannot regain its vote by itself")
        with self.assertRaisesRegex(ClusterError, "no quorum"):
            self.cluster.run_as("operator", *GONE_AMSTERDAM.split())
        self.expect_no_write(CHENNAI)
        self.check_that_amsterdam_brings_the_writes_back()


if __name__ == "__main__":
    unittest.main()
