"""A gateway, a library client and a command whose key has been disabled say so."""

import contextlib
import os
import socket
import socketserver
import subprocess
import threading
import unittest
from pathlib import Path

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for
from demolib.cluster import die_with_parent, free_ports
from monitored_case import fetch

BAD_INPUT = 3


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections on to a server. While it is cut, the server's bytes are lost."""

    daemon_threads = True

    def __init__(self, port: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target = ("127.0.0.1", port)
        self.is_cut = False
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address) -> None:
        if self.is_cut:
            return
        with contextlib.suppress(OSError), socket.create_connection(self.target) as server:
            threading.Thread(target=self._copy, args=(request, server, False), daemon=True).start()
            self._copy(server, request, True)

    def _copy(self, source: socket.socket, sink: socket.socket, is_answer: bool) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not (is_answer and self.is_cut):
                    sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)


class DisabledCase(ClusterCase):
    cluster_type = ChangingCluster
    sites = 1
    clients = ("running", "cut-off", "late", "library", "watching")

    def own_file(self, name: str, port: int = 0) -> Path:
        """A copy of the cluster file, beside which there is no chain file yet."""
        file = self.directory / f"{name}.toml"
        server = self.cluster.server_ports[0, 0]
        file.write_text(self.cluster.file.read_text().replace(f":{server}", f":{port or server}"))
        return file

    def command(self, verb: str, client: str, file: Path) -> list[str]:
        return [self.cluster.steward, *verb.split(), "--cluster", str(file), "--client", client,
                "--keys", str(self.cluster.folder(f"client-{client}"))]

    def start_gateway(self, client: str, file: Path, *more: str) -> Redis:
        (port,) = free_ports(1)
        with open(file.with_suffix(".log"), "w") as log:
            gateway = subprocess.Popen(
                [*self.command("gateway", client, file), "--site=0", f"--port={port}", *more],
                stderr=log, preexec_fn=die_with_parent)
        self.addCleanup(gateway.wait)
        self.addCleanup(gateway.kill)
        wait_for("the gateway listens", lambda: self.listens(port))
        redis = self.enterContext(Redis("127.0.0.1", port, timeout_s=PATIENCE_S))
        redis.command("SET", client, "0")
        return redis

    def disable(self, client: str) -> int:
        return int(self.cluster.ask("client disable", client)["epoch"])

    def expect_refusals(self, redis: Redis, client: str) -> None:
        for command in ("GET", client), ("INCR", client):
            with self.assertRaisesRegex(ReplyError, f"^NOPERM client '{client}' has been disabled.*"
                                                    "steward client add"):
                redis.command(*command)


class CutOff(DisabledCase):
    """It has its own cluster, because only the cluster file of epoch 0 can name the relay."""

    def test_a_cut_off_gateway_reports_a_sent_write_as_unknown(self) -> None:
        relay = self.enterContext(Relay(self.cluster.server_ports[0, 0]))
        self.addCleanup(relay.shutdown)
        file = self.own_file("cut-off", relay.server_address[1])
        redis = self.start_gateway("cut-off", file)
        relay.is_cut = True
        redis.send([("INCR", "cut-off")])
        with self.redis() as other:
            wait_for("the write is executed", lambda: other.command("GET", "cut-off") == b"1")
        epoch = self.disable("cut-off")
        self.cluster.change("client add", "newer")
        relay.is_cut = False
        self.assertRegex(str(redis.receive(1)[0]), "^UNKNOWN .*has been disabled")
        self.expect_refusals(redis, "cut-off")
        self.assertIn(f"in epoch {epoch}, client", file.with_suffix(".log").read_text())
        self.assertNotIn(b"newer", file.with_suffix(".chain").read_bytes())


class SiteDown(DisabledCase):
    sites = 3

    def test_a_gateway_learns_it_from_another_site(self) -> None:
        redis = self.start_gateway("running", self.own_file("running"), "--stay")
        self.cluster.kill_server(0, 0)
        self.disable("running")
        self.expect_refusals(redis, "running")


class Connected(DisabledCase):
    def test_a_running_gateway_tells_its_clients_its_log_and_its_probe(self) -> None:
        (http,) = free_ports(1)
        file = self.own_file("running")
        redis = self.start_gateway("running", file, f"--http={http}")
        self.disable("running")
        self.expect_refusals(redis, "running")
        self.assertIn("'running' has been disabled", file.with_suffix(".log").read_text())
        wait_for("/ready says why", lambda: "has been disabled" in str(fetch(http, "/ready")))

    def test_a_running_dashboard_blames_no_server(self) -> None:
        (port,) = free_ports(1)
        command = self.command("dashboard", "watching", self.own_file("watching"))
        dashboard = self.enterContext(subprocess.Popen(
            [*command, f"--port={port}"], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            preexec_fn=die_with_parent))
        self.addCleanup(dashboard.kill)
        self.assertIn("The dashboard of", dashboard.stdout.readline())
        self.disable("watching")
        wait_for("the page says why", lambda: "has been disabled" in str(fetch(port, "/state.json")))
        self.assertNotIn("does not answer", str(fetch(port, "/state.json")))
        self.assertIn("'watching' has been disabled", dashboard.stderr.readline())

    def test_a_start_with_an_old_chain_fails(self) -> None:
        self.disable("late")
        gateway = f"gateway --site=0 --port={free_ports(1)[0]}"
        for number, verb in enumerate((gateway, "status", "maxmemory", "cluster show")):
            done = subprocess.run(self.command(verb, "late", self.own_file(f"late-{number}")),
                                  text=True, capture_output=True, timeout=PATIENCE_S)
            self.assertEqual(done.returncode, BAD_INPUT, done.stderr)
            self.assertIn("steward: client 'late' has been disabled", done.stderr)

    def test_the_library_says_so(self) -> None:
        self.disable("library")
        done = subprocess.run(
            [os.environ["LIBRARY_CLIENT"], self.own_file("library"),
             self.cluster.folder("client-library"), "library", "0"],
            input="SET\ta\t1\n\nGET\ta\n\n", text=True, capture_output=True, timeout=PATIENCE_S)
        self.assertEqual(done.stdout.count("-client 'library' has been disabled"), 2, done)


if __name__ == "__main__":
    unittest.main()
