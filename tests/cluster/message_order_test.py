"""Subscribers at all sites see each message once, in order and without a gap, through failovers."""

import socket
import threading
import unittest

from changing_cluster import new_address
from cluster_case import PATIENCE_S, wait_for
from message_case import MessageCase
from redis import Redis as RedisPy

# The cluster numbers the messages, so a request whose outcome is unknown leaves no gap.
PUBLISH_NEXT = "local n = redis.call('incr', KEYS[1]) redis.call('publish', 'numbers', n) return n"


class Publisher(threading.Thread):
    PAUSE_S = 0.03

    def __init__(self, redis):
        super().__init__(daemon=True)
        self.last = 0
        self._redis = redis
        self._ends = threading.Event()
        self.start()

    def run(self):
        while not self._ends.wait(self.PAUSE_S):
            replies = self._redis.pipeline([("EVAL", PUBLISH_NEXT, 1, "count")] * 3)
            self.last = max([self.last, *(one for one in replies if isinstance(one, int))])

    def stop(self):
        self._ends.set()
        self.join(PATIENCE_S)


class MessageOrder(MessageCase):
    local = "pbft+paxos+single"
    topology = ("shape = true", 'wide_latency = "1ms"')
    timeouts = ('view_change = "1s"', 'client_retry = "1s"', 'link = "500ms"')

    # Each of these three subscribes, and returns a function that checks the next message.

    def with_resp2(self, site):
        redis = self.subscribe(self.connect(site), "num*", "psubscribe")
        return lambda text: self.assertEqual(redis.receive(1), [[b"pmessage", b"num*", b"numbers", text]])

    def with_redis_py(self, site):
        redis = RedisPy("127.0.0.1", self.cluster.gateway_ports[site], socket_timeout=PATIENCE_S)
        pubsub = self.enterContext(redis.pubsub())
        pubsub.subscribe("numbers")
        messages = pubsub.listen()
        self.assertEqual(next(messages)["type"], "subscribe")
        return lambda text: self.assertEqual(next(messages)["data"], text)

    def with_resp3(self, site):
        address = ("127.0.0.1", self.cluster.gateway_ports[site])
        connection = self.enterContext(socket.create_connection(address, PATIENCE_S))
        stream = self.enterContext(connection.makefile("rb"))

        def expect(data):
            self.assertEqual(stream.read(len(data)), data)

        connection.sendall(b"HELLO 3\r\nPING\r\nSUBSCRIBE numbers\r\n")
        self.assertIn(b"+PONG\r\n", stream)
        expect(b">3\r\n$9\r\nsubscribe\r\n$7\r\nnumbers\r\n:1\r\n")
        return lambda text: expect(b">3\r\n$7\r\nmessage\r\n$7\r\nnumbers\r\n$%d\r\n%s\r\n"
                                   % (len(text), text))

    def setUp(self):
        self.cluster.scripts("--allow", "all")
        self.subscribers = [[self.with_resp2(site), self.with_redis_py(site), self.with_resp3(site)]
                            for site in range(self.sites)]
        self.checked = [0] * self.sites
        self.publishers = [Publisher(self.connect(site)) for site in range(self.sites)]
        for publisher in self.publishers:
            self.addCleanup(publisher.stop)

    def check_until(self, site, last):
        while self.checked[site] < last:
            self.checked[site] += 1
            for expect in self.subscribers[site]:
                expect(b"%d" % self.checked[site])

    def progress(self, without=None):
        """Waits until the sites have published more, and their subscribers have all of it."""
        target = max(one.last for one in self.publishers) + 50
        for site in set(range(self.sites)) - {without}:
            wait_for(f"site {site} publishes", lambda: self.publishers[site].last >= target)
            self.check_until(site, target)

    def leader_site(self):
        return max(self.cluster.status().values(), key=lambda one: one.wide_view).leader_site

    def kill_for_a_while(self, servers, without=None):
        self.cluster.kill_servers(servers)
        self.progress(without)
        for server in servers:
            self.cluster.start_server(*server)
        wait_for("all are connected", self.connected)
        self.progress()

    def test_through_failovers_a_cut_and_a_new_epoch(self):
        cluster = self.cluster
        self.progress()
        self.kill_for_a_while([(site, wait_for("a server leads", lambda: cluster.leaders()[site])[1])
                               for site in (0, 1)])

        site = self.leader_site()
        cluster.cut(site)
        self.progress(without=site)
        cluster.cut(site, heal=True)
        self.progress()

        site = self.leader_site()
        self.kill_for_a_while([one for one in cluster.live_servers() if one[0] == site], without=site)

        cluster.change("cluster replace-server", "--site", "2", "--server", "0", "--address", new_address())
        self.progress()

        for publisher in self.publishers:
            publisher.stop()
        last = self.connect().command("EVAL", PUBLISH_NEXT, 1, "count")
        for site in range(self.sites):
            self.check_until(site, last)


if __name__ == "__main__":
    unittest.main()
