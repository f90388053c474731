"""What processes tell systemd and its journal, `steward ready`, keys that a group may access, and
the unit that takes snapshots."""

import json
import os
import re
import shlex
import shutil
import subprocess
import time
import unittest
from pathlib import Path

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, ClusterCase, wait_for
from demolib.cluster import free_ports
from fake_systemd import Unit
from monitored_case import HttpCase

UNITS = Path(__file__).resolve().parents[2] / "packaging/systemd"
NAME = r"amsterdam-[0-9a-f]{8}"


def steward(*arguments, **variables):
    return subprocess.run([os.environ["STEWARD"], *arguments], capture_output=True, text=True,
                          timeout=2 * PATIENCE_S, env={**os.environ, **variables})


class UnitCase(ClusterCase):
    sites = 1

    def unit(self, *command, **variables):
        unit = Unit(list(command), **variables)
        self.addCleanup(unit.stop)
        return unit

    def server(self, number, *more, data=None, program=None, **variables):
        cluster = self.cluster
        program = program or (cluster.steward, "server")
        return self.unit(*program, "--cluster", cluster.file, "--site=0",
                         f"--server={number}", "--keys", cluster.folder(f"server-0-{number}"),
                         "--data", data or cluster.data(0, number), *more, **variables)


class OneServer(UnitCase):
    """Each test starts the server itself."""

    @classmethod
    def start(cls):
        cls.cluster.start_server(0, 0)  # This founds the cluster.
        cls.cluster.stop_server(0, 0)

    @classmethod
    def connected(cls):
        return True

    def gateway(self, *more, **variables):
        cluster = self.cluster
        return self.unit(cluster.steward, "gateway", "--cluster", cluster.file, "--site=0", "--keys",
                         cluster.folder("client-gateway-amsterdam"), "--client=gateway-amsterdam",
                         *more, **variables)

    def test_status_and_watchdog_need_no_http(self):
        gateway = self.gateway(STEWARD_WATCHDOG_SEC="300")
        gateway.wait_status("^not ready: it is connected to too few servers; gateway-amsterdam")
        gateway.wait_keep_alives(1)
        server = self.server(0, STEWARD_WATCHDOG_SEC="300")
        port = self.cluster.server_ports[0, 0]
        server.wait_status(rf"^ready; {NAME} \(0\.0 at 127\.0\.0\.1:{port}\) in epoch 0$")
        server.wait_keep_alives(1)
        gateway.wait_status(r"^ready; gateway-amsterdam \(at 127\.0\.0\.1:\d+\) in epoch 0$")
        for unit in (gateway, server):
            self.assertEqual(unit.stop(), 0)
            self.assertEqual(unit.messages[0], "WATCHDOG_USEC=300000000")
            self.assertIn("READY=1", unit.messages)
            self.assertRegex(unit.status(), "^stopped; ")
            self.assertRegex(unit.journal[-1], "^<6>.* I .*: stopped$")
            for line in unit.journal:
                self.assertRegex(line, r"^(<6>\S+ I|<4>\S+ W) ")

    def test_it_arms_no_watchdog_unasked_or_against_the_operator(self):
        for variables in ({}, {"STEWARD_WATCHDOG_SEC": "0"},
                          {"STEWARD_WATCHDOG_SEC": "300", "WATCHDOG_USEC": "400000"},
                          {"STEWARD_WATCHDOG_SEC": "300", "WATCHDOG_USEC": str(2**64 - 1)}):
            with self.subTest(variables):
                gateway = self.gateway(**variables)
                gateway.wait_keep_alives(2)
                gateway.stop()
                self.assertNotIn("WATCHDOG_USEC", "".join(gateway.messages))

    def test_a_warning_has_its_priority_in_the_journal_only(self):
        file = self.directory / "log"
        for more, variables, begins in (((), {}, "<4>2"), ((), {"JOURNAL_STREAM": "1:1"}, "2"),
                                        (("--log-file", file), {}, "2")):
            server = self.server(0, *more, STEWARD_WATCHDOG_SEC="soon", **variables)
            server.wait_keep_alives(1)
            server.stop()
            first = file.read_text() if more else server.journal[0]
            self.assertRegex(first, rf"^{begins}\S+ W .*there is no watchdog")

    def test_every_line_of_the_last_error_is_an_error(self):
        for argument, code in (("--cache=a\nREADY=1", 3), ("--no-such-option", 128)):
            server = self.server(0, argument)
            self.assertEqual(server.wait(), code)
            self.assertEqual([line[:3] for line in server.journal], ["<3>", "<3>"])
            self.assertRegex(server.status(), rf"^exited: [^\n]*{argument[:7]}[^\n]*$")

    def test_a_link_out_of_the_sandbox_is_not_tried_again(self):
        link = self.directory / "link"
        link.symlink_to(self.directory / "hidden")
        server = self.server(0, data=link, STATE_DIRECTORY=str(self.directory))
        self.assertEqual(server.wait(), 3)
        self.assertIn(f"BindPaths={self.directory}/hidden", server.status())
        shutil.copytree(self.cluster.data(0, 0), self.directory / "hidden")
        self.server(0, data=link, STATE_DIRECTORY=str(self.directory)).wait_status("^ready")

    def test_ready_asks_a_port(self):
        port = str(free_ports(1)[0])
        self.assertEqual(steward("ready", "--http", port).returncode, 2)
        self.gateway("--http", port).wait_status("too few servers")
        done = steward("ready", "--http", port)
        self.assertEqual((done.returncode, done.stdout),
                         (5, "not ready: it is connected to too few servers\n"))
        self.server(0)
        done = steward("ready", "--http", f"localhost:{port}", "--timeout", str(PATIENCE_S))
        self.assertEqual((done.returncode, done.stdout), (0, "ready\n"))
        self.assertEqual(steward("ready", "--http", "no port").returncode, 3)

    def test_ready_asks_about_all_units(self):
        systemctl = self.directory / "systemctl"
        systemctl.write_text('#!/bin/sh\nprintf "%s" "$UNITS"\n')
        systemctl.chmod(0o755)
        ready = ("active", "enabled", "ready; a", 0)
        for code, *units in ((0, ready, ready), (2,), (2, ("failed", "enabled", "exited: b", 4)),
                             (5, ready, ("active", "enabled", "not ready: it lags; b", 0)),
                             (5, ready, ("active", "enabled", "", 0)),
                             (5, ready, ("inactive", "enabled", "", 0)),
                             (5, ready, ("activating", "enabled", "ready; b", 9)),
                             (0, ready, ("inactive", "disabled", "", 0)),
                             (0, ready, ("failed", "enabled", "exited: removed", 6))):
            shown = "\n".join("Id=steward-server@0-{}.service\nActiveState={}\nUnitFileState={}\n"
                              "StatusText={}\nExecMainStatus={}\n".format(number, *unit)
                              for number, unit in enumerate(units))
            done = steward("ready", PATH=str(self.directory), UNITS=shown)
            self.assertEqual(done.returncode, code, units)
            for unit in units:
                self.assertIn(unit[2], done.stdout)


