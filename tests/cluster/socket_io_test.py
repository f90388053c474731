"""socket.io's Redis adapter joins two of its servers at different sites."""

import shutil
import subprocess
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S
from message_case import MessageCase


class SocketIo(MessageCase):
    def test_it_works_with_both_redis_packages(self):
        project = self.directory / "socket_io"
        shutil.copytree(Path(__file__).with_name("socket_io"), project)
        subprocess.run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"],
                       cwd=project, check=True)
        for package in ("redis", "ioredis"):
            with self.subTest(package):
                subprocess.run(["node", "use.js", package, *map(str, self.cluster.gateway_ports[:2])],
                               cwd=project, check=True, timeout=PATIENCE_S)
                for site in (0, 1):
                    self.wait_subscribers(site, "socket.io-request#/#", 0)


if __name__ == "__main__":
    unittest.main()
