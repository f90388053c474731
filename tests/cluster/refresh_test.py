"""Servers renew the shares of their site's key while clients write; and what renewals leave in the
files."""

import json
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from cluster_case import ClusterCase, LoadedCase, wait_for


class Refresh(LoadedCase):
    """Two sites with BLS keys."""

    local = "pbft"
    sites = 2
    crypto = ('scheme = "bls12-381"',)

    def setUp(self):
        self.write_at([0, 1])

    def finish(self):
        """No request has failed, and nothing that was acknowledged is lost."""
        self.progress(5)
        self.stop_writers()
        self.wait_equal()
        for site, writer in enumerate(self.writers):
            self.assertEqual(writer.failed, 0)
            with self.redis(site) as redis:
                writer.verify(self, redis)
        for server in self.cluster.status().values():
            self.assertEqual(server.evidence, [])

    def share_file(self, site, server):
        path = self.cluster.folder(f"server-{site}-{server}") / "site.share"
        return json.loads(path.read_text())

    def epochs(self, site):
        return {(one.share_epoch, one.own_share_epoch)
                for (of, _), one in self.cluster.status().items() if of == site}

    def test_no_client_notices(self):
        before = max(self.epochs(0))[0]
        old = [self.share_file(0, server)["share"] for server in range(4)]
        for renewal in range(1, 4):
            said = self.cluster.refresh_keys(0)
            self.assertIn(f"epoch {before + renewal}, all 4 servers hold new shares", said)
            self.progress(3)
        for server in range(4):
            file = self.share_file(0, server)
            self.assertEqual(file["epoch"], before + 3)
            self.assertNotEqual(file["share"], old[server])
            self.assertRegex(self.cluster.log(0, server),
                             rf"order of operator at event \d+ .*: renew .* of epoch {before}\n")
        self.finish()

    def test_a_server_that_was_down_follows(self):
        self.cluster.kill_server(1, 3)
        self.progress(3)
        before = max(self.epochs(1))[0]
        self.assertRegex(self.cluster.refresh_keys(1, "--wait", "20"),
                         r"not confirmed by boston-\w+ \(1\.3 at \S+\)\.")
        self.cluster.start_server(1, 3)
        wait_for("it has a share of the new epoch",
                 lambda: self.epochs(1) == {(before + 1, before + 1)} and
                 self.share_file(1, 3)["epoch"] == before + 1)
        self.finish()

    def test_a_server_that_cannot_write_its_file_keeps_its_share(self):
        before = max(self.epochs(1))[0]
        path = self.cluster.folder("server-1-2") / "site.share"
        aside = path.rename(path.with_name("aside"))
        self.assertRegex(self.cluster.refresh_keys(1, "--wait", "10"),
                         r"not confirmed by boston-\w+ \(1\.2 at \S+\)\.")
        self.cluster.kill_server(1, 2)
        aside.rename(path)
        self.cluster.start_server(1, 2)
        wait_for("it has a share", lambda: self.share_file(1, 2)["epoch"] == before + 1)
        self.finish()

    def test_all_servers_come_back_with_their_new_shares(self):
        before = max(self.epochs(0))[0]
        self.cluster.refresh_keys(0)
        self.stop_writers()
        servers = [(0, server) for server in range(4)]
        self.cluster.kill_servers(servers)
        for server in servers:
            self.cluster.start_server(*server)
        wait_for("all sign", lambda: self.cluster.status().keys() >= set(servers) and
                 self.epochs(0) == {(before + 1, before + 1)})
        with self.redis(0) as redis:
            self.assertEqual(redis.command("SET", "after", "all"), b"OK")


class RefreshInTheGlobalOrder(Refresh):
    wide = "steward"


class SilentSite(ClusterCase):
    local = "pbft"
    sites = 2
    crypto = Refresh.crypto

    def fall_silent_during_a_renewal(self):
        cluster = self.cluster
        with self.redis(1) as redis:
            redis.command("SET", "started", "yes")
        self.wait_equal()
        cluster.kill_server(1, 3)  # The command waits for this server until its time is over.
        others = [(1, server) for server in range(3)]
        command = self.enterContext(ThreadPoolExecutor()).submit(cluster.refresh_keys, 1, "--wait", "45")
        wait_for("the others have new shares",
                 lambda: sum(one.own_share_epoch for one in cluster.status().values()) == 3)
        cluster.kill_servers(others)
        return command, others


class BrieflySilentSite(SilentSite):
    def test_the_command_keeps_waiting(self):
        command, others = self.fall_silent_during_a_renewal()
        time.sleep(6)
        for server in others:
            self.cluster.start_server(*server)
        self.assertIn("3 of 4 servers hold new shares", command.result())


class SiteThatStaysSilent(SilentSite):
    def test_the_command_says_that_it_has_sent_the_order(self):
        command, _ = self.fall_silent_during_a_renewal()
        self.assertRegex(str(command.exception()), "(?s)servers answer….*the order was sent")


if __name__ == "__main__":
    unittest.main()
