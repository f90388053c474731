"""Queues, semaphores and rate limits that need collections, used as their manuals show and through
the gateways of two sites. `tools/setup --soak` installs those that are not from npm."""

import os
import shutil
import signal
import subprocess
import sys
import unittest
from contextlib import suppress
from pathlib import Path

import limits
from cluster_case import PATIENCE_S, wait_for
from demolib.cluster import die_with_parent
from message_case import MessageCase


def kill_with_children(process):
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


class Programs(MessageCase):
    local = "pbft"

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.scripts("--allow", "all")
        cls.near, cls.far = (f"redis://127.0.0.1:{port}/0" for port in cls.cluster.gateway_ports[1:])
        cls.project = shutil.copytree(Path(__file__).with_name("programs"), cls.directory / "programs")
        subprocess.run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"],
                       cwd=cls.project, check=True)

    def spawn(self, url, *command, **options):
        process = self.enterContext(subprocess.Popen(
            command, cwd=self.project, env={**os.environ, "REDIS_URL": url},
            start_new_session=True, preexec_fn=die_with_parent, **options))
        self.addCleanup(kill_with_children, process)
        return process

    def expect_pass(self, *command):
        process = self.spawn(self.near, *command, stdout=subprocess.PIPE, text=True)
        self.assertIn("passed", process.communicate(timeout=PATIENCE_S)[0].splitlines())
        self.assertEqual(process.returncode, 0)

    def expect_clean_end(self, worker):
        worker.terminate()
        self.assertEqual(worker.wait(PATIENCE_S), 0)

    def test_sidekiq(self):
        worker = self.spawn(self.far, "sidekiq", "-r", "./sidekiq_jobs.rb", "-q", "urgent", "-q", "default")
        self.expect_pass("ruby", "sidekiq_producer.rb")
        self.expect_clean_end(worker)
        self.assertEqual(self.connect(2).command("SMEMBERS", "processes"), [])

    def use_celery(self, part):
        worker = self.spawn(self.far, sys.executable, "-m", "celery", "--app=celery_tasks", "worker",
                            "--concurrency=2", "--hostname=far@localhost")
        self.expect_pass(sys.executable, "celery_tasks.py", part)
        self.expect_clean_end(worker)
        self.assertEqual(self.connect(2).command("EXISTS", "celery", "unacked", "unacked_index"), 0)

    def test_celery_tasks(self):
        self.use_celery("tasks")

    def test_celery_workflows(self):
        """Celery alternates SUBSCRIBE and UNSUBSCRIBE, and waits for no confirmation. It misses a
        result if that connection falls behind the tasks."""
        self.use_celery("workflows")

    def test_bee_queue(self):
        self.expect_pass("node", "bee_queue.js", self.near, self.far)

    def test_redis_semaphore(self):
        self.expect_pass("node", "semaphore.js", self.near, self.far)

    def test_the_moving_window_of_limits(self):
        storages = [limits.storage.storage_from_string(url) for url in (self.near, self.far)]
        near, far = map(limits.strategies.MovingWindowRateLimiter, storages)
        hourly = limits.parse("3/hour")
        self.assertTrue(near.hit(hourly, "ann"))
        self.assertEqual(far.get_window_stats(hourly, "ann")[1], 2)
        self.assertEqual([one.hit(hourly, "ann") for one in (far, near, far, near)],
                         [True, True, False, False])
        self.assertEqual([far.test(hourly, user) for user in ("ann", "bob")], [False, True])
        near.clear(hourly, "ann")
        self.assertTrue(far.hit(hourly, "ann"))

        brief = limits.parse("2 per 2 seconds")
        wait_for("the window is full", lambda: not near.hit(brief, "ann"))
        wait_for("the window has moved", lambda: far.hit(brief, "ann"))


if __name__ == "__main__":
    unittest.main()
