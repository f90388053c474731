"""Workers and subscribers at a site that is cut off and whose gateways stay, while the other sites go on."""

import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from cluster_case import PATIENCE_S, Redis, wait_for
from message_case import MessageCase
from monitored_case import HttpCase

JOBS = [b"%d" % number for number in range(200)]


class CutOffClients(HttpCase, MessageCase):
    topology = ("shape = true", 'wide_latency = "1ms"')
    timeouts = ('view_change = "1s"', 'client_retry = "500ms"', 'link = "500ms"')
    clients = ("strict",)
    # A pop begins with a read. If that waited for a barrier, no pop would be left unanswered.
    gateway_options = ("--stay", "--local-reads")

    def metric(self, name):
        return self.value("chennai", f"steward_gateway_{name}")

    def logged(self, text):
        return text in (self.cluster.logs / "gateway-of-gateway-chennai.log").read_text()

    def work(self, queue, stop):
        """Like common libraries, it gives up on a silent connection and opens another."""
        jobs = []
        while not stop.is_set():
            # Closing the connection would race with a reply, which is then lost as with Redis.
            timeout_s = PATIENCE_S if self.heals.is_set() else 2
            with suppress(TimeoutError), Redis("127.0.0.1", self.cluster.gateway_ports[2], timeout_s) as redis:
                if timeout_s == PATIENCE_S:
                    self.patient.add(threading.get_ident())
                jobs += (redis.command("BRPOP", queue, 0.5) or [])[1:]
        return jobs

    def test_no_job_is_lost_and_subscribers_can_learn_of_the_cut(self):
        producer = self.connect(0)
        port = self.cluster.start_gateway(2, "strict", "--subscriber-timeout", "10s", "--stay")
        strict, lenient = (self.subscribe(one, "news") for one in (self.connect(port=port), self.connect(2)))
        self.connect(2).command("LPUSH", "busy", *JOBS)
        self.cluster.cut(2)
        stop, self.heals, self.patient = threading.Event(), threading.Event(), set()
        pool = self.enterContext(ThreadPoolExecutor(10))
        self.addCleanup(stop.set)
        workers = {queue: [pool.submit(self.work, queue, stop) for _ in range(5)] for queue in ("idle", "busy")}
        producer.command("LPUSH", "idle", *JOBS)
        producer.command("PUBLISH", "news", "meanwhile")

        self.expect_end(strict)
        wait_for("the gateway logs the silence", lambda: self.logged("this site may be cut off"))
        self.assertGreaterEqual(self.metric("subscriptions_unconfirmed_seconds"), 15)
        abandoned = self.metric("unanswered_pops")
        self.heals.set()
        wait_for("all workers have reconnected", lambda: len(self.patient) == 10)
        self.assertEqual(self.metric("unanswered_pops"), abandoned)
        self.assertGreaterEqual(abandoned, 5)

        self.cluster.cut(2, heal=True)
        self.expect_message(lenient, "news", "meanwhile")
        wait_for("the late pops are refused", lambda: self.metric("refused_writes_total") > 0
                 and self.metric("unanswered_pops") == self.metric("elements_to_return") == 0)
        stop.set()
        for queue, group in workers.items():
            received = [job for worker in group for job in worker.result(PATIENCE_S)]
            self.assertCountEqual(received + self.connect(2).command("LRANGE", queue, 0, -1), JOBS)
        wait_for("the gateway logs the repair", lambda: self.logged("confirms the subscriptions again"))


if __name__ == "__main__":
    unittest.main()
