"""Servers whose processors have different features get the same results from scripts."""

import unittest

from cluster_case import ClusterCase

# The C library then chooses the code for a processor without these features. Its `pow` differs for
# about one input in 2,000, such as an age of 209 seconds below.
OLD_PROCESSOR = "GLIBC_TUNABLES=glibc.cpu.hwcaps=-FMA,-FMA4,-AVX2"

DECAY = "redis.call('SET', KEYS[1], 0.5 ^ (ARGV[1] / 3600)) return 1"
FUNCTIONS = """
for i = 1, 100 do
  local x = (ARGV[1] + i) / 3600
  redis.call('APPEND', KEYS[1], string.format('%.17g %.17g %.17g %.17g %.17g ', math.pow(0.5, x),
                                              math.exp(x), math.log(x), math.sin(x), math.atan(x)))
end
return 1"""


class Processors(ClusterCase):
    local = "pbft"
    sites = 1

    @classmethod
    def start(cls):
        program = ["env", OLD_PROCESSOR, cls.cluster.steward, "server"]
        cls.cluster.start({(0, 2): program, (0, 3): program})

    def test_digests_stay_equal(self):
        self.cluster.scripts("--allow", "all")
        with self.redis() as redis:
            self.assertEqual(redis.command("EVAL", DECAY, "1", "score", "209"), 1)
            self.wait_equal()
            self.assertEqual(redis.command("GET", "score"), b"0.96055787390893477")
            for first in range(0, 2000, 100):
                self.assertEqual(redis.command("EVAL", FUNCTIONS, "1", "values", str(first)), 1)
        self.assertEqual(len(self.wait_equal()), 4)


if __name__ == "__main__":
    unittest.main()
