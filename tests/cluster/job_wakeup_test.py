"""Workers and subscribers hear of a job promptly, at a gateway far from the leader site."""

import unittest

from cluster_case import wait_for
from message_case import MessageCase


class JobWakeup(MessageCase):
    topology = ("shape = true", 'wide_latency = "50ms"')

    def batches(self):
        return self.wait_equal()[0, 0].sequence

    def test_a_burst_of_jobs_reaches_its_workers_in_a_few_batches(self):
        producer = self.connect(1)
        workers = []
        for total in (100, 120):
            while len(workers) < total:
                workers.append(self.connect(1))
                workers[-1].send([("BRPOP", "jobs", 0)])
            line = b"blocked_clients:%d" % total
            wait_for("the workers wait", lambda: line in producer.command("INFO", "clients").split())
        before = self.batches()
        producer.command("LPUSH", "jobs", *range(100))
        jobs = [int(worker.receive(1)[0][1]) for worker in workers[:100]]
        self.assertCountEqual(jobs, range(100))
        self.assertLessEqual(self.batches() - before, 15)

    def test_a_write_follows_an_unconfirmed_subscription(self):
        listener, publisher = self.connect(1), self.connect(1)
        for redis in (listener, publisher):
            redis.command("PING")
        for verb, receivers in [("SUBSCRIBE", 1), ("UNSUBSCRIBE", 0)]:
            # The second change has to wait until the cluster has answered the first.
            listener.send([(verb, "other")])
            publisher.command("PING")
            listener.send([(verb, "result")])
            self.assertEqual(publisher.command("PUBLISH", "result", "done"), receivers)


if __name__ == "__main__":
    unittest.main()
