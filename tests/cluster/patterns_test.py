"""Many idle subscriptions, the quota of patterns, and `steward events`."""

import unittest

from cluster_case import ClusterError
from message_case import MessageCase


class Patterns(MessageCase):
    sites = 1
    clients = ("doomed", "confined")

    def subscribe_all(self, redis, verb, names):
        self.assertEqual(redis.command(verb, *names)[2], 1)
        self.assertEqual(redis.receive(len(names) - 1)[-1][2], len(names))
        return redis

    def notifications(self, *arguments, client="operator"):
        return self.cluster.run_as(client, "events", *arguments)

    def test_a_busy_channel_beside_idle_subscriptions_loses_nothing(self):
        silent = [f"silent:{number}" for number in range(300)]
        idle = [self.subscribe_all(self.connect(), "SUBSCRIBE", silent) for _ in range(100)]
        patterns = [f"*:silent:{number}" for number in range(2000)]
        idle.append(self.subscribe_all(self.connect(), "PSUBSCRIBE", patterns))
        reader = self.subscribe(self.connect(), "busy")
        self.connect().pipeline([("PUBLISH", "busy", number) for number in range(3000)])
        for number in range(3000):
            self.expect_message(reader, "busy", str(number))
        for one in idle:
            self.assertEqual(one.command("PING"), [b"pong", b""])

    def test_one_connection_leaves_wildcards_for_the_others(self):
        costly = ["?" * length for length in range(240, 249)]
        greedy = self.subscribe_all(self.connect(), "PSUBSCRIBE", costly[:8])
        self.expect_refusal(greedy, f"PSUBSCRIBE {costly[8]}", "^ERR .*this connection")
        self.subscribe(self.connect(), costly[8], "psubscribe")
        greedy.command("PUNSUBSCRIBE", costly[0])
        self.assertEqual(greedy.command("PSUBSCRIBE", costly[8])[2], 8)

    def test_a_gateway_that_has_crashed_gets_its_patterns_again(self):
        patterns = [f"__keyspace@*__:session:{number}" for number in range(500)]
        for _ in range(2):
            port = self.cluster.start_gateway(0, "doomed")
            self.subscribe_all(self.connect(port=port), "PSUBSCRIBE", patterns)
            self.cluster.kill_gateway("doomed")

    def test_an_operator_sets_the_events_for_a_confined_gateway(self):
        self.cluster.set_rule("--key", "confined", "+@all ~own:* &*")
        port = self.cluster.start_gateway(0, "confined")
        writer = self.connect(port=port)
        self.expect_refusal(writer, "CONFIG SET notify-keyspace-events KEA")
        self.assertRaisesRegex(ClusterError, "NOPERM", self.notifications, "KEA", client="confined")
        self.assertRaisesRegex(ClusterError, "such as KEA", self.notifications, "Km")
        self.assertIn("Nothing is sent", self.notifications("K"))
        self.assertEqual(self.notifications("KEA"), "notify-keyspace-events is AKE.\n")
        self.assertEqual(self.notifications(), "notify-keyspace-events is AKE.\n")
        subscriber = self.subscribe(self.connect(port=port), "__keyspace@0__:own:a")
        writer.command("SET", "own:a", 1)
        self.expect_message(subscriber, "__keyspace@0__:own:a", "set")
        self.notifications("off")
        self.assertEqual(self.notifications(), "notify-keyspace-events is off.\n")


if __name__ == "__main__":
    unittest.main()
