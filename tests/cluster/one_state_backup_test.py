"""An operator's backup as Redis commands is of one moment, and any other needs --key-by-key."""

import resource
import signal
import subprocess
import unittest

from cluster_case import PATIENCE_S
from snapshot_test import SnapshotCase

WARNING = "read one after the other"
JOBS = range(40_000)  # A backup reads such a list in two pages.


def limit_files():
    signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_FSIZE, (4096, 4096))


class OneState(SnapshotCase):
    def copy(self, cluster, *more):
        """Returns the commands, and whether the backup has warned."""
        file = self.directory / "copy"
        said = self.steward(cluster, "backup", "--out", file, *more)
        self.assertIn("leaves out access rules", said)
        return file.read_bytes(), WARNING in said

    def assert_refused(self, cluster, cause, *more):
        file = self.directory / "refused"
        said = self.steward(cluster, "backup", "--out", file, *more, code=3)
        self.assertRegex(said, f"needs {cause}.*--key-by-key")
        self.assertFalse(file.exists())

    def test_jobs_that_move_are_copied_once(self):
        cluster = self.cluster("paxos", "pbft", 1)
        redis = self.enterContext(self.redis(cluster))
        redis.pipeline([("RPUSH", "jobs", *JOBS[first:first + 2000]) for first in JOBS[::2000]])
        self.assert_refused(cluster, "an operator's key", "--client=user")
        before, has_warned = self.copy(cluster, "--client=user", "--key-by-key")
        self.assertTrue(has_warned)
        with subprocess.Popen(self.command(cluster, "backup"), bufsize=0, pipesize=4096,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as backup:
            first = backup.stdout.read(1)  # The full pipe holds it in the first page.
            self.assertEqual(redis.command("LMOVE", "jobs", "taken", "RIGHT", "LEFT"), b"39999")
            rest, remarks = backup.communicate(timeout=PATIENCE_S)
        self.assertEqual(backup.returncode, 0, remarks)
        self.assertIn(b"\n39999\r", before)
        self.assertTrue(first + rest == before)

        folder = self.directory / "full"
        folder.mkdir()
        failed = subprocess.run(self.command(cluster, "backup", "--out", folder / "copy"), text=True,
                                preexec_fn=limit_files, capture_output=True, timeout=PATIENCE_S)
        self.assertEqual(failed.returncode, 1, failed.stderr)
        self.assertRegex(failed.stderr, "a temporary file in .*full.*--key-by-key")
        self.assertEqual(list(folder.iterdir()), [])

    def assert_both_ways_agree(self, cluster, *expected):
        commands, has_warned = self.copy(cluster)
        self.assertFalse(has_warned)
        self.assertEqual(self.copy(cluster, "--key-by-key"), (commands, True))
        for word in expected:
            self.assertIn(word, commands)

    def test_a_cluster_with_the_graph_before_and_after_a_restore(self):
        graph = ("accountability = true",)
        old = self.cluster("paxos", "single", 1, graph)
        commands, has_warned = self.copy(old, "--key-by-key")
        self.assertIn(b"steward-backup-end keys=0 ", commands)
        self.assertTrue(has_warned)
        with self.redis(old) as redis:
            redis.command("SET", "key", "v" * 100_000, "PXAT", 4_000_000_000_000)
        self.assert_both_ways_agree(old, b"PXAT")
        self.steward(old, "backup", "--snapshot", self.snapshot)
        old.stop()
        new = self.cluster("paxos", "single", 1, graph)
        self.steward(new, "restore", self.snapshot)
        with self.redis(new) as redis:
            redis.command("SADD", "set", *range(3000))
        self.assert_both_ways_agree(new, b"PXAT", b"SADD")


if __name__ == "__main__":
    unittest.main()
