"""A server whose disk hangs fails its probes and the watchdog, and `status` counts it as lost."""

import os
import re
import subprocess
import time
import unittest

from cluster_case import wait_for
from demolib.cluster import free_ports
from monitored_case import fetch
from systemd_test import UnitCase

# Syncs, closes of files, or writes to standard error do not return while the file that a variable
# names exists.
HANGING_CALLS = r"""
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
static void hang(const char* variable) { while (access(getenv(variable), F_OK) == 0) usleep(50000); }
int fsync(int fd) { hang("HUNG_DISK"); return syscall(SYS_fsync, fd); }
int fdatasync(int fd) { hang("HUNG_DISK"); return syscall(SYS_fdatasync, fd); }
int close(int fd) { if (lseek(fd, 0, SEEK_CUR) > 0) hang("HUNG_CLOSE"); return syscall(SYS_close, fd); }
ssize_t write(int fd, const void* bytes, size_t size) {
  if (fd == 2) hang("HUNG_LOG");
  return syscall(SYS_write, fd, bytes, size);
}
"""
STUCK = "stuck in a write to its disk"


class HungDiskCase(UnitCase):
    def setUp(self):
        self.library = self.directory / "hanging_calls.so"
        self.hung_disk = self.directory / "hung-disk"
        self.hung_log = self.directory / "hung-log"
        self.hung_close = self.directory / "hung-close"
        for mark in (self.hung_disk, self.hung_close):
            self.addCleanup(mark.unlink, missing_ok=True)
        subprocess.run(["cc", "-shared", "-fPIC", "-xc", "-", "-o", self.library],
                       input=HANGING_CALLS, text=True, check=True)

    def restart_as_unit(self, site, number, status="^ready"):
        """Returns the unit of a server whose disk can hang, and its HTTP port."""
        cluster, port = self.cluster, free_ports(1)[0]
        cluster.stop_server(site, number)
        program = ([cluster.trusted_program()] if cluster.is_trusted_node(site, number)
                   else [cluster.steward, "server"])
        unit = self.unit(
            *program, "--cluster", cluster.file, f"--site={site}", f"--server={number}", "--keys",
            cluster.folder(f"server-{site}-{number}"), "--data", cluster.data(site, number),
            f"--http={port}", STEWARD_WATCHDOG_SEC="1", LD_PRELOAD=str(self.library),
            HUNG_DISK=str(self.hung_disk), HUNG_LOG=str(self.hung_log),
            HUNG_CLOSE=str(self.hung_close),
            ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ":verify_asan_link_order=0")
        unit.wait_status(status)
        return unit, port

    def write_until(self, what, condition):
        """Returns the first report of `status` that meets the condition."""
        def write_and_ask():
            with self.redis() as redis:
                redis.command("INCR", "count")
            report = self.cluster.health()[1]
            return condition(report) and report

        wait_for("the gateway listens", lambda: self.listens(self.cluster.gateway_ports[0]))
        return wait_for(what, write_and_ask)

    @staticmethod
    def missed(report):
        return {(peer["site"], peer["server"]) for server in report["servers"]
                for peer in server.get("peers", ()) if peer["votes_missing_s"] > 0}

    def hang_and_heal(self, victims, spare):
        """`spare` is a part of what `status` says that the cluster can lose meanwhile."""
        units = {victim: self.restart_as_unit(*victim) for victim in victims}
        before = self.write_until("all is well", lambda report: not report["problems"])
        self.hung_disk.touch()
        report = self.write_until(
            "the peers miss the votes", lambda report: self.missed(report) >= victims
            and all(fetch(port, "/health")[0] == 503 for _, port in units.values()))
        self.assertIn(spare, report["can_lose"])
        for victim, (unit, port) in units.items():
            self.assertIn(f"server {self.cluster.label(*victim)} has been {STUCK}",
                          "\n".join(report["problems"]))
            self.assertEqual(fetch(port, "/ready"), (503, f"not ready: it is {STUCK}\n"))
            wait_for("the keep-alives end", lambda: self.is_quiet(unit))
            self.assertIn(STUCK, unit.status())
            self.assertRegex("\n".join(unit.journal), f" W .*{STUCK}")

        self.hung_disk.unlink()
        after = self.write_until("all is well again", lambda report: not report["problems"])
        self.assertEqual(after["can_lose"], before["can_lose"])
        for unit, _ in units.values():
            unit.wait_status("^ready")
            unit.wait_keep_alives(1)
            self.assertEqual(unit.stop(), 0)

    @staticmethod
    def is_quiet(unit):
        said = len(unit.messages)
        time.sleep(1)  # It would send four keep-alives in this time.
        return len(unit.messages) == said

    @staticmethod
    def stuck_seconds(port):
        return float(re.search(r"\nsteward_stuck_seconds (\S+)", fetch(port, "/metrics")[1])[1])


class PbftSite(HungDiskCase):
    local = "pbft"

    def test_the_server_counts_as_lost_until_its_disk_returns(self):
        self.hang_and_heal({(0, 2)}, "no server (none of amsterdam)")


if __name__ == "__main__":
    unittest.main()
