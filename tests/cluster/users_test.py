"""Users and their rules hold at every site, on open connections, and through restarts and epochs."""

import unittest

from cluster_case import ReplyError, wait_for
from message_case import MessageCase


class Users(MessageCase):
    top = ("accountability = true",)

    def add_user(self, name):
        self.cluster.set_rule("--user", name, f"on >first ~{name}:* &{name}:* +@all")

    def rules(self):
        listed = self.cluster.ask("acl list")
        return listed["users"], {name: key["rule"] for name, key in listed["keys"].items()}

    def expect_confined(self, redis, name):
        self.assertEqual(redis.command("ACL", "WHOAMI"), name.encode())
        self.assertEqual(redis.command("SET", f"{name}:key", "value"), b"OK")
        self.assertEqual(redis.command("KEYS", "*"), [f"{name}:key".encode()])
        for command in ("GET other", "SET other 1", "PUBLISH other 1", "SUBSCRIBE other"):
            self.expect_refusal(redis, command, "^NOPERM this user")

    def expect_revoked(self, redis, command, name):
        """A connection whose login is void is closed, unless the servers refuse its command first."""
        try:
            self.expect_refusal(redis, command)
        except ConnectionError:
            self.assertIn(name, ("disabled", "renewed", "deleted"))

    def test_a_user_logs_in_at_every_site(self):
        self.connect().command("SET", "other", "value")
        self.add_user("ann")
        for site in range(self.sites):
            self.expect_confined(self.login(site, "ann", "first"), "ann")
            self.expect_refusal(self.connect(site), "AUTH ann wrong", "^WRONGPASS")
            self.assertIn(b"ann", self.connect(site).command("ACL", "LOG")[0])

    def test_a_revocation_reaches_open_connections(self):
        publisher = self.connect()
        for name, words in (("narrowed", "resetkeys resetchannels"), ("disabled", "off"),
                            ("muted", "-@all"), ("renewed", "<first >second"), ("deleted", None)):
            with self.subTest(name):
                self.add_user(name)
                channel = f"{name}:news"
                writer, reader = self.login(1, name, "first"), self.login(2, name, "first")
                subscriber = self.subscribe(self.login(2, name, "first"), channel)
                bystander = self.subscribe(self.connect(2), channel)
                writer.command("SET", f"{name}:key", "before")
                self.assertEqual(writer.command("PUBLISH", channel, "before"), 2)
                self.expect_message(subscriber, channel, "before")
                if words:
                    self.cluster.set_rule("--user", name, words)
                else:
                    self.cluster.run_as("operator", "acl delete", "--user", name)
                self.expect_revoked(writer, f"SET {name}:key after", name)
                self.assertEqual(publisher.command("PUBLISH", channel, "after"), 1)
                self.expect_end(subscriber)
                self.expect_revoked(reader, f"GET {name}:key", name)
                self.assertEqual(publisher.command("GET", f"{name}:key"), b"before")
                for text in ("before", "after"):
                    self.expect_message(bystander, channel, text)

    def test_rules_outlast_a_restart_of_all_servers_and_an_epoch(self):
        cluster = self.cluster
        self.add_user("bob")
        cluster.set_rule("--key", "billing", "%R~bob:* +@all")  # The key does not exist yet.
        rules = self.rules()
        old = self.login(1, "bob", "first")
        subscriber = self.subscribe(self.login(2, "bob", "first"), "bob:news")

        def restart():
            servers = cluster.live_servers()
            cluster.kill_servers(servers)
            for server in servers:
                cluster.start_server(*server)
            wait_for("all are connected", self.connected)

        for step in (restart, lambda: cluster.change("client add", "billing"), restart):
            step()
            self.assertEqual(self.rules(), rules)
            self.expect_confined(old, "bob")
            old.command("PUBLISH", "bob:news", "again")
            self.expect_message(subscriber, "bob:news", "again")
        new = self.connect(port=cluster.start_gateway(2, "billing"))
        self.assertEqual(new.command("AUTH", "bob", "first"), b"OK")
        self.assertEqual(new.command("GET", "bob:key"), b"value")
        with self.assertRaisesRegex(ReplyError, "^NOPERM this client's key"):
            new.command("DEL", "bob:key")


if __name__ == "__main__":
    unittest.main()
