"""Real faults make the shipped alerts fire in a real Prometheus. monitoring_test.py has the
quicker ones."""

import os
import shutil
import socket
import subprocess
import unittest
from pathlib import Path

from bit_rot_test import flip_a_bit_of, value
from cluster_case import PATIENCE_S, wait_for
from monitored_case import MonitoredCase, fetch, free_ports

CHECKPOINTS = ("checkpoint_interval = 16", "wide_checkpoint_interval = 16", "wide_window = 8")


class RecordsCase(MonitoredCase):
    sites = 1
    ordering = CHECKPOINTS
    server_options = ("--cache", "0B", "--scrub-interval", "1s")

    def store_records(self):
        with self.redis() as redis:
            redis.pipeline([("SET", key, value(key)) for key in range(300)])
        self.write(40)

    def damage(self, server):
        self.store_records()
        self.assertGreater(flip_a_bit_of(7, self.cluster.data(0, server)), 0)


class OnlyServer(RecordsCase):
    def test_damage_that_nobody_can_repair(self):
        self.damage(0)
        self.expect("RecordsDamaged 0.0", exactly=False)


class Site(RecordsCase):
    """The tests build on each other, in the order of their names."""

    local = "pbft"

    def test_1_a_wrong_label(self):
        name = self.targets["0.1"]["name"]
        self.targets["0.1"]["name"] = self.targets["0.2"]["name"]
        self.write_targets()
        self.expect("TargetMislabelled 0.1")
        self.targets["0.1"]["name"] = name
        self.write_targets()
        self.expect()

    def test_2_damage_that_is_repaired(self):
        self.damage(2)
        self.expect("RecordsRepaired 0.2")

    def test_3_restarts(self):
        for _ in range(3):
            self.kill("0.3")
            self.start_server("0.3")
            started = wait_for("it answers", lambda: self.value("0.3", "steward_start_time_seconds"))
            wait_for("Prometheus has seen it ready", lambda: self.query(
                f'steward_start_time_seconds == {started} and steward_ready{{server="0.3"}} == 1'))
        self.expect("RecordsRepaired 0.2", "ProcessRestarting 0.3")


class WrongAddresses(MonitoredCase):
    local = "pbft"
    sites = 1

    def test_a_server_that_reaches_nobody_falls_behind(self):
        self.kill("0.3")
        text = self.cluster.file.read_text()
        for port in self.cluster.server_ports.values():
            text = text.replace(f':{port}"', f':{free_ports(1)[0]}"')
        self.cluster.file.write_text(text)
        self.start_server("0.3")
        self.write(5)
        self.expect("ServerBehind 0.3", "ProcessNotReady 0.3", "NoServerToSpare amsterdam")


class SmallDisk(MonitoredCase):
    """The data directory is a small file system that only the server sees."""

    sites = 1
    watched_disks = ("0.0",)
    MOUNT = ["unshare", "--map-root-user", "--mount", "sh", "-c",
             'mount -t tmpfs -o size=200m,mode=700 tmpfs "$0" && exec "$@"']

    @classmethod
    def start_server(cls, name):
        data = cls.cluster.data(0, 0)
        data.mkdir(parents=True)
        if subprocess.run([*cls.MOUNT, data, "true"], check=False).returncode != 0:
            raise unittest.SkipTest("this machine allows no private mounts")
        super().start_server(name, program=[*cls.MOUNT, data, cls.cluster.steward, "server"])

    def test_it_fills(self):
        self.expect()
        filler = Path(f"/proc/{self.cluster.pid(0, 0)}/root{self.cluster.data(0, 0)}/filler")
        with open(filler, "wb") as file:
            os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(filler).free - (20 << 20))
        self.expect("DiskFilling 0.0")
        filler.unlink()
        self.expect()


class CutOff(MonitoredCase):
    shaped = True

    def test_a_site_and_then_all_sites(self):
        self.write(1)
        self.cluster.cut(2)
        self.expect("SiteDown chennai", "NoSiteToSpare x")
        self.assertEqual(fetch(self.ports["2.0"], "/ready")[0], 200)
        with socket.create_connection(("127.0.0.1", self.cluster.gateway_ports[2])) as client:
            client.sendall(b"SET key value\r\n")
            self.expect("SiteDown chennai", "NoSiteToSpare x", "NoProgress chennai")
            self.cluster.cut(1)
            self.expect("ClusterDown x", exactly=False)
            self.cluster.cut(1, heal=True)
            self.cluster.cut(2, heal=True)
            self.expect()


class Waits(MonitoredCase):
    def restart_empty(self, *names):
        self.kill(*names)
        for name in names:
            self.cluster.wipe_server(*map(int, name.split(".")))
            self.start_server(name)

    def test_each_wait_has_an_alert_that_ends_with_it(self):
        self.write(1)
        self.kill("1.0", "2.0")
        self.start_server("1.0")
        self.expect("SiteAwaited chennai", exactly=False)
        self.cluster.run_as("operator", "gone", "--site", "chennai")
        self.write(1)
        self.start_server("2.0")
        self.expect()

        self.restart_empty("1.0")
        self.expect("SiteLostState boston", exactly=False)
        self.cluster.run_as("operator", "cluster readmit", "--site", "boston", timeout_s=PATIENCE_S)
        self.expect()
        self.restart_empty("1.0", "2.0")
        self.expect("ClusterStopped x", exactly=False)


class StewardProtocol(MonitoredCase):
    wide = "steward"
    local = "pbft"
    ordering = CHECKPOINTS

    def test_it_rests_without_alerts_and_loses_a_site(self):
        self.write(20)
        wait_for("all twelve states are compared", lambda: self.query(
            "count by (sequence, digest) (steward:member:state) == 12"))
        self.expect()
        self.kill("2.0", "2.1")
        self.expect("ProcessDown 2.0", "ProcessDown 2.1", "ProcessNotReady 2.2",
                    "ProcessNotReady 2.3", "SiteDown chennai", "NoSiteToSpare x")


class Fork(MonitoredCase):
    ordering = CHECKPOINTS

    @classmethod
    def start_server(cls, name):
        super().start_server(name, program=[os.environ["LYING_SERVER"]] if name == "2.0" else ())

    def test_a_site_that_executes_differently(self):
        self.write(40)
        self.expect("SiteStateDiffers chennai", exactly=False)


if __name__ == "__main__":
    unittest.main()
