"""A site that is lost with its keys returns by the recipe of the manual."""

import re
import shlex
import unittest

from changing_cluster import new_address
from site_loss_case import AMSTERDAM, BOSTON, CHENNAI, InitCluster, SiteLossCase, manual


class MadeByInit(SiteLossCase):
    cluster_type = InitCluster
    local = "pbft"

    def test_the_recipe(self):
        self.assertEqual(self.count(BOSTON, 5), 5)
        self.lose_with_keys(BOSTON)
        self.assertEqual(self.count(AMSTERDAM, 5), 10)
        (line,) = re.findall("^    steward cluster replace-site (.*)", manual("recovery.md"),
                             re.MULTILINE)
        arguments = shlex.split(re.sub(r"[\d.]+:\d+", lambda _: new_address(), line))
        refused = self.cluster.ask("cluster replace-site", *arguments[:-1], code=3)
        self.assertIn("site boston needs 4 of these", refused["error"])

        said = self.cluster.follow(self.cluster.command("cluster replace-site", *arguments))
        self.assertIn("site boston gets a new key", said)
        self.assertIn("Epoch 1 is in force. Site boston has caught up, and votes.", said)
        self.check_that_it_counts(BOSTON, CHENNAI, 10)


if __name__ == "__main__":
    unittest.main()
