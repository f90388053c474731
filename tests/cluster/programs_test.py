"""Queues, semaphores and rate limits that need collections, used as their manuals show and through
the gateways of two sites. `tools/setup --soak` installs those that are not from npm."""

import os
import shutil
import signal
import subprocess
import sys
import time
import unittest
from contextlib import suppress
from functools import partial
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
    topology = ("shape = true", 'wide_latency = "1ms"')
    clients = ("staying",)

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

    def enqueue_notes(self, first, end):
        self.expect_pass(sys.executable, "-c", "from celery_tasks import note\n"
                         f"for n in range({first}, {end}): note.delay(n)\nprint('passed')")
        self.expect_pass("ruby", "-r", "./sidekiq_jobs.rb", "-e",
                         f"({first}...{end}).each {{ |n| Note.perform_async(n) }}; puts 'passed'")

    def notes(self, program):
        file = self.project / f"{program}.notes"
        return sorted(map(int, file.read_text().split())) if file.exists() else []

    def test_workers_lose_no_job_while_their_site_is_cut_off_for_three_minutes(self):
        port = self.cluster.start_gateway(2, "staying", "--stay")
        self.addCleanup(self.cluster.kill_gateway, "staying")
        redis, far = self.connect(port=port), f"redis://127.0.0.1:{port}/0"
        start_celery = partial(self.spawn, far, sys.executable, "-m", "celery",
                               "--app=celery_tasks", "worker")
        self.enqueue_notes(0, 100)
        sidekiq, celery = self.spawn(far, "sidekiq", "-r", "./sidekiq_jobs.rb"), start_celery()
        wait_for("both have begun", lambda: self.notes("sidekiq") and self.notes("celery"))
        self.cluster.cut(2)
        self.addCleanup(self.cluster.cut, 2, heal=True)
        self.enqueue_notes(100, 300)
        time.sleep(180)
        self.cluster.cut(2, heal=True)
        wait_for("Sidekiq has run all jobs", lambda: len(self.notes("sidekiq")) >= 300, 2 * PATIENCE_S)
        self.assertEqual(self.notes("sidekiq"), list(range(300)))
        self.expect_clean_end(sidekiq)

        # Celery may exit when a write fails, and its supervisor starts it again. It delivers the
        # jobs that it held when they are an hour old, so the test makes them older.
        celery.terminate()
        celery.wait(PATIENCE_S)
        wait_for("all results have arrived", lambda: b"unanswered_pops:0" in redis.command("INFO"))
        for tag in redis.command("ZRANGE", "unacked_index", 0, -1):
            redis.command("ZADD", "unacked_index", 1, tag)
        redis.command("DEL", "unacked_mutex")
        celery = start_celery()
        wait_for("Celery has run all jobs", lambda: len(set(self.notes("celery"))) == 300, 2 * PATIENCE_S)
        self.expect_clean_end(celery)

    def test_a_subscriber_of_node_redis_survives_its_disconnection(self):
        self.cluster.set_rule("--user", "ann", "on >secret &* +@all")
        self.login(2, "ann", "secret")
        url = self.far.replace("//", "//ann:secret@")
        subscriber = self.spawn(url, "node", "subscriber.js")
        self.wait_subscribers(0, "news", 1)
        self.cluster.set_rule("--user", "ann", "off")
        log = self.cluster.logs / "gateway-chennai.log"
        wait_for("the gateway closes the connection", lambda: "has been revoked" in log.read_text())
        self.cluster.set_rule("--user", "ann", "on")
        publisher = self.connect()

        def has_ended():
            publisher.command("PUBLISH", "news", "again")
            return subscriber.poll() is not None

        wait_for("it has subscribed again", has_ended)
        self.assertEqual(subscriber.returncode, 7)

    def test_bee_queue(self):
        self.expect_pass("node", "bee_queue.js", self.near, self.far)

    def test_bee_queue_with_10000_due_jobs(self):
        self.expect_pass("node", "bee_queue_backlog.js", self.near, self.far)

    def test_bull(self):
        self.expect_pass("node", "bull.js", self.near, self.far)

    def test_bullmq_through_a_failover(self):
        process = self.spawn(self.near, "node", "bullmq.js", self.near, self.far,
                             stdout=subprocess.PIPE, text=True)
        self.assertEqual(process.stdout.readline(), "working\n")
        self.cluster.cut(0)
        self.addCleanup(self.cluster.cut, 0, heal=True)
        self.assertIn("passed", process.communicate(timeout=2 * PATIENCE_S)[0])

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
