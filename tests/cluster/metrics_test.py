"""The pages that --http serves, read without a Prometheus server."""

import os
import socket
import subprocess
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S, wait_for
from monitored_case import HttpCase, fetch


def listening_ports(pid):
    sockets = set()
    for descriptor in Path(f"/proc/{pid}/fd").iterdir():
        try:
            sockets.add(os.readlink(descriptor))
        except FileNotFoundError:
            pass  # it has just been closed
    rows = [line.split() for line in Path(f"/proc/{pid}/net/tcp").read_text().splitlines()]
    return {int(row[1].split(":")[1], 16) for row in rows
            if row[3] == "0A" and f"socket:[{row[9]}]" in sockets}


class Pages(HttpCase):
    local = "trusted"
    sites = 1

    def wait_page(self, name, path, status, body):
        wait_for(f"{path} of {name} says {body!r}",
                 lambda: fetch(self.ports[name], path) == (status, body))

    def test_they_count_writes_and_show_nothing_of_them(self):
        with self.redis() as redis:
            redis.command("CLIENT", "SETNAME", "private-name")
            for number in range(20):
                redis.command("SET", f"private-key-{number}", "private-value")
        wait_for("the keys are counted", lambda: self.value("0.3", "steward_keys") == 20)
        for name, series in (
                ("0.0", 'steward_runtime_disk_write_seconds_bucket{le="+Inf"}'),
                ("amsterdam", 'steward_gateway_request_duration_seconds_count{kind="update"}')):
            wait_for(f"{series} has risen", lambda: self.value(name, series) >= 10)
        for name, port in self.ports.items():
            text = fetch(port, "/metrics")[1]
            self.assertIn(f'own_role="{self.targets[name]["role"]}"', text)
            self.assertNotIn("private", text)
            self.assertNotRegex(text, r"(?m)^(?!#|steward_|\Z)")
            self.assertEqual(fetch(port, "/health"), (200, "healthy\n"))
            self.assertEqual(fetch(port, "/ready", method="POST")[0], 405)

    def test_readiness_follows_the_peers(self):
        self.kill("0.0", "0.1", "0.3", "0.4")
        self.wait_page("0.2", "/ready", 503, "not ready: it hears no quorum of its site\n")
        self.wait_page("amsterdam", "/ready", 503,
                       "not ready: it is connected to too few servers\n")
        self.assertEqual(fetch(self.ports["0.2"], "/health")[0], 200)
        for name in "0.0", "0.1", "0.3", "0.4":
            self.start_server(name)
        for name in self.ports:
            self.wait_page(name, "/ready", 200, "ready\n")

    def test_the_port_is_open_only_on_request(self):
        own = self.cluster.server_ports[0, 5]
        self.assertEqual(listening_ports(self.cluster.pid(0, 5)), {own, self.ports["0.5"]})
        self.assertEqual(self.cluster.stop_server(0, 5), 0)
        self.cluster.start_server(0, 5)
        wait_for("it has joined", self.connected)
        self.assertEqual(listening_ports(self.cluster.pid(0, 5)), {own})
        self.kill("0.5")
        self.start_server("0.5")
        self.wait_page("0.5", "/ready", 200, "ready\n")

    def test_an_unusable_address_ends_the_process(self):
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        server = ["server", "--keys", self.cluster.folder("server-0-3"), "--server", "3", "--data",
                  self.directory / "unused"]
        gateway = ["gateway", "--keys", self.cluster.folder("client-operator"), "--client",
                   "operator", "--port", "0"]
        for words in server, gateway:
            for address, code, reason in ("host", 3, "is no address"), (taken, 1, "port is taken"):
                done = subprocess.run(
                    [self.cluster.steward, *words, "--cluster", self.cluster.file, "--site", "0",
                     "--http", str(address)],
                    capture_output=True, text=True, timeout=PATIENCE_S, check=False)
                self.assertIn(reason, done.stderr)
                self.assertEqual(done.returncode, code)


class OwnService(HttpCase):
    sites = 1

    @classmethod
    def start_server(cls, name):
        super().start_server(name, program=[os.environ["COUNTER"], "server"])

    def test_a_server_built_on_the_library_has_the_pages(self):
        self.assertEqual(self.value("0.0", "steward_config_sites"), 1)


if __name__ == "__main__":
    unittest.main()
