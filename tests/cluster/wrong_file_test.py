"""Under the Steward protocol, a server with a wrong cluster file keeps up with the order, and so
never fetches its peers' state. It must stop with the cause all the same."""

import unittest

from cluster_case import ClusterCase, wait_for

WRONG = (0, 3)


class WrongFileCase(ClusterCase):
    """The server WRONG starts with a cluster file that turns accountability on."""

    local = "pbft"
    sites = 1
    ordering = ("checkpoint_interval = 16",)

    @classmethod
    def start(cls):
        wrong = cls.directory / "wrong.toml"
        wrong.write_text("accountability = true\n" + cls.cluster.file.read_text())
        cls.cluster.start({WRONG: ["sh", "-c", 'shift 2; exec "$0" server "$@"'
                                   f" --cluster '{wrong}'", cls.cluster.steward]})


class WrongFileUnderSteward(WrongFileCase):
    wide = "steward"

    def test_the_server_stops_with_the_cause_and_returns_with_the_right_file(self):
        server = self.cluster.expect_end_of_server(*WRONG)
        with self.redis() as redis:
            wait_for("the server has stopped",
                     lambda: redis.command("INCR", "counter") and server.poll() is not None)
        self.assertEqual(server.returncode, 3)
        log = self.cluster.log(*WRONG)
        self.assertIn("accountability is false there and true here", log)
        self.assertRegex(log, "stopping: .*cluster file or its service")

        self.cluster.wipe_server(*WRONG)
        self.cluster.start_server(*WRONG)
        self.wait_equal()


if __name__ == "__main__":
    unittest.main()
