"""A server that is stuck in one step says so, and then stops feeding systemd's watchdog."""

import time
import unittest

from cluster_case import Redis, wait_for
from stuck_test import ENDLESS, HANGING
from systemd_test import UnitCase


class Watchdog(UnitCase):
    def test_a_stuck_server_sends_no_keep_alives(self):
        cluster = self.cluster
        cluster.stop_server(0, 0)
        server = self.server(0, program=HANGING, STEWARD_WATCHDOG_SEC="1")
        server.wait_status("^ready")
        wait_for("the gateway listens", lambda: self.listens(cluster.gateway_ports[0]))
        with self.redis() as redis:
            redis.command("INCR", "count")
        with Redis("127.0.0.1", cluster.gateway_ports[0], timeout_s=0.5) as impatient:
            with self.assertRaises(OSError):
                impatient.command("SET", "key", ENDLESS)
        server.wait_status("^not ready: it is stuck: its main thread has stopped reporting")
        said = len(server.messages)
        self.assertIn("stuck in one step", "\n".join(cluster.health()[1]["problems"]))
        time.sleep(1)  # It would send four in this time.
        self.assertEqual(server.messages[said:], [])
        self.assertEqual(server.stop(), 0)


if __name__ == "__main__":
    unittest.main()
