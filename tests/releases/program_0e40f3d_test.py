"""Runs the frozen program of release 0e40f3d: alone, as a server, and as a client.

  STEWARD=PROGRAM FROZEN_PROGRAM=PROGRAM python3 program_0e40f3d_test.py
"""

import os
import subprocess
import tempfile
import unittest

from release_cluster import PATIENCE_S, ReleaseCluster


class FrozenProgram(unittest.TestCase):
    def run_program(self, *arguments):
        done = subprocess.run([os.environ["FROZEN_PROGRAM"], *arguments], capture_output=True,
                              text=True, timeout=PATIENCE_S, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def run_client(self, verb, server_program):
        directory = self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-"))
        cluster = ReleaseCluster(os.environ["STEWARD"], directory, "paxos", "single", 1,
                                 shaped=False)
        self.addCleanup(cluster.stop)
        cluster.write_file()
        cluster.make_keys()
        cluster.start_servers(server_program)
        cluster.wait_connected()
        self.run_program(verb, cluster.file, cluster.folder("client-operator"))
        self.assertEqual(cluster.stop_server(0, 0), 0)

    def test_headers_cluster_file_and_simulator(self):
        self.run_program("check")

    def test_its_own_service(self):
        self.run_client("service", os.environ["FROZEN_PROGRAM"])

    def test_the_key_value_store(self):
        self.run_client("commands", os.environ["STEWARD"])


if __name__ == "__main__":
    unittest.main()
