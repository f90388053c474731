"""Servers, gateways and commands on machines with names, addresses and an installed cluster. The tests
run in namespaces of their own, with a private network, /etc and /var/lib."""

import hashlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import die_with_parent, free_ports

OK, ERROR, NO_CONNECTION, BAD_INPUT, BAD_ARGUMENTS = 0, 1, 2, 3, 128
STEWARD = os.environ["STEWARD"]
SERVER = (STEWARD, "server")
TRUSTED_NODE = (str(Path(STEWARD).with_name("steward-trusted")),)
GATEWAY = (STEWARD, "gateway", "--site", "home", "--client", "gateway-home")
ADDRESSES = {f"n{i}": f"10.9.0.{i + 1}" for i in range(6)}
INSIDE = "STEWARD_TEST_NAMESPACES_OF"


def system(*command):
    subprocess.run(command, check=True, timeout=PATIENCE_S)


def setUpModule():
    outer = os.environ.get(INSIDE, "").split()
    if not outer or any(one in outer for one in namespaces()):
        raise RuntimeError("run this file as a program, so that it gets its own namespaces")
    kept = {name: Path("/etc", name).read_bytes() for name in ("passwd", "group", "ld.so.cache")}
    for folder in "/etc", "/var/lib":
        system("mount", "-t", "tmpfs", "none", folder)
    for name, content in {**kept, "nsswitch.conf": b"hosts: files\n"}.items():
        Path("/etc", name).write_bytes(content)
    system("ip", "link", "set", "lo", "up")


def namespaces():
    return [os.readlink(f"/proc/self/ns/{kind}") for kind in ("mnt", "net")]


def run(*command, **variables):
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=PATIENCE_S, check=False, env={**os.environ, **variables})


