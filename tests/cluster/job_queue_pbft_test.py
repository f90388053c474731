"""The queue of job_queue_test.py on three sites of four servers."""

import unittest

import job_queue_test


class JobQueue(job_queue_test.JobQueue):
    local = "pbft"


if __name__ == "__main__":
    unittest.main()
