"""What docs/operations.md has operators do while clients write."""

import unittest

from cluster_case import LoadedCase, wait_for
from demolib.cluster import free_ports


class Maintenance(LoadedCase):
    local = "pbft"
    sites = 1

    def restart(self, server):
        self.assertEqual(self.cluster.stop_server(0, server), 0)
        self.assertTrue(self.cluster.log(0, server).endswith("stopped\n"))
        self.cluster.start_server(0, server)

    def vote(self, *servers):
        now = self.cluster.status()
        return all((0, one) in now and not now[0, one].silent for one in servers)

    def test_a_server_moves_and_all_are_started_again_one_after_the_other(self):
        """With its data, to another address, which is changed in everybody's file. It hears those who
        know the new one."""
        self.write_at([0])
        cluster = self.cluster
        old, new = cluster.server_ports[0, 3], free_ports(1)[0]
        text = cluster.file.read_text()
        self.assertEqual(text.count(f":{old}"), 1)
        cluster.file.write_text(text.replace(f":{old}", f":{new}"))
        self.restart(3)
        for server in range(3):
            self.restart(server)
            wait_for("those that did not move vote", lambda: self.vote(0, 1, 2))
            self.progress(5)
        wait_for("the one that moved votes, too", lambda: self.vote(3))
        self.stop_writers()
        self.wait_equal()
        self.assertEqual(self.writers[0].failed, 0)
        with self.redis() as redis:
            self.writers[0].verify(self, redis)
        self.assertRegex(cluster.log(0, 3), r"server amsterdam-\w+ \(0\.\d at \S+\) leads site amsterdam")


if __name__ == "__main__":
    unittest.main()
