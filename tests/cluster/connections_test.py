"""Gateways that share a key leave each other alone, and a full server says why it refuses one."""

import os
import signal
import socket
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S, Redis, wait_for
from crowd_case import GATEWAY, CrowdCase


class SharedKey(CrowdCase):
    def test_forty_keep_their_connections(self):
        self.assertEqual(self.start_crowd(40, GATEWAY), ["OK"] * 40)
        self.assertGreater(self.counters("net.clients")[0], 40)
        self.assertEqual(self.counters("net.refused_connections"), [0])

    def unread_bytes(self):
        """Counts what the server has sent to its clients, and they have not read."""
        rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
        return sum(int(row[4].split(":")[1], 16) for row in rows
                   if int(row[2].split(":")[1], 16) == self.cluster.server_ports[0, 0])

    def test_a_gateway_does_not_get_the_results_of_another(self):
        port, other = self.cluster.add_gateway("other")
        wait_for("the gateway listens", lambda: self.listens(port))
        value = b"x" * 20_000
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            redis.command("SET", "large", value)
        other.send_signal(signal.SIGSTOP)
        self.addCleanup(other.send_signal, signal.SIGCONT)
        with self.redis() as redis:
            for _ in range(10):
                self.assertEqual(redis.command("SET", "large", value, "GET"), value)
        self.assertLess(self.unread_bytes(), len(value))


class NewEpoch(CrowdCase):
    def test_gateways_learn_of_it_without_a_second_connection(self):
        ports = {name: self.cluster.add_gateway(name)[0] for name in ("a", "b", "c", "d")}

        def count_after_writes():
            for port in ports.values():
                wait_for("the gateway listens", lambda: self.listens(port))
                with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
                    redis.command("INCR", "n")
            return self.counters("net.clients")[0]

        before = count_after_writes()
        self.cluster.run_as("operator", "cluster set", "timeouts.view_change=3s",
                            timeout_s=PATIENCE_S)
        wait_for("all follow", lambda: all("in epoch 1" in self.cluster.log_of(one) for one in ports))
        self.assertLess(count_after_writes(), before + len(ports))


class FewFiles(CrowdCase):
    clients = ("other",)
    FILES = 128

    @classmethod
    def start(cls):
        limited = ["prlimit", f"--nofile={cls.FILES}:{cls.FILES}", cls.cluster.steward, "server"]
        cls.cluster.start({(0, 0): limited})
        wait_for("the gateway listens", lambda: cls.listens(cls.cluster.gateway_ports[0]))

    def test_idle_connections_leave_files_to_storage_and_room_to_operators(self):
        self.assertIn(f"limit of {self.FILES} open files", self.cluster.log(0, 0))
        address = ("127.0.0.1", self.cluster.server_ports[0, 0])
        with self.redis() as redis:
            for _ in range(3):
                for _ in range(150):
                    self.enterContext(socket.create_connection(address, PATIENCE_S))
                self.assertEqual(self.cluster.health()[0], 0)
                self.assertLess(self.open_files(), self.FILES * 3 // 4)
                for number in range(30):  # The store opens new files.
                    redis.command("SET", f"key{number}", os.urandom(200_000))

    def test_the_refused_client_and_status_name_the_limit(self):
        failures = [one for one in self.start_crowd(60, GATEWAY, deadline_s=5) if one != "OK"]
        self.assertTrue(any("limit on open files" in one for one in failures), failures)
        self.cluster.add_gateway("late")
        wait_for("its log names the cause", lambda: "ulimit -n" in self.cluster.log_of("late"))

        code, report = self.cluster.health()
        self.assertEqual(code, 0)
        self.assertEqual([one["code"] for one in report["problem_codes"]], ["clients_refused"])
        self.assertRegex(report["problems"][0], f"client '{GATEWAY}'.*limit on open files")

        port, _ = self.cluster.add_gateway("other", "other")
        wait_for("the gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            self.assertEqual(redis.command("INCR", "admitted"), 1)


if __name__ == "__main__":
    unittest.main()
