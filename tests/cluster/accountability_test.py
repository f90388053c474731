"""A compromised client is discovered in a running cluster: what it tainted is listed with the way by
which it came, and the clean state is read through a gateway, adopted, and kept over a restart."""

import json
import os
import re
import subprocess
import time
import unittest

from cluster_case import PATIENCE_S, ClusterCase, ClusterError, Redis, ReplyError, wait_for


class Accountability(ClusterCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)
    ordering = ("checkpoint_interval = 16",)
    clients = ("intruder",)

    def graph(self, verb, *arguments):
        return self.cluster.graph(verb, *arguments)

    @staticmethod
    def offline(verb, folder, *arguments):
        return subprocess.run([os.environ["STEWARD"], "graph", verb, "--graph", folder, *arguments],
                              check=True, capture_output=True, text=True, timeout=60).stdout

    def test_a_compromised_client(self):
        port = self.cluster.start_gateway(0, "intruder")
        wait_for("the intruder's gateway listens", lambda: self.listens(port))
        with self.redis() as good, Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as bad:
            good.command("SET", "plan", "stay")
            good.pipeline([("SET", f"weather:{i}", "fine") for i in range(50)])
            bad.command("SET", "sighting", "there")
            self.assertEqual(good.command("GET", "sighting"), b"there")
            good.command("SET", "plan", "go there")
            good.command("SET", "lunch", "soup")

            said = self.graph("mark", "client:intruder")
            self.assertIn("1 of 5 updates are corrupt, 1 suspect", said)
            affected = json.loads(self.graph("affected", "--json"))
            self.assertEqual([(one["what"], one["label"]) for one in affected["affected"]],
                             [("SET sighting", "corrupt"), ("SET plan", "suspect"),
                              ("SET lunch", "exposed")])
            path = json.loads(self.graph("explain", "plan", "--json"))
            self.assertEqual([one["client"] for one in path],
                             ["intruder", "gateway-amsterdam"])

            made = json.loads(self.graph("regenerate", "--exposed", "--json"))
            self.assertEqual((made["executed"], made["excluded"]), (3, 2))
            good.command("SELECT", "clean-and-exposed")
            self.assertEqual(good.command("MGET", "plan", "sighting", "lunch"),
                             [b"stay", None, b"soup"])
            with self.assertRaises(ReplyError):
                good.command("SET", "plan", "flee")
            good.command("SELECT", "0")
            self.assertEqual(good.command("GET", "plan"), b"go there")

            self.assertIn(b"$4\r\nplan\r\n$8\r\ngo there\r\n", self.cluster.backup())

            self.graph("adopt", "--exposed", made["digest"])
            self.assertEqual(good.command("MGET", "plan", "sighting"), [b"stay", None])

            self.cluster.kill_server(0, 3)
            self.cluster.start_server(0, 3)
            servers = wait_for("all servers have the same graph", self.equal)
            self.assertEqual(len({one.graph["digest"] for one in servers.values()}), 1)

        # The offline verbs ask what was exported.
        folder = str(self.cluster.directory / "graph")
        self.graph("export", "--format", "folder", "--out", folder)
        self.assertIn("SET plan", self.offline("blast", folder, "SET sighting"))


class HoweverItTravels(ClusterCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)

    def affected_by(self, user):
        self.cluster.graph("mark", f"client:gateway-amsterdam/{user}")
        self.addCleanup(self.cluster.graph, "unmark", f"client:gateway-amsterdam/{user}")
        listed = json.loads(self.cluster.graph("affected", "--json"))["affected"]
        return [one["what"] for one in listed]

    def user(self, name):
        redis = self.enterContext(self.redis())
        redis.command("CLIENT", "SETNAME", name)
        return redis

    def test_each_part_of_a_pack_has_its_own_author(self):
        users = [self.user(f"u{number}") for number in range(50)]
        for count in (1, 2, 3):
            for number, redis in enumerate(users):
                redis.send([("MULTI",), ("INCRBY", f"k{number}", number), ("EXEC",)])
            for number, redis in enumerate(users):
                self.assertEqual(redis.receive(3)[2], [count * number])
        self.assertEqual(self.affected_by("u17"), ["INCRBY k17"] * 3)

    def test_each_part_of_a_pipeline_rests_on_what_was_read_before(self):
        self.user("bad").command("SET", "rate", 9)
        good = self.user("good")
        good.command("EXISTS", "rate")
        good.pipeline([("SET", "first", 1), *[("GET", "nothing")] * 5, ("SET", "last", 1)])
        self.assertEqual(len(self.affected_by("bad")), 3)


class Alternatives(ClusterCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)
    clients = ("program",)

    def labels(self):
        listed = json.loads(self.cluster.graph("affected", "--json"))["affected"]
        return {one["what"]: one["label"] for one in listed}

    def test_a_write_that_depends_on_a_or_b_is_clean_while_one_is(self):
        with self.redis() as redis:
            for name in "ab":
                redis.pipeline([("CLIENT", "SETNAME", f"sensor-{name}"), ("SET", name, "storm")])
            redis.command("CLIENT", "SETNAME", "planner")
            self.assertEqual(redis.command("GETANY", "a", "b"), [b"storm", b"storm"])
            redis.command("SET", "plan", "stay")
            subprocess.run(
                [os.environ["LIBRARY_CLIENT"], self.cluster.file, self.cluster.folder("client-program"),
                 "program", "0"], input="GETANY\ta\tb\n\nSET\twarning\ton\n\n", text=True,
                check=True, capture_output=True, timeout=PATIENCE_S)

            self.cluster.graph("mark", "a")
            self.assertEqual(self.labels(), {"SET a": "corrupt"})
            self.cluster.graph("regenerate")
            redis.command("SELECT", "clean")
            self.assertEqual(redis.command("MGET", "a", "plan", "warning"), [None, b"stay", b"on"])

            self.cluster.graph("mark", "b")
            self.assertEqual(self.labels(), {"SET a": "corrupt", "SET b": "corrupt",
                                             "SET plan": "suspect", "SET warning": "suspect"})


