"""A site that has lost state votes again after the command that `status` prints."""

import unittest

from cluster_case import wait_for
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, InitCluster, SiteLossCase


class MadeByInit(SiteLossCase):
    cluster_type = InitCluster
    local = "pbft"

    def test_a_site_loses_three_of_four_disks(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.assertIn("needs no readmission", self.refusal())
        self.lose_disks(BOSTON, 3)
        self.start_site(BOSTON)
        self.assertEqual(self.count(AMSTERDAM, 5), 10)
        lost = (self.cluster.label(BOSTON, server) for server in range(3))
        self.problem_with("{}, {} and {} may have lost state".format(*lost))
        self.assertEqual(self.cluster.health()[1]["servers"][4]["quarantine"]["reason"], "empty")
        self.assertIn("name another one", self.refusal("--via", "boston"))
        wait_for("the log names the command",
                 lambda: "`steward cluster readmit --site boston`" in self.cluster.log(BOSTON, 0))

        self.run_printed_command()
        self.assertIn("no longer in quarantine", self.cluster.log(BOSTON, 0))
        self.check_that_it_counts(BOSTON, CHENNAI, 10)


if __name__ == "__main__":
    unittest.main()