class GroupKeys(UnitCase):
    local = "pbft"
    crypto = ('scheme = "bls12-381"',)

    @unittest.skipUnless(os.geteuid() == 0, "only root gives files away")
    def test_a_share_is_renewed_on_a_volume_of_a_group(self):
        cluster, group = self.cluster, 4321
        cluster.stop_server(0, 0)
        keys, data = cluster.folder("server-0-0"), cluster.data(0, 0)
        for path in (self.directory, cluster.file, keys.parent, keys, *keys.iterdir(), data.parent,
                     data, *data.rglob("*")):
            os.chown(path, 0, group)
            path.chmod(0o2770 if path.is_dir() else 0o660)
        refused = steward("keys", "verify", keys, "--group-keys")
        self.assertIn("only to a group of this process", refused.stdout + refused.stderr)
        program = ["setpriv", "--reuid=1234", "--regid=1234", f"--groups={group}",
                   "--pdeathsig=KILL", cluster.steward, "server"]
        cluster.start_server(0, 0, program)
        self.assertEqual(wait_for("it refuses its key", lambda: cluster.ended(0, 0)), 3)
        self.assertIn("give --group-keys", cluster.log(0, 0))
        cluster.start_server(0, 0, program, more=["--group-keys"])
        self.wait_equal()
        cluster.refresh_keys(0)
        share = keys / "site.share"
        wait_for("the file is renewed", lambda: json.loads(share.read_text())["epoch"] == 1)
        self.assertEqual(share.stat().st_mode & 0o007, 0)
        cluster.stop_server(0, 0)
        cluster.start_server(0, 0, ["env", "STEWARD_GROUP_KEYS=1", *program])
        self.wait_equal()


