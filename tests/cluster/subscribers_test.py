"""Subscribers that are slow, cut off or gone, beside a Byzantine server, and across an upgrade."""

import os
import re
import signal
import unittest

from cluster_case import wait_for
from message_case import MessageCase


class Subscribers(MessageCase):
    topology = ("shape = true", 'wide_latency = "1ms"')
    timeouts = ('view_change = "1s"', 'client_retry = "1s"', 'link = "500ms"')
    clients = ("doomed",)

    def test_one_that_falls_behind_the_log_is_disconnected(self):
        self.cluster.maxmemory("--message-log", "4KiB")
        self.addCleanup(self.cluster.maxmemory, "--message-log", "64MiB")
        publisher = self.connect(0)
        near, far = (self.subscribe(self.connect(site), "news") for site in (1, 2))
        publisher.command("PUBLISH", "news", "before")
        for subscriber in (near, far):
            self.expect_message(subscriber, "news", "before")
        # The gateway is paused too, because it might keep pace with a site that catches up.
        self.cluster.signal_process("gateway-chennai", signal.SIGSTOP)
        self.cluster.cut(2)
        for number in range(30):
            publisher.command("PUBLISH", "news", f"{number:500}")
            self.expect_message(near, "news", f"{number:500}")
        self.cluster.cut(2, heal=True)
        self.wait_equal()
        self.cluster.signal_process("gateway-chennai", signal.SIGCONT)
        self.expect_end(far)
        self.assertIn("fallen behind the message log", (self.cluster.logs / "gateway-chennai.log").read_text())
        again = self.subscribe(self.connect(2), "news")
        publisher.command("PUBLISH", "news", "after")
        for subscriber in (near, again):
            self.expect_message(subscriber, "news", "after")

    def test_one_that_leaves_gets_the_messages_that_were_ordered_before(self):
        publisher = self.connect(0)
        for number in range(10):
            subscriber = self.subscribe(self.connect(2), "last")
            self.assertEqual(publisher.command("PUBLISH", "last", number), 1)
            self.assertEqual(subscriber.command("UNSUBSCRIBE"), [b"message", b"last", b"%d" % number])
            self.wait_subscribers(0, "last", 0)

    def test_every_site_hears_once_of_an_expiry(self):
        writer = self.connect(1)
        writer.command("CONFIG", "SET", "notify-keyspace-events", "Ex")
        channel = "__keyevent@0__:expired"
        subscribers = [self.subscribe(self.connect(site), channel) for site in range(self.sites)]
        for key in ("first", "second"):
            writer.command("SET", key, "value", "PX", 300)
            for site, subscriber in enumerate(subscribers):
                self.expect_message(subscriber, channel, key)
                self.assertIsNone(self.connect(site).command("GET", key))

    def test_those_of_a_killed_gateway_are_no_longer_counted(self):
        survivor = self.subscribe(self.connect(2), "present")
        port = self.cluster.start_gateway(1, "doomed")
        for _ in range(2):
            self.subscribe(self.connect(port=port), "present")
        self.wait_subscribers(0, "present", 3)
        self.cluster.kill_gateway("doomed")
        self.wait_subscribers(0, "present", 1)
        self.assertEqual(self.connect().command("PUBLISH", "present", "still"), 1)
        self.expect_message(survivor, "present", "still")


class SlowSubscriber(MessageCase):
    sites = 1

    def test_one_that_never_reads_holds_nobody_up_and_sees_no_gap(self):
        stalled, reading = (self.subscribe(self.connect(), "bulk") for _ in range(2))
        publisher = self.connect()
        for number in range(500):
            receivers = publisher.command("PUBLISH", "bulk", f"{number:400000}")
            self.expect_message(reading, "bulk", f"{number:400000}")
            if receivers == 1:
                break
        self.wait_subscribers(0, "bulk", 1)
        received = []
        with self.assertRaises(ConnectionError):
            while True:
                received += stalled.receive(1)
        numbers = [int(one[2]) for one in received if isinstance(one, list)]
        self.assertEqual(numbers, list(range(len(numbers))))


class ByzantineServer(MessageCase):
    local = "pbft"
    sites = 1
    clients = ("publisher",)

    @classmethod
    def start(cls):
        cls.cluster.start({(0, 0): [os.environ["LYING_SERVER"]]})

    def wrong_answers(self):
        with self.redis() as redis:
            return int(re.search(rb"steward_wrong_answers:(\d+)", redis.command("INFO", "steward"))[1])

    def test_its_messages_reach_nobody(self):
        """The subscriber's gateway only follows the log, so the wrong answers are about messages."""
        publisher = self.connect(port=self.cluster.start_gateway(0, "publisher"))
        subscriber = self.subscribe(self.connect(), "news")
        before = self.wrong_answers()
        for batch in range(40):
            texts = [f"{batch}.{number}" for number in range(3)]
            self.assertEqual(publisher.pipeline([("PUBLISH", "news", text) for text in texts]), [1] * 3)
            for text in texts:
                self.expect_message(subscriber, "news", text)
        wait_for("the gateway notices the wrong answers", lambda: self.wrong_answers() > before)


if __name__ == "__main__":
    unittest.main()
