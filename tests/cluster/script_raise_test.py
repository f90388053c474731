"""Scripts that run at cluster version 7 still run after the raise, and `steward rules` names the exceptions."""

import unittest

from cluster_case import ClusterCase

SCRIPTS = (
    """local found = redis.call('KEYS', 'cache:*')
    for i = 1, #found, 1000 do redis.call('DEL', unpack(found, i, math.min(i + 999, #found))) end return #found""",
    "for i = 1, 10000 do redis.call('APPEND', 'log', string.rep('x', 39)) end return redis.call('STRLEN', 'log')",
    "local sum = 0 for age = 1, 100000 do sum = sum + 0.5 ^ (age / 3600) end return sum",
)
WARNING = "leaves less room for some work in Lua scripts"


class ScriptsOfVersion7(ClusterCase):
    sites = 1
    keygen = ("--rules=7",)

    def remarks_of(self, verb, *arguments):
        return self.cluster._run(verb, *self.cluster._operator(), *arguments, timeout_s=120).stderr

    def run_scripts(self):
        with self.redis() as redis:
            redis.command("DEL", "log")
            redis.command("MSET", *(word for n in range(21_000) for word in (f"cache:{n}", "1")))
            self.assertEqual([redis.command("EVAL", script, "0") for script in SCRIPTS], [21_000, 390_000, 5193])

    def test_they_run_after_the_raise(self):
        self.remarks_of("scripts", "--allow", "all")
        self.run_scripts()
        self.assertIn(WARNING, self.remarks_of("rules"))
        self.assertIn(WARNING, self.remarks_of("rules", "--raise"))
        self.run_scripts()
        self.assertNotIn(WARNING, self.remarks_of("rules"))


if __name__ == "__main__":
    unittest.main()
