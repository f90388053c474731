"""A whole site comes back without its memory while the only other one that holds some writes goes
away. Nobody goes on without these writes, `status` says why, and in the end the site counts again."""

import unittest

from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, READMIT_BOSTON, SHORT_TIMEOUTS, SiteLossCase

WRITES = 200
LOST = "site boston cannot regain its vote by itself"


class LostSiteCase(SiteLossCase):
    timeouts = SHORT_TIMEOUTS
    ordering = ("wide_checkpoint_interval = 16",)

    def lose_boston(self, lose):
        self.count(CHENNAI)
        self.cluster.kill_servers(self.servers(CHENNAI))
        self.assertEqual(self.count(AMSTERDAM, WRITES), 1 + WRITES)
        lose()
        self.start_site(BOSTON)
        self.problem_with(LOST)

        self.cluster.kill_servers(self.servers(AMSTERDAM))
        self.start_site(CHENNAI)
        self.problem_with("site chennai waits for site amsterdam")
        self.expect_no_write(CHENNAI)
        self.problem_with(LOST)

        self.start_site(AMSTERDAM)
        self.bring_boston_back()
        self.check_that_it_counts(BOSTON, AMSTERDAM, 1 + WRITES)


class EmptyDisks(LostSiteCase):
    local = "pbft"

    def test_the_writes_are_kept(self):
        self.lose_boston(lambda: self.lose_disks(BOSTON, 4))


class OldCopies(LostSiteCase):
    def test_the_writes_are_kept(self):
        self.copy_disks(BOSTON)
        self.lose_boston(lambda: self.put_copies_back(BOSTON))


class Renewed(LostSiteCase):
    local = "pbft"
    crypto = ('scheme = "bls12-381"',)

    def test_it_signs_and_renews_again(self):
        self.cluster.refresh_keys(BOSTON)
        self.count(BOSTON)
        self.wait_healthy()
        self.lose_disks(BOSTON, 4)
        self.start_site(BOSTON)
        self.wait_for_advice(READMIT_BOSTON)
        self.assertIn("Site boston has caught up, and votes.", self.cluster.change(READMIT_BOSTON))
        self.assertIn("all 4 servers hold new shares", self.cluster.refresh_keys(BOSTON))
        self.check_that_it_counts(BOSTON, CHENNAI, 1)


if __name__ == "__main__":
    unittest.main()
