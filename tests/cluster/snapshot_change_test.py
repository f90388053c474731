"""A snapshot outlasts changes of the configuration, and its check knows of later ones."""

import os
import signal
import subprocess
import time
import unittest

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase, wait_for

VALUES = 200
VALUE_BYTES = 100_000


class SnapshotAndChanges(ClusterCase):
    cluster_type = ChangingCluster
    sites = 1

    def copied_bytes(self):
        try:
            return sum(one.stat().st_size for one in self.directory.glob("snapshot.partial-*/state"))
        except FileNotFoundError:  # The command is beginning another attempt.
            return 0

    def pause_after(self, backup, size):
        """The command runs in short turns, so that it cannot finish before it is paused."""
        deadline = time.monotonic() + PATIENCE_S
        while self.copied_bytes() <= size:
            self.assertLess(time.monotonic(), deadline)
            self.assertIsNone(backup.poll())
            backup.send_signal(signal.SIGCONT)
            time.sleep(0.002)
            backup.send_signal(signal.SIGSTOP)

    def replace_the_server(self):
        self.cluster.change("cluster replace-server", "--site", "0", "--server", "0", "--address",
                            new_address())

    def verify(self):
        return subprocess.run(self.cluster.command("backup", "--verify", "snapshot"), text=True,
                              cwd=self.directory, capture_output=True, timeout=PATIENCE_S,
                              check=True)

    def test_a_snapshot_through_two_changes_and_its_check_after_a_third(self):
        wait_for("the gateway listens", lambda: self.listens(self.cluster.gateway_ports[0]))
        with self.redis() as redis:
            for number in range(VALUES):
                redis.command("SET", f"key {number}", os.urandom(VALUE_BYTES))
        with subprocess.Popen(self.cluster.command("backup", "--snapshot", "snapshot"), text=True,
                              cwd=self.directory, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as backup:
            try:
                self.pause_after(backup, VALUES * VALUE_BYTES // 8)
                self.cluster.change("client add", "billing")
                self.pause_after(backup, VALUES * VALUE_BYTES // 2)
                self.replace_the_server()
                backup.send_signal(signal.SIGCONT)
                said = backup.communicate(timeout=PATIENCE_S)[0]
            finally:
                backup.kill()
        self.assertEqual(backup.returncode, 0, said)
        self.assertEqual(said.count("the configuration has changed"), 2, said)
        checked = self.verify()
        self.assertIn("signed in epoch 2", checked.stdout)
        self.assertNotIn("removed", checked.stderr)
        self.replace_the_server()
        self.assertIn("have since been removed", self.verify().stderr)


if __name__ == "__main__":
    unittest.main()
