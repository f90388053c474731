"""What `steward status` says of clusters whose servers all run, and order nothing or not everything."""

import re
import shutil
import socket
import subprocess
import time
import unittest

from cluster_case import PATIENCE_S, ClusterCase, ClusterError, Redis, wait_for
from demolib.cluster import die_with_parent, free_ports


class StatusCase(ClusterCase):
    HEALTHY, UNHEALTHY = 0, 5

    def problems(self) -> str:
        return "\n".join(self.cluster.health()[1]["problems"])

    def run_advice(self, verb: str) -> str:
        """Runs the command that status prints, once it does."""
        found = wait_for(f"status advises {verb}",
                         lambda: re.search(f"`steward {verb} ([^`]*)`", self.problems()))
        arguments = found[1].replace("DIR", str(self.directory / "rescued")).split()
        return self.cluster.run_as("operator", verb, *arguments, timeout_s=PATIENCE_S)

    def count(self, site: int = 0) -> int:
        with self.redis(site) as redis:
            return redis.command("INCR", "counter")

    def wait_status(self, code, *problems):
        """Until status ends with this code and has a line that begins with each of `problems`, or,
        where there are none, has no line at all."""
        def said():
            found, report = self.cluster.health()
            self.last = found, report["problems"]
            self.assertEqual(report["healthy"], found == self.HEALTHY)
            self.assertEqual(len(report["problem_codes"]), len(report["problems"]))
            lines = [any(line.startswith(one) for line in report["problems"]) for one in problems]
            return found == code and (all(lines) if problems else not report["problems"])
        try:
            wait_for(f"status {code} with {problems or 'no problems'}", said)
        except AssertionError as error:
            raise AssertionError(f"{error}; at last it said {self.last}") from error


