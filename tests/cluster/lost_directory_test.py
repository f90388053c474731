"""A server under systemd loses its whole directory, and cannot create it again for a while."""

import os
import shutil
import signal
import unittest

from cluster_case import wait_for
from lost_files_test import LostFilesCase
from systemd_test import UnitCase


class UnderSystemd(UnitCase, LostFilesCase):
    top = ("accountability = true",)

    def test_the_watchdog_spares_a_server_whose_directory_cannot_be_created(self):
        data = self.cluster.data(0, 0)
        self.cluster.stop_server(0, 0)
        unit = self.server(0, STEWARD_WATCHDOG_SEC="1")
        self.count(5)
        wait_for("the index of update times exists", (data / "passages").exists)
        obstacle = self.directory / "obstacle"
        obstacle.symlink_to(self.directory / "nowhere")
        self.addCleanup(unit.process.kill)
        os.kill(unit.process.pid, signal.SIGSTOP)
        shutil.rmtree(data.parent)
        obstacle.rename(data.parent)
        os.kill(unit.process.pid, signal.SIGCONT)
        with self.redis() as redis:
            redis.send([("INCR", "n")])
            unit.wait_status("stuck")
            wait_for("status warns", lambda: self.problems("do not stop or kill it"))
            unit.wait_keep_alives(3)
            self.assertIn("EXTEND_TIMEOUT_USEC=60000000", unit.messages)
            data.parent.unlink()
            self.assertEqual(redis.receive(1), [6])
        self.assertEqual(unit.stop(), 0)
        self.assertGreater((data / "passages").stat().st_size, 0)
        self.start_again([(0, 0)])
        self.assertEqual(self.count(1), 7)


if __name__ == "__main__":
    unittest.main()
