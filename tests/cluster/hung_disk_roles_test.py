"""Disks that hang under the Steward protocol, in a trusted site, and on an idle server."""

import unittest

from cluster_case import wait_for
from hung_disk_test import STUCK, HungDiskCase
from monitored_case import fetch


class StewardProtocol(HungDiskCase):
    wide = "steward"
    local = "pbft"
    sites = 3

    def test_in_the_leader_site_and_in_another(self):
        self.hang_and_heal({(0, 2), (1, 3)}, "(none of amsterdam, boston)")


class TrustedSite(HungDiskCase):
    local = "trusted"

    def test_a_trusted_node_and_an_executor(self):
        self.hang_and_heal({(0, 1), (0, 5)}, "no server (none of amsterdam)")


class IdleTrustedNode(HungDiskCase):
    local = "trusted"

    @classmethod
    def start(cls):
        """A gateway would make agreed time tick, and each tick is written to the disk."""
        for server in cls.cluster.live_servers():
            cls.cluster.start_server(*server)

    def test_it_notices_without_writes_and_without_its_log_and_can_be_stopped(self):
        unit, port = self.restart_as_unit(0, 0)
        wait_for("all is well", lambda: not self.cluster.health()[1]["problems"])
        wait_for("it has been idle", lambda: self.cluster.member(0, 0)["idle_s"] > 5)
        self.addCleanup(self.hung_log.unlink, missing_ok=True)
        self.hung_log.touch()
        self.hung_disk.touch()
        wait_for("the metric rises", lambda: self.stuck_seconds(port) >= 10)
        self.assertEqual(fetch(port, "/health"), (503, f"not healthy: it is {STUCK}\n"))
        self.hung_log.unlink()
        self.assertEqual(unit.stop(), 1)
        self.assertIn("the disk has not confirmed", "\n".join(unit.journal))

    def test_it_can_be_stopped_while_its_log_hangs_too(self):
        unit, port = self.restart_as_unit(0, 0)
        wait_for("all is well", lambda: not self.cluster.health()[1]["problems"])
        self.addCleanup(self.hung_log.unlink, missing_ok=True)
        self.hung_log.touch()
        self.hung_disk.touch()
        wait_for("the metric rises", lambda: self.stuck_seconds(port) >= 10)
        self.assertEqual(unit.stop(), 1)


class EndOfARun(HungDiskCase):
    local = "pbft"

    def test_a_disk_that_hangs_during_a_change_or_just_before_a_stop(self):
        unit, _ = self.restart_as_unit(0, 2)
        self.write_until("all is well", lambda report: not report["problems"])
        self.hung_disk.touch()
        self.write_until("it is named", lambda report: STUCK in "".join(report["problems"]))
        self.cluster.run_as("operator", "cluster set", "timeouts.view_change=3s")
        self.write_until("it is still named", lambda report: STUCK in "".join(report["problems"]))
        self.hung_disk.unlink()
        self.write_until("all is well again", lambda report: not report["problems"])
        self.hung_disk.touch()
        self.assertEqual(unit.stop(), 1)


class StopSignal(HungDiskCase):
    local = "pbft"

    def test_a_disk_that_returns_during_the_stop_gets_the_last_sync(self):
        unit, _ = self.restart_as_unit(0, 0)
        self.hung_disk.touch()
        unit.process.terminate()
        wait_for("it warns", lambda: STUCK in "\n".join(unit.journal))
        self.hung_disk.unlink()
        self.assertEqual(unit.wait(), 0)

    def test_it_ends_a_server_that_hangs_in_opening_its_store(self):
        self.hung_disk.touch()
        unit, _ = self.restart_as_unit(0, 0, status=".")
        self.assertEqual(unit.stop(), 0)
        wait_for("it says why", lambda: "took too long" in "\n".join(unit.journal))

    def test_it_ends_a_server_that_hangs_in_closing_its_store(self):
        unit, _ = self.restart_as_unit(0, 0)
        self.hung_close.touch()
        self.assertEqual(unit.stop(), 0)
        wait_for("it says why", lambda: "took too long" in "\n".join(unit.journal))


if __name__ == "__main__":
    unittest.main()
