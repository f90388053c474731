"""A stream of small writes keeps a server within the memory that the manual allows."""

import re
import unittest
from pathlib import Path

from cluster_case import ClusterCase
from large_state_test import peak_mib

MANUAL = Path(__file__).resolve().parents[2] / "docs" / "operations.md"
KEYS = 600_000
DEPTH = 20_000


def allowed_mib():
    text = " ".join(MANUAL.read_text().split())
    figures = re.search(r"`--cache`, (\d+) MiB by default\), (\d+) MiB for the rest", text)
    return sum(map(int, figures.groups()))


class ServerMemory(ClusterCase):
    sites = 1

    def test_small_writes(self):
        with self.redis() as redis:
            for verb, argument in ("SET", "v" * 50), ("EXPIRE", 3600):
                for first in range(0, KEYS, DEPTH):
                    redis.pipeline([(verb, f"user:{key}", argument)
                                    for key in range(first, first + DEPTH)])
            self.assertEqual(redis.command("DBSIZE"), KEYS)
            self.assertGreater(redis.command("TTL", f"user:{KEYS - 1}"), 0)
        peak = peak_mib(self.cluster.pid(0, 0))
        print(f"at most {peak} MiB of {allowed_mib()}")
        self.assertLessEqual(peak, allowed_mib())


if __name__ == "__main__":
    unittest.main()
