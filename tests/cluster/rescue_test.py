"""The tools for a broken cluster need less than the service does."""

import os
import subprocess
import unittest

from cluster_case import PATIENCE_S, ClusterCase, wait_for

RECORDS = {f"key {number}".encode(): b"v" * number for number in range(300)}
NOBODY = 65534


def keys_in(backup):
    lines = backup.split(b"\r\n")[5:-6]  # The first and the last command are marks.
    return dict(zip(lines[4::7], lines[6::7]))


class Rescue(ClusterCase):
    local = "pbft"
    sites = 1
    ordering = ("checkpoint_interval = 16",)

    @classmethod
    def start(cls):
        cls.elsewhere = cls.directory / "another disk"
        cls.elsewhere.mkdir()
        cls.cluster.data(0, 3).parent.mkdir()
        cls.cluster.data(0, 3).symlink_to(cls.elsewhere)
        cls.cluster.start()
        wait_for("the gateway listens", lambda: cls.listens(cls.cluster.gateway_ports[0]))
        with cls.redis() as redis:
            for key, value in RECORDS.items():
                redis.command("SET", key, value)

    def backup(self, *more):
        return subprocess.run(
            [self.cluster.steward, "backup", "--cluster", str(self.cluster.file), "--keys",
             str(self.cluster.folder("client-operator")), *more],
            capture_output=True, timeout=PATIENCE_S, check=False)

    def expect_stale_copy(self, result):
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn(b"may be stale", result.stderr)
        self.assertEqual(keys_in(result.stdout), RECORDS)

    def test_backup_without_a_quorum(self):
        self.assertNotIn(b"stale", self.backup().stderr)
        self.wait_equal()
        self.cluster.kill_servers([(0, 1), (0, 2)])
        refused = self.backup()
        self.assertEqual((refused.returncode, refused.stdout), (2, b""))
        self.assertIn(b"--allow-stale", refused.stderr)
        self.expect_stale_copy(self.backup("--allow-stale"))
        for server in (1, 2):
            self.cluster.start_server(0, server)
        self.wait_equal()

    def test_backup_from_a_stopped_server(self):
        data = self.cluster.data(0, 1)
        self.assertIn(b"stop it first", self.backup("--data", str(data)).stderr)
        self.wait_equal()
        self.cluster.stop_server(0, 1)
        before = {file: file.read_bytes() for file in data.iterdir()}
        self.expect_stale_copy(self.backup("--data", str(data)))
        self.assertEqual({file: file.read_bytes() for file in data.iterdir()}, before)
        self.cluster.start_server(0, 1)
        self.wait_equal()

    def test_repair_through_a_symbolic_link(self):
        self.cluster.stop_server(0, 3)
        (self.elsewhere / "CURRENT").unlink()
        if os.geteuid() == 0:
            for path in (self.elsewhere, *self.elsewhere.iterdir()):
                os.chown(path, NOBODY, NOBODY)
        owner = self.elsewhere.stat().st_uid
        self.cluster.start_server(0, 3, more=("--repair",))
        wait_for("it votes", lambda: (now := self.equal()) and not now[0, 3].silent)
        self.assertTrue(self.cluster.data(0, 3).is_symlink())
        self.assertTrue((self.elsewhere / "damaged-1" / "STEWARD").exists())
        self.assertTrue((self.elsewhere / "CURRENT").exists())
        self.assertEqual({path.stat().st_uid for path in self.elsewhere.rglob("*")}, {owner})


class RescueUnderSteward(Rescue):
    wide = "steward"
    top = ("accountability = true",)
    test_backup_without_a_quorum = test_repair_through_a_symbolic_link = None


if __name__ == "__main__":
    unittest.main()
