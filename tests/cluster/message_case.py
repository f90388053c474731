"""What the tests of subscriptions and permissions share."""

from changing_cluster import ChangingCluster
from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for


class MessageCase(ClusterCase):
    cluster_type = ChangingCluster

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        wait_for("the gateways listen", lambda: all(map(cls.listens, cls.cluster.gateway_ports)))

    def connect(self, site=0, port=None):
        """The connection lasts until the end of the test."""
        port = port or self.cluster.gateway_ports[site]
        wait_for("the gateway listens", lambda: self.listens(port))
        return self.enterContext(Redis("127.0.0.1", port, PATIENCE_S))

    def login(self, site, user, password):
        """It waits until the gateway has learned of the password."""
        redis = self.connect(site)
        wait_for(f"{user} can log in", lambda: redis.pipeline([("AUTH", user, password)]) == [b"OK"])
        return redis

    def subscribe(self, redis, name, verb="subscribe"):
        self.assertEqual(redis.command(verb, name), [verb.encode(), name.encode(), 1])
        return redis

    def wait_subscribers(self, site, channel, count):
        with self.redis(site) as redis:
            wait_for(f"{channel} has {count} subscribers",
                     lambda: redis.command("PUBSUB", "NUMSUB", channel)[1] == count)

    def expect_message(self, subscriber, channel, text):
        message, = subscriber.receive(1)
        self.assertIsInstance(message, list)
        self.assertEqual(message[-2:], [channel.encode(), text.encode()])

    def expect_error(self, reply, pattern):
        self.assertIsInstance(reply, ReplyError)
        self.assertRegex(str(reply), pattern)

    def expect_refusal(self, redis, command, pattern="^NOPERM"):
        self.expect_error(redis.pipeline([command.split()])[0], pattern)

    def expect_end(self, subscriber):
        """The gateway closes the connection without a further reply."""
        self.assertRaises(ConnectionError, subscriber.receive, 1)
