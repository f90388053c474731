"""Commands take the permanent names of servers, and logs use them, also after numbers shift."""

import hashlib
import json
import re
import subprocess
import unittest
from typing import NamedTuple

from changing_cluster import ChangingCluster, new_address
from cluster_case import PATIENCE_S, ClusterCase, wait_for

BAD_INPUT, BAD_ARGUMENTS = 3, 128


class Server(NamedTuple):
    name: str
    address: str
    process: str  # as the test's cluster calls it

    def label(self, number: int) -> str:
        return f"{self.name} (0.{number} at {self.address})"


def name_of(public_key: str) -> str:
    return "amsterdam-" + hashlib.sha256(bytes.fromhex(public_key)).hexdigest()[:8]


class ShiftedNumbers(ClusterCase):
    """A site of three servers gets two more and loses its second, so that the later ones move up."""

    cluster_type = ChangingCluster
    local = "paxos"
    sites = 1
    top = ("accountability = true",)
    clients = ("billing", "reports")

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cluster = cls.cluster
        keys = json.loads((cluster.keys / "cluster.pub").read_text())["sites"][0]["servers"]
        cls.servers = [Server(name_of(key), f"127.0.0.1:{cluster.server_ports[0, number]}",
                              f"server-0.{number}") for number, key in enumerate(keys)]
        keys = [cls.start_new_server(3, by_name=True), cls.start_new_server(4, by_name=False)]
        cls.addition = cluster.change("cluster add-server", "--site=0", "--public-key", *keys,
                                      "--address", *(one.address for one in cls.servers[3:]))
        cls.removal = cluster.change("cluster remove-server", "--if-epoch=1", "--server",
                                     cls.servers[1].name.upper())
        cluster.wait_settled(2)

    @classmethod
    def start_new_server(cls, number: int, by_name: bool) -> str:
        """It starts before any change knows it. The result is its public key."""
        folder = cls.cluster.keys / f"server-new{number}"
        numbers = ["--site=0", f"--server={number}"] if by_name else [f"--server=0.{number}"]
        key = subprocess.check_output([cls.cluster.steward, "keys", "new", "--keys", cls.cluster.keys,
                                       "--out", folder, *numbers], text=True).strip()
        server = Server(name_of(key), new_address(), f"new{number}")
        cls.servers.append(server)
        options = (("--keys", cls.cluster.keys, "--server", server.name) if by_name
                   else ("--keys", folder, *numbers))
        cls.cluster._spawn(server.process, "server", *options, "--data", cls.directory / server.process)
        return key

    def said(self, verb: str, *arguments: str, code: int = 0) -> str:
        return self.output(self.cluster.command(verb, *arguments), code)

    def output(self, command: list[str], code: int = 0) -> str:
        done = subprocess.run(command, text=True, capture_output=True, timeout=PATIENCE_S,
                              cwd=self.directory)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def log(self, process: str) -> str:
        return str((self.cluster.logs / f"{process}.log").read_text())

    def test_a_repeated_removal_removes_nobody(self) -> None:
        removed, before = self.servers[1], self.cluster.ask("cluster show")["epoch"]
        for verb in "cluster remove-server", "cluster replace-server", "gone":
            self.assertIn(f"was at {removed.address}, was removed in epoch 2",
                          self.said(verb, "--server", removed.name, code=BAD_INPUT))
        self.assertIn("--if-epoch 1: the cluster is in epoch",
                      self.said("cluster remove-server", "--if-epoch=1", "--site=0", "--server=1",
                                code=BAD_INPUT))
        self.assertEqual(len(self.cluster.wait_settled(before)), 4)

    def test_a_number_that_has_meant_another_server_gets_a_warning(self) -> None:
        for site in "0", "amsterdam":
            said = self.said("cluster remove-server", "--dry-run", "--site", site, "--server=1")
            self.assertIn(f"now means {self.servers[2].label(1)}, but in epoch 1 it meant "
                          f"{self.servers[1].label(1)}", said)
        self.assertIn("it meant", self.said("gone", "--site=0", "--server=1", code=BAD_INPUT))
        for server in "0", self.servers[2].name, self.servers[2].address:
            self.assertNotIn("it meant", self.said("cluster remove-server", "--dry-run", "--site=0",
                                                   "--server", server))

    def test_commands_take_a_name_and_show_it_with_the_address(self) -> None:
        server, label = self.servers[2], self.servers[2].label(1)
        address = new_address()
        self.assertIn(f"~ server {label} becomes server 0.1 at {address}",
                      self.said("cluster move-server", "--dry-run", "--server", server.name,
                                "--address", address))
        self.assertIn(f"- server {label}",
                      self.said("cluster replace-server", "--dry-run", "--server", server.name))
        self.assertIn(f"Nobody waits for server {label}.",
                      self.said("cluster set", "--dry-run", "timeouts.view_change=7s", "--absent",
                                server.name.upper()))
        self.assertIn(f"server {label} answers",
                      self.said("gone", "--server", server.name, code=BAD_INPUT))
        self.assertIn(f"server {label} runs since",
                      self.said("graph wrote", "operator", "--from=2001-01-01", "--server", server.name))
        self.assertIn(f"+ server {self.servers[3].label(3)}", self.addition)
        for said in self.removal, self.said("cluster history"):
            self.assertIn(f"- server {self.servers[1].label(1)}", said)
            self.assertIn(f"~ server {server.label(2)} becomes server 0.1 at", said)
        self.assertRegex(self.said("backup", "--snapshot=snapshot"),
                         r"certified by servers? amsterdam-\w{8} \(0\.\d at 127")
        verify = [self.cluster.steward, "keys", "verify", "--cluster", self.cluster.file]
        said = self.output([*verify, self.cluster.keys])
        self.assertIn(f"  it is {label}\n", said)
        self.assertIn(f"  it is {self.servers[1].name}, which was removed in epoch 2\n", said)

    def test_commands_take_the_number_that_status_prints(self) -> None:
        label = self.servers[2].label(1)
        for verb, *more in (("remove-server",), ("replace-server", "--site=amsterdam"),
                            ("move-server", "--site=0", "--address", new_address())):
            said = self.said(f"cluster {verb}", "--dry-run", "--server=0.1", *more)
            self.assertIn(f"server {label}", said)
            self.assertIn(f"--server 0.1 now means {label}, but in epoch 1 it meant", said)
        self.assertNotIn("it meant", self.said("cluster remove-server", "--dry-run", "--server=0.0"))
        self.assertIn(f"server {label} answers", self.said("gone", "--server=0.1", code=BAD_INPUT))
        self.assertIn(f"server {label} runs since",
                      self.said("graph wrote", "operator", "--from=2001-01-01", "--server=0.1"))

    def test_wrong_numbers_are_refused(self) -> None:
        for unknown in "0.4", "1.0", "0.", ".1", "0.01", "0.1.0", "0.-1", "4294967296.1":
            self.assertIn("no server has that", self.said("cluster remove-server", "--dry-run",
                                                          f"--server={unknown}", code=BAD_INPUT))
        steward, keys = self.cluster.steward, ("--keys", self.cluster.folder("server-0-2"))
        server = [steward, "server", "--cluster", self.cluster.file, *keys, "--data=unused"]
        for command in (self.cluster.command("cluster remove-server", "--dry-run"), server,
                        self.cluster.command("gone"), [steward, "keys", "new", *keys, "--out=unused"]):
            self.assertIn("leave out --site",
                          self.output([*command, "--site=1", "--server=0.2"], BAD_INPUT))
        self.assertIn("give a number", self.output(
            [steward, "keys", "new", *keys, "--out=unused", "--site=0", "--server=x"], BAD_ARGUMENTS))
        self.assertIn("is the key of server 0.2", self.output([*server, "--server=0.1"], BAD_INPUT))

    def test_wrong_names_are_refused(self) -> None:
        name = self.servers[2].name
        for verb, *more in ("cluster remove-server",), ("gone",), ("graph wrote", "operator"):
            for unknown in "amsterdam-00000000", name[:-1]:
                self.assertIn(self.servers[4].label(3),
                              self.said(verb, *more, "--server", unknown, code=BAD_INPUT))
            self.assertIn("belongs to site amsterdam",
                          self.said(verb, *more, "--site=1", "--server", name, code=BAD_INPUT))
        for verb in "cluster remove-server", "gone":
            self.assertIn("--site is required", self.said(verb, "--server=1", code=BAD_ARGUMENTS))
        self.said("gone", code=BAD_ARGUMENTS)
        self.assertIn("was removed in epoch 2",
                      self.said("cluster set", "timeouts.view_change=7s", "--absent",
                                self.servers[1].name, code=BAD_INPUT))

    def test_a_server_refuses_a_name_that_is_not_that_of_its_key(self) -> None:
        server, own = self.servers[2], self.cluster.folder("server-0-2")
        for keys, options, complaint in (
                (own, ["--server", self.servers[0].name], f"is that of server {server.label(1)}"),
                (own, ["--server", server.name.replace("amsterdam", "boston")], "is that of server"),
                (own, ["--server", server.name, "--site=1"], "belongs to site amsterdam"),
                (self.cluster.keys, ["--server=amsterdam-00000000"], "no key of a server with")):
            command = [self.cluster.steward, "server", "--cluster", self.cluster.file, "--keys", keys,
                       "--data=unused", *options]
            self.assertIn(complaint, self.output(command, BAD_INPUT))
        self.assertFalse((self.directory / "unused").exists())

    def test_logs_name_the_right_peer(self) -> None:
        cluster = self.cluster
        watcher, stopped = self.servers[4], self.servers[2]
        epoch = cluster.ask("cluster show")["epoch"]
        cluster.wait_settled(epoch)
        wait_for("all servers are connected",
                 lambda: all(one.connected() for one in cluster.status().values()))
        seen = len(self.log(watcher.process))
        cluster.stop_server(0, 2)
        line = f" W server {watcher.name}: cannot connect to server {stopped.label(1)}, trying on"
        wait_for("a server names its peer", lambda: line in self.log(watcher.process)[seen:])
        gateway = next(cluster.logs.glob("gateway*.log")).stem
        wait_for("the gateway names it",
                 lambda: f"server {stopped.label(1)} cannot be reached" in self.log(gateway))
        cluster._spawn(stopped.process, "server", "--keys", cluster.keys, "--server",
                       stopped.name.upper(), "--data", cluster.data(0, 2))
        cluster.wait_settled(epoch)
        for server in self.servers:
            prefixes = set(re.findall(r"^\S+ [IWE] ([^:]*):", self.log(server.process), re.MULTILINE))
            if server == watcher:  # Its key does not tell its site before a change adds it.
                prefixes.discard("server " + server.name.replace("amsterdam", "?"))
            self.assertEqual(prefixes, {f"server {server.name}"})

    def test_one_change_disables_several_clients(self) -> None:
        epoch = self.cluster.ask("cluster show")["epoch"]
        self.assertIn("no client 'nobody'",
                      self.said("client disable", "billing", "nobody", code=BAD_INPUT))
        change = self.cluster.ask("client disable", "billing", "reports")
        self.assertEqual(change["difference"],
                         ["~ client billing -> disabled", "~ client reports -> disabled"])
        self.cluster.wait_settled(epoch + 1)


class ShiftedSites(ClusterCase):
    cluster_type = ChangingCluster
    local = "single"
    sites = 4

    def complaints(self, verb: str, site: str) -> str:
        command = self.cluster.command(*verb.split(","), "--site", site)
        return subprocess.run(command, text=True, capture_output=True, timeout=PATIENCE_S).stderr

    def test_a_number_that_has_meant_another_site_gets_a_warning(self) -> None:
        self.assertNotIn("it meant", self.cluster.change("cluster remove-site", "--site=1"))
        for verb in "cluster remove-site,--dry-run", "cluster replace-site,--dry-run", "gone":
            self.assertIn("--site 1 now means chennai, but in epoch 0 it meant boston",
                          self.complaints(verb, "1"))
            for site in "0", "chennai":
                self.assertNotIn("it meant", self.complaints(verb, site))


if __name__ == "__main__":
    unittest.main()
