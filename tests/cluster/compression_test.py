"""Frames between sites shrink if both servers' files say so, and the files may differ."""

import json
import unittest
import uuid

from cluster_case import ClusterCase


class Compression(ClusterCase):
    top = ('compression = "may-reveal-secrets"',)

    def write_and_read_back(self, prefix):
        """Writes JSON at the first site, reads it at the others, and returns its size."""
        values = {f"{prefix}:{number}": json.dumps(
            [{"id": str(uuid.uuid4()), "role": "viewer", "region": "eu-west", "enabled": True,
              "expires": f"2027-01-{day:02}T00:00:00Z"} for day in range(1, 29)]).encode()
            for number in range(100)}
        with self.redis(0) as redis:
            redis.pipeline([("SET", key, value) for key, value in values.items()])
        for site in 1, 2:
            with self.redis(site) as redis:
                redis.command("SET", "caught-up", site)
                self.assertEqual(redis.command("MGET", *values), list(values.values()))
        return sum(map(len, values.values()))

    def link_bytes(self, site):
        return sum(peer["bytes_out"] for peer in self.wait_equal()[0, 0].peers
                   if peer["site"] == site)

    def test_json_shrinks_except_for_a_server_whose_file_says_true(self):
        text = self.cluster.file.read_text()
        self.cluster.stop_server(2, 0)
        self.cluster.file.write_text(text.replace('"may-reveal-secrets"', "true"))
        self.cluster.start_server(2, 0)
        self.write_and_read_back("first")  # All greetings have arrived after this.

        before = self.link_bytes(1)
        written = self.write_and_read_back("second")
        self.assertLess(self.link_bytes(1) - before, 0.7 * written)

        servers = self.wait_equal()
        self.assertGreater(servers[0, 0].counters["net.compression_saved_bytes"], written / 2)
        self.assertEqual(servers[2, 0].counters.get("net.compression_examined_bytes", 0), 0)
        self.assertIn("no longer turns compression on", self.cluster.log(2, 0))
        self.assertNotIn("no longer turns compression on", self.cluster.log(0, 0))
        for server in servers.values():
            self.assertEqual(server.counters.get("net.compression_rejected_frames", 0), 0)
            self.assertFalse(any(peer.get("differs") for peer in server.peers))


class Default(ClusterCase):
    sites = 2

    def test_no_frame_is_compressed(self):
        value = b"secret" * 10_000
        with self.redis(0) as redis:
            redis.command("SET", "session", value)
        leader = self.wait_equal()[0, 0]
        self.assertGreater(leader.peers[0]["bytes_out"], len(value))
        self.assertEqual(leader.counters.get("net.compression_examined_bytes", 0), 0)


if __name__ == "__main__":
    unittest.main()