class Backup(HttpCase):
    sites = 1

    @classmethod
    def start(cls):
        shutil.rmtree(cls.cluster.keys)
        cls.cluster.make_keys("--auditor=vault")
        super().start()

    def run_unit(self, options=""):
        """Runs the unit's command with the test's directory in place of its two folders."""
        unit = (UNITS / "steward-backup@.service").read_text().replace("\\\n", "")
        command = re.search(r"(?m)^ExecStart=(.*)", unit)[1].replace("%i", "vault")
        for old, new in (("%%", "%"), ("$$", "$"), ("/etc/steward/cluster.toml", self.cluster.file),
                         ("/var/lib/steward", self.directory)):
            command = command.replace(old, str(new))
        path = f"{Path(self.cluster.steward).parent}:{os.defpath}"
        return subprocess.run(shlex.split(command), env={"PATH": path, "OPTIONS": options},
                              capture_output=True, text=True, timeout=2 * PATIENCE_S)

    def test_the_unit_takes_a_dated_snapshot_whose_time_the_servers_export(self):
        snapshots = self.directory / "backup-vault/snapshots"
        shutil.copytree(self.cluster.folder("client-vault"), snapshots.with_name("keys"))
        snapshots.mkdir()
        self.write(1)
        self.assertNotEqual(self.run_unit("--site nowhere").returncode, 0)
        self.assertEqual(self.value("0.0", "steward_last_snapshot_seconds"), 0)
        before = time.time()
        done = self.run_unit()
        self.assertEqual(done.returncode, 0, done.stderr)
        taken = wait_for("the time is exported",
                         lambda: self.value("0.0", "steward_last_snapshot_seconds"))
        self.assertTrue(int(before) <= taken <= time.time(), taken)
        (snapshot,) = snapshots.iterdir()
        self.assertRegex(snapshot.name, r"^\d{8}T\d{6}Z$")
        self.assertIn("is intact", self.cluster.run_as("vault", "backup", "--verify", snapshot))

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd is not installed")
    def test_systemd_accepts_the_units(self):
        done = subprocess.run(["systemd-analyze", "verify", "--man=no", "steward-backup@vault.service",
                               "steward-backup@vault.timer"], capture_output=True, text=True,
                              env={**os.environ, "SYSTEMD_UNIT_PATH": f"{UNITS}:"}, timeout=PATIENCE_S)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("steward", done.stderr)


class Removal(UnitCase):
    cluster_type = ChangingCluster
    local = "pbft"

    def test_the_status_follows_a_removal(self):
        for number in (2, 3):
            self.cluster.stop_server(0, number)
        removed, moved = self.server(2, STEWARD_REMOVED_EXIT_CODE="6"), self.server(3)
        removed.wait_status("^ready")
        moved.wait_status("^ready")
        name = re.search(NAME, moved.status())[0]
        self.cluster.change("cluster remove-server", "--site=0", "--server=2", "--faults=0")
        moved.wait_status(rf"^ready; {name} \(0\.2 at .*\) in epoch 1$")
        for unit, code in ((removed, 6), (None, 0), (None, 7)):
            unit = unit or self.server(2, *([f"--removed-exit-code={code}"] if code else []))
            self.assertEqual(unit.wait(), code)
            self.assertRegex(unit.status(), "^exited: this server has been removed")


if __name__ == "__main__":
    unittest.main()