class Sites(StatusCase):
    """Three sites of one server over a wide area that can be cut."""

    topology = ('shape = true', 'wide_latency = "1ms"')
    clients = ("staying",)

    def test_servers_report_their_build(self) -> None:
        self.wait_status(self.HEALTHY)
        (build,) = {server["build"] for server in self.cluster.health()[1]["servers"]}
        self.assertRegex(build, r"^(g\+\+|clang) [\d.]+, \w+, .*RocksDB [\d.]+, Boost 1\.\d+$")
        self.assertIn(f"\nbuild of all servers: {build}\n", self.cluster.run_as("operator", "status"))

    def test_a_site_is_cut_off_then_all_are_then_all_is_well(self):
        self.wait_status(self.HEALTHY)
        with self.assertRaisesRegex(ClusterError, "not an operator"):
            self.cluster.run_as("gateway-amsterdam", "cut", "--site", "2")
        self.assertIn("a cut by somebody who is no operator", self.cluster.log(2, 0))
        self.cluster.cut(2)
        self.assertIn("order of operator: cut the links to sites 0, 1", self.cluster.log(2, 0))
        self.wait_status(self.HEALTHY, "site chennai is cut off: it and the other sites have not")
        self.assertIn({"code": "sites_disconnected", "subject": {"sites": ["chennai"], "servers": []}},
                      self.cluster.health()[1]["problem_codes"])
        with self.redis(0) as redis:
            self.assertEqual(redis.command("SET", "the others", "go on"), b"OK")
        self.cluster.cut(1)
        self.wait_status(self.UNHEALTHY, "the sites have not heard each other")
        for site in (1, 2):
            self.cluster.cut(site, heal=True)
        self.wait_status(self.HEALTHY)

    def test_a_client_waits_in_a_site_that_is_cut_off(self):
        self.wait_status(self.HEALTHY)
        port = self.cluster.start_gateway(2, "staying", "--stay")
        self.addCleanup(self.cluster.kill_gateway, "staying")
        wait_for("the gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, PATIENCE_S) as redis:
            self.assertEqual(redis.command("SET", "before", "the cut"), b"OK")
        self.cluster.cut(2)
        try:
            with socket.create_connection(("127.0.0.1", port)) as client:
                client.sendall(b"*2\r\n$4\r\nINCR\r\n$5\r\nwaits\r\n")
                self.wait_status(self.UNHEALTHY, "site chennai: its clients have had no answer")
        finally:
            self.cluster.cut(2, heal=True)
        self.wait_status(self.HEALTHY)

    def test_agreed_time_lags_at_a_site_that_is_cut_off(self):
        def lag():
            return self.cluster.health()[1]["agreed_time"]["lag_s"]

        self.wait_status(self.HEALTHY)
        self.addCleanup(self.cluster.cut, 2, heal=True)
        for life_s in 1, 4, 16:  # The cut has to come before the deadline.
            deadline_ms = int(1000 * (time.time() + life_s))
            with self.redis(2) as redis:
                redis.command("SET", "lease", "", "PXAT", str(deadline_ms))
            self.cluster.cut(2)
            if 1000 * time.time() < deadline_ms:
                break
            self.cluster.cut(2, heal=True)
        wait_for("the deadline is overdue", lambda: lag() > 0.3)
        self.assertIn("Agreed time lags by ", self.cluster.run_as("operator", "status"))
        clocks = [server["clock"] for server in self.cluster.health()[1]["servers"]]
        self.assertEqual([clock["offset_s"] for clock in clocks], [0, 0, 0])
        self.assertLess(clocks[2]["agreed_ms"], deadline_ms)
        self.assertGreater(clocks[2]["own_ms"], deadline_ms)
        self.cluster.cut(2, heal=True)
        wait_for("agreed time has caught up", lambda: lag() == 0)

    def test_only_one_site_answers_us(self):
        others = [(0, 0), (1, 0)]
        for site, server in others:
            self.cluster.pause_server(site, server)
        try:
            self.wait_status(self.UNHEALTHY, "site amsterdam: 0 of 1 servers answer; the others have")
        finally:
            for site, server in others:
                self.cluster.resume_server(site, server)
        self.wait_status(self.HEALTHY)


class Servers(StatusCase):
    """One site of four servers."""

    local = "pbft"
    sites = 1

    def file_with(self, name, *changes):
        """Another cluster file, with each (old, new) of `changes`."""
        text = self.cluster.file.read_text()
        for old, new in changes:
            self.assertEqual(text.count(old), 1, old)
            text = text.replace(old, new)
        file = self.cluster.directory / name
        file.write_text(text)
        return file

    def restart(self, server, file, wipe=False):
        self.assertEqual(self.cluster.stop_server(0, server), 0)
        if wipe:
            self.cluster.wipe_server(0, server)
        right, self.cluster.file = self.cluster.file, file
        try:
            self.cluster.start_server(0, server)
        finally:
            self.cluster.file = right

    def elsewhere(self, *servers):
        """Changes after which these are looked for where nobody is."""
        return [(f":{self.cluster.server_ports[0, server]}", f":{port}")
                for server, port in zip(servers, free_ports(len(servers)))]

    def first_three(self) -> str:
        names = (self.cluster.member(0, server)["name"] for server in range(3))
        return "{} (0.0), {} (0.1) and {} (0.2)".format(*names)

    def test_a_quorum_that_does_not_hear_each_other(self):
        right = self.cluster.file
        for server in range(4):
            others = (2, 3) if server < 2 else (0, 1)
            self.restart(server, self.file_with(f"half-{server}.toml", *self.elsewhere(*others)))
        labels = [self.cluster.label(0, server) for server in (0, 2, 3)]
        self.wait_status(self.UNHEALTHY, f"server {' and '.join(labels)} have not heard each other",
                         "site amsterdam cannot order updates")
        for server in range(4):
            self.restart(server, right)
        self.wait_status(self.HEALTHY)

    def test_a_server_with_another_cluster_file(self):
        right = self.cluster.file
        self.restart(3, self.file_with("other.toml", ("site_faults = 0", "site_faults = 0\nepoch = 2")),
                     wipe=True)
        self.wait_status(self.HEALTHY, f"server {self.cluster.label(0, 3)} runs with another "
                                       f"cluster file than {self.first_three()}: epoch differs")
        for server in (0, 3):
            self.assertIn("runs with another cluster file: epoch is ", self.cluster.log(0, server))
        self.restart(3, right, wipe=True)
        self.wait_status(self.HEALTHY)

    def test_two_servers_with_one_key(self):
        """The second one runs where no cluster file but its own looks for it."""
        self.wait_status(self.HEALTHY)
        file = self.file_with("moved.toml", *self.elsewhere(3))
        log = self.cluster.directory / "twin.log"
        with open(log, "wb") as out:
            twin = subprocess.Popen(
                [self.cluster.steward, "server", "--cluster", str(file), "--keys",
                 str(self.cluster.folder("server-0-3")), "--site", "0", "--server", "3", "--data",
                 str(self.cluster.directory / "twin")], stdin=subprocess.DEVNULL, stdout=out,
                stderr=subprocess.STDOUT, preexec_fn=die_with_parent)
        try:
            self.wait_status(self.HEALTHY, f"two servers run as {self.cluster.label(0, 3)}, say "
                                           f"{self.first_three()}: stop")
            with self.redis() as redis:
                for number in range(50):
                    redis.command("SET", f"key {number}", "value")
            notice = re.compile(r"another server runs as \S+ \(0\.3 at \S+\), with this server's key")
            wait_for("both are told", lambda: notice.search(log.read_text())
                     and notice.search(self.cluster.log(0, 3)))
            self.assertEqual(log.read_text().count("lost the connection"), 0)
            self.assertRegex(self.cluster.log(0, 0),
                             r"two processes run as server \S+ \(0\.3 at \S+\), with one key")
        finally:
            twin.terminate()
            twin.wait()
        self.wait_status(self.HEALTHY)
        self.wait_equal()


class EmptyDisks(StatusCase):
    local = "pbft"
    sites = 1

    def test_three_of_four_stop_the_cluster_until_the_disks_are_found(self):
        self.assertEqual(self.count(), 1)
        self.wait_equal()
        lost = [(0, server) for server in range(3)]
        self.cluster.kill_servers(lost)
        for server in lost:
            self.cluster.data(*server).rename(self.directory / f"disk-{server[1]}")
            self.cluster.start_server(*server)
        self.wait_status(self.UNHEALTHY, "the cluster has stopped")
        self.assertIn(f"stop server {self.cluster.label(0, 3)}", self.problems())
        self.assertNotRegex(self.problems(), "steward (cluster|gone)")
        wait_for("the log has the remedy", lambda: "find the original disks" in self.cluster.log(0, 0))

        self.cluster.kill_servers([*lost, (0, 3)])
        self.assertIn(b"counter\r\n$1\r\n1\r\n", self.cluster.backup("--data", self.cluster.data(0, 3)))
        for server in lost:
            shutil.rmtree(self.cluster.data(*server))
            (self.directory / f"disk-{server[1]}").rename(self.cluster.data(*server))
        for server in range(4):
            self.cluster.start_server(0, server)
        self.wait_status(self.HEALTHY)
        self.assertEqual(self.count(), 2)


class PaxosSite(StatusCase):
    """The tests build on each other, in the order of their names."""

    local = "paxos"
    sites = 1

    def test_1_a_restart_beside_an_empty_disk_needs_the_printed_statement(self):
        self.assertEqual(self.count(), 1)
        self.cluster.kill_servers([(0, 1), (0, 2)])
        self.cluster.wipe_server(0, 2)
        self.cluster.start_server(0, 2)
        self.wait_status(self.UNHEALTHY, f"site amsterdam: {self.cluster.label(0, 2)} cannot recover")
        self.cluster.start_server(0, 1)
        command = f"`steward gone --server {self.cluster.member(0, 2)['name']}`, by which you attest"
        wait_for("the log has the command", lambda: command in self.cluster.log(0, 1))
        self.assertIn("Do not erase its disks", self.run_advice("gone"))
        self.wait_status(self.HEALTHY)
        self.assertEqual(self.count(), 2)

    def test_2_declared_copies_give_the_printed_snapshot(self):
        servers = self.cluster.live_servers()
        self.cluster.kill_servers(servers)
        for server in servers:
            self.cluster.start_server(*server, more=["--restored"])
        wait_for("all copies run", self.connected)
        self.wait_status(self.UNHEALTHY, "the cluster has stopped")
        self.run_advice("backup")
        self.cluster.run_as("operator", "backup", "--verify", str(self.directory / "rescued"))


if __name__ == "__main__":
    unittest.main()
