"""Every executed write delivers its result, no limit splits a transaction, and KEYS is answered
however many keys there are."""

import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import ClusterCase

LARGEST = 512 << 10


def job(number):
    return b"%d" % number + b"." * (LARGEST - 8)


class Results(ClusterCase):
    local = "pbft"
    sites = 1

    def test_large_jobs_that_workers_take_at_once(self):
        workers = [self.enterContext(self.redis()) for _ in range(60)]
        for number, worker in enumerate(workers):
            self.assertIsNone(worker.command("GETDEL", f"job:{number}"))
        with self.redis() as redis:
            for number in range(len(workers)):
                redis.command("SET", f"job:{number}", job(number))
        with ThreadPoolExecutor(len(workers)) as pool:
            taken = pool.map(lambda n: workers[n].command("GETDEL", f"job:{n}") == job(n),
                             range(len(workers)))
            self.assertTrue(all(taken))

    def test_jobs_that_workers_take_beside_large_reads(self):
        pages = [f"page:{number}" for number in range(8)]
        jobs = [job(number)[:70_000] for number in range(8)]
        readers = [self.enterContext(self.redis()) for _ in range(16)]
        workers = [self.enterContext(self.redis()) for _ in range(4)]
        with self.redis() as redis:
            for page in pages:
                redis.command("SET", page, job(0))
            redis.command("RPUSH", "jobs", *jobs)
        for reader in readers:
            reader.command("CLIENT", "LINEARIZABLE", "ON")
            reader.command("GET", "nothing")  # The gateway now expects short values.
        taken = [worker.command("BLPOP", "jobs", 0)[1] for worker in workers]

        # The pause makes the quorum reads time out, so that they are ordered beside the pops.
        for server in range(4):
            self.cluster.pause_server(0, server)
        for reader in readers:
            reader.send([("MGET", *pages)])
        for worker in workers:
            worker.send([("BLPOP", "jobs", 0)])
        time.sleep(0.5)
        for server in range(4):
            self.cluster.resume_server(0, server)
        with ThreadPoolExecutor(len(readers)) as pool:
            read = pool.map(lambda reader: reader.receive(1) == [[job(0)] * len(pages)], readers)
            taken += [worker.receive(1)[0][1] for worker in workers]
            self.assertTrue(all(read))
        self.assertEqual(sorted(taken), jobs)
        for server in range(4):
            self.assertNotIn("cut off the client", self.cluster.log(0, server))

    def test_a_transaction_whose_reply_is_too_large(self):
        with self.redis() as redis:
            redis.command("MSET", "doc", b"x" * LARGEST, "a", 100, "b", 0)
            replies = redis.pipeline([("MULTI",), ("DECRBY", "a", 7), ("MGET", *["doc"] * 15),
                                      ("INCRBY", "b", 7), ("EXEC",)])
            self.assertRegex(str(replies[-1]), "EXECABORT .* result limit")
            self.assertEqual(redis.command("MGET", "a", "b"), [b"100", b"0"])


class ManyKeys(ClusterCase):
    sites = 1

    def test_keys_in_pieces(self):
        keys = [b"key:%d" % number for number in range(70_000)]
        with self.redis() as redis:
            for first in range(0, len(keys), 10_000):
                redis.command("MSET", *[word for key in keys[first:first + 10_000]
                                        for word in (key, "v")])
            self.assertEqual(sorted(redis.command("KEYS", "key:*")), sorted(keys))
            replies = redis.pipeline([("INCR", "n"), ("KEYS", "key:6999?"), ("INCR", "n")])
            self.assertEqual([replies[0], sorted(replies[1]), replies[2]], [1, keys[-10:], 2])
            replies = redis.pipeline([("MULTI",), ("INCR", "n"), ("KEYS", "n"), ("EXEC",)])
            self.assertRegex(str(replies[-1]), "EXECABORT .* use SCAN")
            self.assertEqual(redis.command("GET", "n"), b"2")


if __name__ == "__main__":
    unittest.main()
