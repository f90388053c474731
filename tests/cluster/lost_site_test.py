"""A whole site comes back without its memory while the only other one that holds some writes goes
away: nobody goes on without these, `status` says why, and in the end the site counts again."""

import shutil
import unittest

from cluster_case import ClusterCase, wait_for

AMSTERDAM, BOSTON, CHENNAI = range(3)
WRITES = 200
FORGOT = "site boston does not vote: it has forgotten what it promised"


class LostSiteCase(ClusterCase):
    timeouts = ('view_change = "1s"', 'client_retry = "500ms"', 'link = "500ms"')
    ordering = ("wide_checkpoint_interval = 16",)
    top = ('recovery = "automatic"',)

    def servers(self, site):
        return [(site, server) for server in range(self.cluster.servers_at(site))]

    def off(self, site):
        self.cluster.kill_servers(self.servers(site))

    def on(self, site):
        for server in self.servers(site):
            self.cluster.start_server(*server)

    def count(self, site, times=1):
        with self.redis(site) as redis:
            return [redis.command("INCR", self.id()) for _ in range(times)][-1]

    def forgot(self):
        return any(FORGOT in line for line in self.cluster.health()[1]["problems"])

    def lose_boston(self, lose):
        self.count(CHENNAI)
        self.off(CHENNAI)
        self.assertEqual(self.count(AMSTERDAM, WRITES), 1 + WRITES)
        self.off(BOSTON)
        for server in self.servers(BOSTON):
            lose(*server)
        self.on(BOSTON)
        wait_for("status says that boston has forgotten", self.forgot)

        self.off(AMSTERDAM)
        self.on(CHENNAI)
        wait_for("chennai has given up waiting for amsterdam",
                 lambda: any(one.id[0] == CHENNAI and not one.site_silent
                             for one in self.cluster.status().values()))
        self.assertEqual(self.cluster.health()[0], 5)
        self.assertTrue(self.forgot())

        self.on(AMSTERDAM)
        wait_for("all sites vote", self.connected)
        self.wait_equal()
        self.off(AMSTERDAM)
        self.assertEqual(self.count(BOSTON), 2 + WRITES)


class EmptyDisks(LostSiteCase):
    local = "pbft"

    def test_the_writes_are_kept(self):
        self.lose_boston(self.cluster.wipe_server)


class OldCopies(LostSiteCase):
    def copy(self, site, server):
        return self.directory / f"copy-{site}-{server}"

    def put_back(self, *server):
        shutil.rmtree(self.cluster.data(*server))
        shutil.copytree(self.copy(*server), self.cluster.data(*server))

    def test_the_writes_are_kept(self):
        self.off(BOSTON)
        for server in self.servers(BOSTON):
            shutil.copytree(self.cluster.data(*server), self.copy(*server))
        self.on(BOSTON)
        wait_for("all sites vote", self.connected)
        self.lose_boston(self.put_back)


class Renewed(LostSiteCase):
    local = "pbft"
    crypto = ('scheme = "bls12-381"',)

    def test_it_signs_and_renews_again(self):
        self.cluster.refresh_keys(BOSTON)
        self.count(BOSTON)
        wait_for("all sites vote", self.connected)
        self.off(BOSTON)
        for server in self.servers(BOSTON):
            self.cluster.wipe_server(*server)
        self.on(BOSTON)
        wait_for("all sites vote", self.connected)
        self.assertIn("epoch 2, all 4 servers hold new shares", self.cluster.refresh_keys(BOSTON))
        self.off(CHENNAI)
        self.assertEqual(self.count(BOSTON), 2)


if __name__ == "__main__":
    unittest.main()
