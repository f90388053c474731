"""Something deletes the files of running servers. They write them again, report it, and lose no
acknowledged write."""

import os
import resource
import shutil
import signal
import unittest
import urllib.request

from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import free_ports


class LostFilesCase(ClusterCase):
    sites = 1

    def count(self, times):
        with self.redis() as redis:
            return redis.pipeline([("INCR", "n")] * times)[-1]

    def problems(self, words):
        return [line for line in self.cluster.health()[1]["problems"] if words in line]

    def start_again(self, servers):
        for server in servers:
            self.cluster.start_server(*server)
        wait_for("all servers are connected", self.connected)


class SiteOfFour(LostFilesCase):
    local = "pbft"

    def test_all_logs_are_deleted_and_all_servers_crash(self):
        servers = self.cluster.live_servers()
        self.count(50)
        for server in servers:
            for file in self.cluster.data(*server).glob("*.log"):
                file.unlink()
        last = self.count(50)
        wait_for("status names every server",
                 lambda: len(self.problems("has written them again")) == len(servers))
        for server in servers:
            self.assertRegex(self.cluster.log(*server), r"deleted or replaced files in .*\d\.log")
        self.cluster.kill_servers(servers)
        self.start_again(servers)
        self.assertEqual(self.count(1), last + 1)


class TrustedSite(LostFilesCase):
    local = "trusted"

    def test_all_directories_are_deleted_just_before_a_stop(self):
        servers = self.cluster.live_servers()
        last = self.count(50)
        for server in servers:
            self.cluster.pause_server(*server)
        shutil.rmtree(self.cluster.directory / "data")
        for server in servers:
            os.kill(self.cluster.pid(*server), signal.SIGTERM)
            self.cluster.resume_server(*server)
        for server in servers:
            self.assertEqual(self.cluster.stop_server(*server), 0, self.cluster.log(*server))
        self.start_again(servers)
        self.assertEqual(self.count(1), last + 1)


class OnlyServer(LostFilesCase):
    def test_it_stays_until_it_can_write_the_files(self):
        """A limit on the size of files stands in for a full disk."""
        cluster, port = self.cluster, free_ports(1)[0]

        def exports(line):
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics",
                                        timeout=PATIENCE_S) as answer:
                return line in answer.read().decode().splitlines()

        def limit_files(size):
            resource.prlimit(cluster.pid(0, 0), resource.RLIMIT_FSIZE,
                             (size, resource.RLIM_INFINITY))

        with self.redis() as redis:
            redis.command("SET", "large", "x" * 200_000)
        cluster.stop_server(0, 0)
        cluster.start_server(0, 0, more=(f"--http={port}",))
        last = self.count(5)
        wait_for("the metric is there", lambda: exports("steward_state_files_restored_total 0"))
        for is_stopping in False, True:
            limit_files(100_000)
            max(cluster.data(0, 0).glob("*.sst"), key=lambda file: file.stat().st_size).unlink()
            wait_for("status warns", lambda: self.problems("do not stop or kill it"))
            wait_for("the metric warns", lambda: exports("steward_state_files_lost 1"))
            if is_stopping:
                os.kill(cluster.pid(0, 0), signal.SIGTERM)
                wait_for("the server says why it stays",
                         lambda: "stops only when its lost files" in cluster.log(0, 0))
            limit_files(resource.RLIM_INFINITY)
            if not is_stopping:
                wait_for("the metric counts",
                         lambda: exports("steward_state_files_restored_total 1"))
        self.assertEqual(cluster.stop_server(0, 0), 0, cluster.log(0, 0))
        self.assertIn("File too large", cluster.log(0, 0))
        self.start_again([(0, 0)])
        self.assertEqual(self.count(1), last + 1)
        with self.redis() as redis:
            self.assertEqual(redis.command("STRLEN", "large"), 200_000)


if __name__ == "__main__":
    unittest.main()