class Installed(unittest.TestCase):
    """All archives of a site with three trusted nodes and three executors are unpacked here."""

    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="steward-test-")))
        for address in ADDRESSES.values():
            system("ip", "address", "replace", f"{address}/32", "dev", "lo")
        self.name_hosts()
        self.port, self.gateway_port, self.other_port = free_ports(3)
        self.expect(run(STEWARD, "init", "--site", "home=n0,n1,n2/n3,n4,n5", f"--port={self.port}",
                        f"--gateway-port={self.gateway_port}", "--out", self.directory / "out"), OK)
        for folder in "/etc/steward", "/etc/systemd", "/var/lib/steward":
            self.addCleanup(shutil.rmtree, folder, ignore_errors=True)
        for archive in (self.directory / "out").glob("*.tar"):
            system("tar", "-C", "/", "--no-same-owner", "-xf", archive)

    def name_hosts(self, **changed):
        lines = [f"{address} {name}\n" for name, address in {**ADDRESSES, **changed}.items()]
        Path("/etc/hosts.new").write_text("127.0.0.1 localhost\n" + "".join(lines))
        Path("/etc/hosts.new").rename("/etc/hosts")

    def edit_cluster(self, old, new):
        file = Path("/etc/steward/cluster.toml")
        self.assertIn(old, file.read_text())
        file.write_text(file.read_text().replace(old, new))

    def expect(self, result, code, *words):
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        for word in words:
            self.assertIn(word, result.stdout + result.stderr)

    def member(self, server):
        program = TRUSTED_NODE if server in ("n0", "n1", "n2", "0") else SERVER
        return *program, "--site", "home", "--server", server, "--data", self.directory / server

    def start(self, *command):
        """Returns the file of its log, once it listens."""
        descriptor, name = tempfile.mkstemp(dir=self.directory)
        process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=descriptor,
                                   preexec_fn=die_with_parent)
        os.close(descriptor)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        log = Path(name)
        wait_for("it listens", lambda: "is listening" in log.read_text() or process.poll())
        self.assertIsNone(process.poll(), log.read_text())
        return log

    def found(self):
        self.expect(run(STEWARD, "cluster", "found"), OK)
        wait_for("the cluster works", lambda: run(STEWARD, "status").returncode == OK)

    def wait_for_logs(self, logs, text):
        wait_for(f"the logs say '{text}'", lambda: all(text in log.read_text() for log in logs))

    def test_commands_need_neither_paths_nor_numbers(self):
        logs = [self.start(*self.member(name)) for name in ADDRESSES] + [self.start(*GATEWAY)]
        self.assertRegex(logs[4].read_text(), r" I server home-\w{8}: ")
        self.assertIn(f"listening on 10.9.0.5:{self.port} (n4)", logs[4].read_text())
        self.assertFalse([log for log in logs if "loopback" in log.read_text()])
        self.found()
        self.assertTrue(Path("/etc/steward/cluster.founded").exists())
        self.expect(run(STEWARD, "maxmemory", "--site", "home", "1MiB"), OK)
        self.expect(run(STEWARD, "maxmemory", "--client", "gateway-home"), OK, "1048576")
        self.expect(run(STEWARD, "rules", "--site", "home"), OK)
        self.expect(run(STEWARD, "backup", "--site", "home"), OK, "0 keys")
        self.expect(run(STEWARD, "gone", "--site", "home", "--server", "n1"), BAD_INPUT,
                    f"(0.1 at n1:{self.port}) answers")

    def test_a_name_finds_the_installed_key_folder(self):
        keys = json.loads(Path("/var/lib/steward/server-0-3/keys/cluster.pub").read_text())["sites"][0]
        names = ["home-" + hashlib.sha256(bytes.fromhex(key)).hexdigest()[:8]
                 for key in keys["servers"] + keys["executors"]]
        for number in 4, 5:
            Path(f"/var/lib/steward/server-0-{number}").rename(f"/var/lib/steward/server-{names[number]}")
        for number, program in (0, TRUSTED_NODE), (3, SERVER), (4, SERVER):
            log = self.start(*program, "--server", names[number], "--data", self.directory / str(number))
            self.assertIn(f"server {names[number]}: ", log.read_text())
        self.assertIn(f"server {names[5]}: ", self.start(*self.member("5")).read_text())
        self.expect(run(*SERVER, "--server", names[1], "--data", self.directory / "unused"),
                    BAD_INPUT, "start it with `steward-trusted`")

    def test_a_server_moves_to_a_name_of_253_characters(self):
        name = ".".join(["a" * 63] * 3 + ["b" * 61])
        self.name_hosts(**{name: ADDRESSES["n4"]})
        logs = [self.start(*self.member(one)) for one in ADDRESSES]
        gateway = self.start(*GATEWAY, "--http", f"{name}:{self.other_port}")
        self.found()
        self.expect(run(STEWARD, "cluster", "move-server", "--site=home", "--server=4", "--address",
                        f"{name}:{self.port}", "--allow-long-hosts"), OK)
        self.wait_for_logs(logs[4:5], f"({name})")
        self.wait_for_logs([gateway], "in epoch 1")
        wait_for("the cluster works", lambda: run(STEWARD, "status").returncode == OK)
        self.expect(run(STEWARD, "cluster", "set", "timeouts.fair=9s", "--dry-run"), OK)

    def test_a_name_of_254_characters_is_too_long(self):
        for option in "--listen", "--http":
            self.expect(run(*self.member("n4"), option, f"{'a.' * 126}aa:{self.other_port}"), ERROR,
                        "at most 253 characters")

    def test_every_command_with_a_site_looks_up_its_name(self):
        for verb in ("server", "gateway --client gateway-home", "gone", "cut", "rules", "maxmemory",
                     "backup", "keys refresh", "keys redeal", "graph wrote", "graph archive",
                     "graph export"):
            self.expect(run(STEWARD, *verb.split(), "--site", "hom"), BAD_INPUT, "one of home")

    def test_options_and_variables_come_before_the_defaults(self):
        for option, variable in ("--cluster", "STEWARD_CLUSTER"), ("--keys", "STEWARD_KEYS"):
            self.expect(run(STEWARD, "status", **{variable: "/none/a"}), BAD_INPUT, "/none/a")
            self.expect(run(STEWARD, "status", option, "/none/b", **{variable: "/none/a"}),
                        BAD_INPUT, "/none/b")

    def test_a_machine_without_the_key_or_without_a_cluster(self):
        shutil.rmtree("/etc/steward/client-operator")
        self.expect(run(STEWARD, "status"), BAD_INPUT, "/etc/steward/client-operator",
                    "on the machine that has this key", "--keys")
        shutil.rmtree("/etc/steward")
        self.expect(run(STEWARD, "status"), BAD_ARGUMENTS, "--cluster is required")

    def test_install_and_uninstall_tell_systemd(self):
        system("mount", "-t", "tmpfs", "none", "/run")
        self.addCleanup(system, "umount", "/run")
        Path("/run/systemd/system").mkdir(parents=True)
        with open("/etc/passwd", "a") as users:
            users.write("steward:x:0:0::/:/bin/false\n")
        calls, stand_in = self.directory / "calls", self.directory / "systemctl"
        stand_in.write_text(f'#!/bin/sh\necho "$*" >> {calls}\n[ "$1" != "$FAILS" ]\n')
        stand_in.chmod(0o755)

        def calls_of(code, words, *arguments, fails="is-failed"):
            calls.write_text("")
            self.expect(run(STEWARD, *arguments, PATH=str(self.directory), FAILS=fails), code, words)
            return calls.read_text().splitlines()

        install = "install", self.directory / "out/host-n3.tar"
        unit = "steward-server@0-3.service"
        start = ["daemon-reload", "enable --quiet --now steward.target", f"is-active --quiet {unit}"]
        self.assertEqual(calls_of(OK, "Nothing was started", *install, "--no-start"), [])
        self.assertEqual(calls_of(OK, f"{unit} is running", *install), start)
        calls_of(ERROR, f"journalctl -u {unit}", *install, fails="is-active")
        Path("/etc/steward/server-home-00000000.env").write_text(f"ADDRESS=n3:{self.port}\n")
        self.assertEqual(calls_of(OK, "stopped and disabled", *install),
                         ["stop steward-server@home-00000000.service", *start])
        uninstall = "uninstall", "--server=0-3", "--force"
        calls_of(ERROR, "has failed", *uninstall, fails="stop")
        self.assertTrue(Path("/var/lib/steward/server-0-3/keys").exists())
        self.assertEqual(calls_of(OK, "is uninstalled", *uninstall),
                         [f"stop {unit}", f"is-failed --quiet {unit}", "daemon-reload"])

    def test_status_says_that_nobody_answers(self):
        result = run(STEWARD, "status")
        self.expect(result, NO_CONNECTION, "! no server answers: start the servers")
        self.assertNotIn("reads go on", result.stdout)
        self.assertEqual(len(json.loads(run(STEWARD, "status", "--json").stdout)["problems"]), 1)

    def test_a_name_that_leads_to_the_loopback(self):
        self.name_hosts(n0="127.0.1.1", n3="127.0.1.3")
        for command, address, option in (
                (self.member("n0"), f"127.0.1.1:{self.port} (n0)", "--listen"),
                (self.member("n3"), f"127.0.1.3:{self.port} (n3)", "--listen"),
                ((*GATEWAY, "--host", "n0"), f"127.0.1.1:{self.gateway_port} (n0)", "--host")):
            said = self.start(*command).read_text()
            self.assertIn(f"on {address}", said)
            self.assertRegex(said, f" W .* is a loopback address .*/etc/hosts, or give {option}")
        said = self.start(*GATEWAY, "--host", "localhost").read_text()
        self.assertNotIn("loopback", said)

    def test_listen_overrides_the_name(self):
        self.name_hosts(n0="127.0.1.1")
        said = self.start(*self.member("n0"), "--listen", "10.9.0.1").read_text()
        self.assertIn(f"listening on 10.9.0.1:{self.port},", said)
        self.assertNotIn("loopback", said)
        self.name_hosts()
        servers = json.loads(run(STEWARD, "status", "--json").stdout)["servers"]
        self.assertTrue(servers[0]["reachable"])
        self.start(*self.member("n3"), "--listen", f"0.0.0.0:{self.other_port}")
        self.assertTrue(ClusterCase.listens(self.other_port))
        for wrong, reason in ("127.0.0.010", "ambiguous"), ("n4:0", "port"), ("n4:x", "not an IP"):
            self.expect(run(*self.member("n4"), "--listen", wrong), BAD_INPUT, "--listen", reason)

    def test_a_gateway_listens_on_the_loopback_by_default(self):
        self.edit_cluster('gateway_host = "127.0.0.1"\n', "")
        self.assertIn(f"clients on 127.0.0.1:{self.gateway_port}", self.start(*GATEWAY).read_text())

    def test_only_the_command_line_opens_a_gateway_to_anybody(self):
        self.edit_cluster('gateway_host = "127.0.0.1"', 'gateway_host = "n0"')
        self.edit_cluster("site_faults", "open_gateways = true\nsite_faults")
        self.expect(run(*GATEWAY), BAD_INPUT, "10.9.0.1", "--password-file", "--unprotected")
        self.edit_cluster("open_gateways = true", "open_gateways = false")
        self.assertRegex(self.start(*GATEWAY, "--unprotected").read_text(), " W .*anybody who")
        passwords = self.directory / "passwords"
        passwords.touch(0o600)
        passwords.write_text("secret\n")
        log = self.start(*GATEWAY, f"--port={self.other_port}", "--password-file", passwords)
        self.assertIn(f"clients on 10.9.0.1:{self.other_port}", log.read_text())

    def test_an_address_of_another_machine(self):
        self.edit_cluster('gateway_host = "127.0.0.1"', 'gateway_host = "n0"')
        system("ip", "address", "delete", "10.9.0.1/32", "dev", "lo")
        self.expect(run(*GATEWAY), ERROR, "does not have that address", "gateway_host", "--host")
        # This may pass, so a supervisor is to try again.
        self.expect(run(*self.member("n0"), STEWARD_DAMAGE_EXIT_CODE="4"), ERROR,
                    "does not have that address", "--listen")

    def test_an_address_that_goes_and_a_name_that_moves(self):
        logs = [self.start(*self.member("n0")),
                self.start(*GATEWAY, "--host", "n0", "--unprotected")]
        system("ip", "address", "delete", "10.9.0.1/32", "dev", "lo")
        self.wait_for_logs(logs, "no longer has the address 10.9.0.1")
        system("ip", "address", "add", "10.9.0.1/32", "dev", "lo")
        self.wait_for_logs(logs, "is an address of this process again")
        self.name_hosts(n0="10.9.0.2")
        self.wait_for_logs(logs, "n0 now leads to 10.9.0.2:")

    def test_a_bad_address_is_warned_of(self):
        self.edit_cluster('"n0:', '"0.0.0.0:')
        self.expect(run(STEWARD, "keygen", "--out", self.directory / "keys"), OK,
                    "site[0].servers[0]", "all addresses of a machine")
        self.wait_for_logs([self.start(*self.member("0"))], "all addresses of a machine")


if __name__ == "__main__":
    if INSIDE not in os.environ:
        os.environ[INSIDE] = " ".join(namespaces())
        os.execvp("unshare", ["unshare", "--map-root-user", "--mount", "--net", sys.executable, "-B",
                              *sys.argv])
    unittest.main()