class WhoHadSeenIt(ClusterCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)

    def user(self, name):
        redis = self.enterContext(self.redis())
        redis.command("CLIENT", "SETNAME", name)
        return redis

    def ask(self, *arguments):
        return json.loads(self.cluster.graph(*arguments, "--json"))

    def test_a_read_counts_for_all_later_writes_of_a_connection_and_of_a_pool(self):
        self.user("eve").pipeline([("SET", "rate", 9), ("CLIENT", "SETNAME", "accounting")])
        lea = self.user("lea")
        self.user("tom").command("SET", "lunch", "soup")
        for name, reader, writer in ("lea", lea, lea), ("pool", self.user("pool"), self.user("pool")):
            reader.command("GET", "rate")
            writer.command("SET", f"lastseen:{name}", "now")
            writer.command("SET", f"bill:{name}", 990)
        self.cluster.graph("mark", "client:gateway-amsterdam/eve")
        self.assertEqual([(one["what"], one["label"]) for one in self.ask("affected")["affected"]],
                         [("SET rate", "corrupt"),
                          ("SET lastseen:lea", "suspect"), ("SET bill:lea", "exposed"),
                          ("SET lastseen:pool", "suspect"), ("SET bill:pool", "exposed")])
        self.assertEqual([one["what"] for one in self.ask("explain", "bill:pool")],
                         ["SET rate", "SET lastseen:pool", "SET bill:pool"])
        self.assertIn("restarted:", self.cluster.graph("adopt", self.ask("regenerate")["digest"]))
        self.assertEqual(lea.command("KEYS", "*"), [b"lunch"])

        self.cluster.graph("mark", "restarted:gateway-amsterdam/lea")
        lea.command("SET", "bill:lea", 100)
        self.user("pool").command("SET", "bill:pool", 100)
        self.assertEqual([self.ask("explain", key)[-1]["label"] for key in ("bill:lea", "bill:pool")],
                         ["not affected", "exposed"])


class TimesOfDay(ClusterCase):
    local = "pbft"
    sites = 1
    top = ("accountability = true",)

    def test_what_a_client_wrote_between_two(self):
        def wrote(client, *bounds):
            return json.loads(self.cluster.graph("wrote", client, "--json", "--server", "2", *bounds))

        for key in "early", "meant", "late":
            for name in "tom", "lea":
                with self.redis() as redis:
                    redis.pipeline([("CLIENT", "SETNAME", name), ("SET", key, name)])
            self.wait_equal()
            second = int(time.time())
            wait_for("the next second begins", lambda: time.time() > second + 1.1)
        meant = wrote("gateway-amsterdam/lea")[1]["time"]
        self.cluster.kill_server(0, 2)
        self.cluster.start_server(0, 2)
        self.wait_equal()
        for bound in meant, meant[11:19]:
            found = wrote("gateway-amsterdam/lea", "--from", bound, "--to", bound)
            self.assertEqual([(one["what"], one["time"]) for one in found], [("SET meant", meant)])
        self.assertEqual(len(wrote("gateway-amsterdam")), 6)
        self.assertEqual(wrote("gateway-amsterdam", "--to", "2020-01-01"), [])


class Shares(ClusterCase):
    """An intruder uses up its names and its history, while a server is away."""

    local = "pbft"
    sites = 1
    top = ("accountability = true", 'accountability_memory = "16MiB"')
    ordering = ("checkpoint_interval = 16",)
    clients = ("intruder",)

    def test_it_is_left_out_and_all_logs_tell_by_whom(self):
        cluster = self.cluster
        port = cluster.start_gateway(0, "intruder")
        wait_for("the intruder's gateway listens", lambda: self.listens(port))
        cluster.kill_server(0, 3)
        with self.redis() as good, Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as bad:
            good.command("SET", "plan", "stay")
            bad.command("SET", "plan", "go")
            for i in range(1005):
                bad.command("CLIENT", "SETNAME", f"user{i}")
                bad.command("SET", "large", "x" * 8000)
                if i % 100 == 0:
                    good.command("INCR", "count")
            said = cluster.run_as("operator", "status")
            self.assertIn("names are used up for 1 of the clients", said)
            self.assertIn("a client has used up its share", said)
            with self.assertRaisesRegex(ClusterError, "not told apart"):
                cluster.graph("mark", "client:intruder/user1004")
            self.assertIn("cannot be regenerated", cluster.graph("mark", "plan"))
            cluster.graph("unmark", "plan")
            cluster.graph("mark", "client:intruder")
            said = cluster.graph("regenerate")
            self.assertIn("Mark all that is bad first", said)
            digest = re.search(r"graph adopt (\w+)", said)[1]
            cluster.graph("adopt", digest)
            self.assertEqual(good.command("MGET", "plan", "large", "count"), [b"stay", None, b"11"])
            for _ in range(40):  # the orders come to lie before a checkpoint
                good.command("INCR", "count")
        cluster.start_server(0, 3)
        self.wait_equal()
        logs = [re.findall(r"order of operator at sequence (\d+): (.*)", cluster.log(0, server))
                for server in range(4)]
        self.assertEqual(logs, [logs[0]] * 4)
        self.assertEqual([words for _, words in logs[0]],
                         ["mark client:intruder/user1004@0 (refused)", "mark 1", "unmark 1",
                          "mark client:intruder@0", "regenerate", f"adopt {digest[:16]}"])


if __name__ == "__main__":
    unittest.main()
