"""The members of a site with trusted nodes are replaced from their archives."""

import re
import shutil
import unittest

from cluster_case import PATIENCE_S
from install_test import RunningCase, enabled_on


class TrustedSite(RunningCase):
    def test_a_trusted_node_and_an_executor_with_a_key_of_its_own(self) -> None:
        self.start(6, 'protocol = "trusted"\nservers = [{}, {}, {}]\n'
                      'executor_faults = 1\nexecutors = [{}, {}, {}]\n')
        self.stop("trusted-0-1")
        self.complete(self.propose_replacement("127.0.0.2"))
        self.assertEqual(enabled_on(self.hosts["127.0.0.2"]), [f"trusted-{self.name_at('127.0.0.2')}"])

        made = self.steward("keys", "new", "--keys", self.settings / "client-spare", "--site=0",
                            "--server=4", "--out=own")
        archives = self.propose_replacement("127.0.0.5", "--address", f"127.0.0.7:{self.port}",
                                            "--public-key", re.findall("[0-9a-f]{64}", made)[-1])
        refusal = self.install(self.hosts["127.0.0.7"], archives["127.0.0.7"], code=3)
        shutil.copytree(self.directory / "own", refusal.split()[-1])
        name = self.name_at("127.0.0.5")
        self.complete(archives)
        self.processes["server-0-4"].wait(PATIENCE_S)
        self.uninstall(self.hosts["127.0.0.5"], "--server", name)

        self.stop("server-0-5")
        self.complete(self.propose_replacement("127.0.0.6"))
        self.assertTrue(any(self.hosts["127.0.0.6"].glob("var/lib/steward/*/keys/invitation")))


if __name__ == "__main__":
    unittest.main()
