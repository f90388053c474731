"""Libraries for sessions, caches, locks and rate limits from npm, used as their manuals show."""

import shutil
import subprocess
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase


class Libraries(ClusterCase):
    local = "pbft"
    sites = 1

    def test_they_work(self):
        project = self.directory / "libraries"
        shutil.copytree(Path(__file__).with_name("libraries"), project)
        subprocess.run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"],
                       cwd=project, check=True)
        self.cluster.scripts("--allow", "all")
        subprocess.run(["node", "use.js", str(self.cluster.gateway_ports[0])], cwd=project,
                       check=True, timeout=PATIENCE_S)


if __name__ == "__main__":
    unittest.main()
