"""A queue that uses BLMOVE, with producers and workers at all sites."""

import itertools
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import PATIENCE_S, wait_for
from message_case import MessageCase

END = b"end"  # The worker that takes this job stops.
RENEWAL_S = 5  # A gateway renews its subscriptions so often.


class JobQueue(MessageCase):
    clients = ("doomed",)

    def produce(self, redis, site):
        for number in itertools.count():
            job = b"%d:%d" % (site, number)
            redis.command("LPUSH", "jobs", job)
            self.acknowledged[site].append(job)
            if self.enough.wait(0.03):
                return

    def work(self, redis, site):
        """It has no timeout, which would hide a missed wake-up."""
        own = f"taken:{site}"
        while (job := redis.command("BLMOVE", "jobs", own, "RIGHT", "LEFT", 0)) != END:
            *_, (removed, _) = redis.pipeline(
                [["MULTI"], ["LREM", own, 1, job], ["RPUSH", "done", job], ["EXEC"]])
            self.assertEqual(removed, 1)
            self.finished[site].append(job)

    def start_clients(self, ports):
        self.acknowledged, self.finished = [[] for _ in ports], [[] for _ in ports]
        self.enough = threading.Event()
        pool = self.enterContext(ThreadPoolExecutor(2 * len(ports)))
        self.producers, self.workers = (
            {site: pool.submit(role, self.connect(port=port), site) for site, port in enumerate(ports)}
            for role in (self.produce, self.work))
        self.addCleanup(self.enough.set)

    def progress(self):
        lists = [jobs[site] for jobs in (self.acknowledged, self.finished) for site in self.workers]
        targets = [len(jobs) + 10 for jobs in lists]

        def reached():
            for client in (*self.producers.values(), *self.workers.values()):
                if client.done():
                    client.result()
            return all(len(jobs) >= target for jobs, target in zip(lists, targets))

        wait_for("each producer and worker has handled more jobs", reached)

    def test_no_acknowledged_job_is_lost_with_the_leader_site(self):
        cluster = self.cluster
        lost = self.wait_equal()[0, 0].leader_site
        ports = list(cluster.gateway_ports)
        ports[lost] = cluster.start_gateway(lost, "doomed")
        redis = self.connect((lost + 1) % self.sites)
        # Whatever the timing, one worker of the lost site is in the middle of a job.
        redis.command("LPUSH", "jobs", "unfinished")
        self.assertEqual(self.connect(port=ports[lost]).command(
            "BLMOVE", "jobs", f"taken:{lost}", "RIGHT", "LEFT", 0), b"unfinished")
        self.start_clients(ports)
        self.progress()

        servers = [server for server in cluster.live_servers() if server[0] == lost]
        cluster.kill_servers(servers)
        cluster.kill_gateway("doomed")
        for clients in (self.producers, self.workers):
            self.assertRaises(ConnectionError, clients.pop(lost).result, PATIENCE_S)
        self.progress()
        for server in servers:
            cluster.start_server(*server)
        wait_for("the site is back", self.connected)
        self.progress()

        self.enough.set()
        for producer in self.producers.values():
            producer.result(PATIENCE_S)
        self.wait_equal()
        while redis.command("LMOVE", f"taken:{lost}", "jobs", "RIGHT", "LEFT"):
            pass
        redis.command("LPUSH", "jobs", *[END] * len(self.workers))
        for worker in self.workers.values():
            worker.result(PATIENCE_S)
        self.wait_equal()
        done = self.connect(lost).command("LRANGE", "done", 0, -1)
        unanswered = {b"%d:%d" % (lost, len(self.acknowledged[lost]))}.intersection(done)
        self.assertCountEqual(done, [b"unfinished", *unanswered, *itertools.chain(*self.acknowledged)])

    def test_idle_waiters_do_not_poll(self):
        waiters = {f"idle:{number}".encode(): self.connect(1) for number in range(20)}
        for key, waiter in waiters.items():
            waiter.send([("BLPOP", key, 0)])

        def rests():
            before = self.client_updates()
            time.sleep(RENEWAL_S / 2)
            return self.client_updates() == before

        wait_for("the servers execute no update between two renewals", rests)
        self.connect(2).pipeline([("LPUSH", key, "job") for key in waiters])
        for key, waiter in waiters.items():
            self.assertEqual(waiter.receive(1), [[key, b"job"]])


if __name__ == "__main__":
    unittest.main()
