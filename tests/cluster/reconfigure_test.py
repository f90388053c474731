"""A running cluster changes its servers, sites, protocols and clients."""

import os
import shutil
import signal
import subprocess
import unittest

from changing_cluster import ChangingCluster, CountingClient, new_address
from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for


class ChangingCase(ClusterCase):
    cluster_type = ChangingCluster

    def count_at(self, port):
        wait_for("the gateway listens", lambda: self.listens(port))
        counter = CountingClient(port, f"{self.id()}:{port}")
        self.addCleanup(counter.stop)
        counter.take_longest_pause()
        return counter


class UnderLoad(ChangingCase):
    local = "pbft"
    clients = ("billing",)

    @classmethod
    def start(cls):
        cls.cluster.start({(0, 2): [os.environ["LYING_SERVER"]]})

    def advice_of_status(self):
        problems = self.cluster.health()[1]["problems"]
        name = self.cluster.member(0, 2)["name"]
        return [line for line in problems if f"replace-server --server {name} " in line]

    def test_nothing_is_lost_or_counted_twice(self):
        cluster = self.cluster
        wait_for("the gateway listens", lambda: self.listens(cluster.gateway_ports[0]))
        with self.redis() as redis:
            redis.command("SET", "lied about", "yes")
        wait_for("status names the command that replaces the liar", self.advice_of_status)
        counters = [self.count_at(cluster.gateway_ports[site]) for site in (0, 2)]
        changes = [
            ("cluster replace-server", "--site=amsterdam", "--server=2", "--address", new_address()),
            ("client disable", "billing"),
            ("cluster add-site", "--name=dakar", "--address", *(new_address() for _ in range(4))),
            ("cluster set", "wide=pbft"),
            ("cluster remove-site", "--site=boston", "--set", "wide=paxos"),
            ("cluster add-server", "--site=chennai", "--faults=2", "--address",
             *(new_address() for _ in range(3))),
        ]
        for epoch, change in enumerate(changes, 1):
            self.assertIn(f"Epoch {epoch} is in force.", cluster.change(*change))
            pause_s = max(counter.take_longest_pause() for counter in counters)
            print(f"longest pause of `steward {change[0]}`: {pause_s:.2f} s", flush=True)
            self.assertEqual([counter.faults for counter in counters], [[], []])

        for counter in counters:
            counter.stop()
        self.assertEqual(len(cluster.wait_settled(len(changes))), 4 + 7 + 4)
        removed = {"server-0.2", *(f"server-1.{server}" for server in range(4))}
        wait_for("the removed servers exit", lambda: cluster.retired() == removed)
        port = cluster.start_gateway(1, "gateway-boston")  # Its site is gone.
        wait_for("the gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            for site, counter in zip((0, 2), counters):
                key = f"{self.id()}:{cluster.gateway_ports[site]}"
                self.assertEqual(redis.command("INCR", key), counter.count + 1)
        refused = subprocess.run(cluster.command("status", client="billing"), text=True,
                                 capture_output=True, timeout=PATIENCE_S)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("disabled", refused.stderr)


class TrustedNodes(ChangingCase):
    local = "trusted"
    sites = 1

    def test_members_of_both_roles_and_whole_sites_come_and_go(self):
        cluster = self.cluster
        counter = self.count_at(cluster.gateway_ports[0])
        changes = [
            ("cluster replace-server", "--site=0", "--server=3", "--address", new_address()),
            ("cluster replace-server", "--site=0", "--server=0", "--address", new_address()),
            ("cluster add-server", "--site=0", "--address", new_address()),
            ("cluster remove-server", "--site=0", "--server=1"),
            ("cluster move-server", "--site=0", "--server=4", "--address", new_address()),
            ("cluster add-site", "--name=boston", "--address", *(new_address() for _ in range(3)),
             "--executor", *(new_address() for _ in range(3))),
            ("cluster remove-site", "--site=amsterdam"),
        ]
        refused = cluster.ask("cluster add-site", "--name=boston", "--address", new_address(), code=3)
        self.assertIn("--executor", refused["error"])
        for epoch, change in enumerate(changes, 1):
            self.assertIn(f"Epoch {epoch} is in force.", cluster.change(*change))
            print(f"longest pause of `steward {change[0]}`: {counter.take_longest_pause():.2f} s")
            self.assertEqual(counter.faults, [])
        counter.stop()
        cluster.wait_settled(len(changes))
        wait_for("all former members exit", lambda: len(cluster.retired()) == 9)
        with self.redis() as redis:
            key = f"{self.id()}:{cluster.gateway_ports[0]}"
            self.assertEqual(int(redis.command("GET", key)), counter.count)

        # No server of the cluster file is left, so a new client needs the chain in its key folder.
        cluster.change("client add", "late", "--operator")
        cluster.file.with_suffix(".chain").rename(self.directory / "hidden")
        self.assertEqual(cluster.ask("cluster show", client="late")["epoch"], len(changes) + 1)


class Roles(ChangingCase):
    local = "paxos"
    sites = 1
    top = ("accountability = true",)

    def test_a_read_only_key_cannot_write_and_a_new_operator_can_mark(self):
        cluster = self.cluster
        with self.redis() as redis:
            redis.command("SET", "key", "kept")
        cluster.change("client add", "reports", "--read-only")
        self.assertEqual(cluster.ask("client list")["clients"][-1]["role"], "read-only")
        port = cluster.start_gateway(0, "reports")
        wait_for("the gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            for write in ("SET", "key", "lost"), ("DEL", "key"), ("INCR", "count"):
                with self.assertRaisesRegex(ReplyError, "NOPERM"):
                    redis.command(*write)
            answers = redis.pipeline([("MULTI",), ("SET", "key", "lost"), ("GET", "key"), ("EXEC",)])
            self.assertEqual(answers[-1][1], b"kept")
            self.assertEqual(redis.command("MGET", "key", "count"), [b"kept", None])

        cluster.change("client add", "auditor", "--operator")
        subprocess.run(cluster.command("graph mark", "client:gateway-amsterdam", client="auditor"),
                       check=True, stdout=subprocess.DEVNULL, timeout=PATIENCE_S)
        for server in cluster.wait_settled(2):
            self.assertEqual(server["graph"]["corrupt"], 1)


class Latecomers(ChangingCase):
    """A server, a gateway and an operator's machine miss three changes."""

    local = "pbft"
    sites = 1

    def test_they_catch_up_and_the_removed_key_is_refused(self):
        cluster = self.cluster
        away = self.directory / "away"
        away.mkdir()
        shutil.copy(cluster.file, away)
        counter = self.count_at(cluster.gateway_ports[0])
        counter.stop()
        cluster.signal_process("gateway-amsterdam", signal.SIGSTOP)
        cluster.kill_server(0, 3)
        for server in range(3):
            said = cluster.change("cluster replace-server", "--site=0", f"--server={server}",
                                  "--address", new_address())
            self.assertRegex(said, r"Nobody waits for server amsterdam-\w{8} \(0\.3 at ")
        wait_for("the removed servers exit", lambda: len(cluster.retired()) == 3)

        # No member that this server knew is left, so it needs the shared chain file.
        cluster.start_server(0, 3)
        cluster.wait_settled(3)
        cluster.signal_process("gateway-amsterdam", signal.SIGCONT)
        with self.redis() as redis:
            key = f"{self.id()}:{cluster.gateway_ports[0]}"
            self.assertEqual(redis.command("INCR", key), counter.count + 1)
        here, cluster.file = cluster.file, away / cluster.file.name
        self.assertEqual(cluster.ask("cluster show")["epoch"], 3)

        # It comes back with its keys, on an empty disk and without the chain file.
        cluster.file.with_suffix(".chain").unlink()
        cluster.wipe_server(0, 0)
        cluster.start_server(0, 0)
        wait_for("the removed server exits again", lambda: "server-0.0" in cluster.retired())
        cluster.file = here
        for server in cluster.wait_settled(3):
            self.assertEqual(len(server["peers"]), 3)


class MissedChanges(ChangingCase):
    """Nobody shares a chain file here: a server and a library client ask the others."""

    local = "paxos"
    sites = 1
    clients = ("program",)

    def test_they_catch_up_by_themselves(self):
        cluster = self.cluster
        library = self.enterContext(subprocess.Popen(
            [os.environ["LIBRARY_CLIENT"], cluster.file, cluster.folder("client-program"),
             "program", "0"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(library.kill)

        def increment():
            library.stdin.write("INCR\tcount\n\n")
            library.stdin.flush()
            return library.stdout.readline()

        self.assertEqual(increment(), "+1\n")
        library.send_signal(signal.SIGSTOP)
        cluster.kill_server(0, 2)
        cluster.change("cluster replace-server", "--site=0", "--server=0", "--address",
                       new_address())
        cluster.change("client add", "late")
        cluster.change("cluster set", "timeouts.client_retry=1s")
        wait_for("the removed server exits", cluster.retired)
        cluster.file.with_suffix(".chain").unlink()
        cluster.start_server(0, 2)
        library.send_signal(signal.SIGCONT)
        self.assertEqual(increment(), "+2\n")
        cluster.wait_settled(3)
        port = cluster.start_gateway(0, "late")
        wait_for("the new client's gateway listens", lambda: self.listens(port))
        with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
            self.assertEqual(redis.command("INCR", "count"), 3)


class MissedRemoval(ChangingCase):
    local = "paxos"
    sites = 1

    def test_a_removed_server_that_starts_empty_retires(self):
        cluster = self.cluster
        cluster.change("cluster replace-server", "--site=0", "--server=2", "--address",
                       new_address())
        wait_for("the removed server exits", cluster.retired)
        cluster.file.with_suffix(".chain").unlink()
        (cluster.folder("server-0-2") / "cluster.chain").unlink()
        shutil.rmtree(cluster.data(0, 2))
        cluster.start_server(0, 2)
        wait_for("it exits again", cluster.retired)


class StaleFiles(ChangingCase):
    """One server lies, which its site tolerates only once it runs PBFT."""

    local = "paxos"
    sites = 1
    clients = ("program",)

    def test_a_client_without_the_chain_believes_no_single_server(self):
        cluster = self.cluster
        stale = self.directory / "stale" / cluster.file.name
        stale.parent.mkdir()
        text = cluster.file.read_text()
        cluster.file.write_text("open_gateways = false\n" + text)
        refused = cluster.ask("client disable", "program", code=3)
        self.assertIn("yours has `open_gateways = false`", refused["error"])
        for file in cluster.file, stale:
            file.write_text(text)

        cluster.change("cluster add-server", "--site=0", "--address", new_address(), "--set",
                       "site.amsterdam.protocol=pbft")
        with self.redis() as redis:
            redis.command("SET", "key", "true")
        cluster.wait_settled(1)
        cluster.stop_server(0, 0)
        cluster.start_server(0, 0, [os.environ["LYING_SERVER"]])
        wait_for("the liar answers", lambda: (0, 0) in cluster.status())
        for _ in range(10):
            stale.with_suffix(".chain").unlink(missing_ok=True)
            said = subprocess.run(
                [os.environ["LIBRARY_CLIENT"], stale, cluster.folder("client-program"), "program",
                 "0"], input="GET\tkey\n\n", text=True, capture_output=True, timeout=PATIENCE_S)
            self.assertEqual(said.stdout, "+true\n")


class Refusals(ChangingCase):
    local = "pbft"
    sites = 1
    crypto = ('scheme = "bls12-381"',)

    def test_unsafe_changes_say_why_and_a_dry_run_changes_nothing(self):
        epoch = self.cluster.ask("cluster show")["epoch"]
        for words, verb, *arguments in [
                ("servers", "cluster remove-server", "--site=0", "--server=1"),
                ("only site", "cluster remove-site", "--site=0"),
                ("add an operator first", "client disable", "operator"),
                ("operators", "cluster set", "operators_needed=2"),
                ("keeps no graph", "graph stop"),
                ("(0.1 at ", "cluster set", "timeouts.client_retry=3s", "--absent", "0.0", "0.1"),
                ("--out", "client add", "billing"),
                ("no change is pending", "cluster withdraw")]:
            with self.subTest(verb):
                self.assertIn(words, self.cluster.ask(verb, *arguments, code=3)["error"])
        tried = self.cluster.ask("cluster remove-server", "--site=0", "--server=1", "--faults=0",
                                 "--dry-run")
        self.assertEqual(tried["state"], "dry run")
        self.assertNotEqual(tried["tolerates"]["before"], tried["tolerates"]["after"])
        shown = self.cluster.ask("cluster show")
        self.assertEqual((shown["epoch"], shown["pending"]), (epoch, None))

    def test_a_change_waits_for_a_server_and_its_shares_and_can_be_withdrawn(self):
        cluster = self.cluster
        counter = self.count_at(cluster.gateway_ports[0])
        replace = ("cluster replace-server", "--site=0", "--server=1", "--address", new_address())
        self.assertEqual(cluster.ask(*replace, "--out=unused", "--timeout=1", code=5)["state"],
                         "pending")
        waits_for = "\n".join(cluster.ask("cluster show")["pending"]["waits_for"])
        self.assertRegex(waits_for, r"\(0.1 at .* does not answer")
        self.assertRegex(waits_for, r"\(0.2 at .* lacks its share")
        self.assertIn("pending", cluster.ask("client disable", "gateway-amsterdam", code=3)["error"])
        self.assertEqual(cluster.ask("cluster withdraw")["state"], "withdrawn")

        self.assertIn("is in force", cluster.change(*replace))
        counter.take_longest_pause()
        counter.stop()
        self.assertEqual(counter.faults, [])
        cluster.wait_settled(1)
        self.assertEqual(cluster.ask("cluster history")["epochs"][1]["approved_by"], ["operator"])
        verified = subprocess.run([cluster.steward, "keys", "verify", cluster.folder("server-0-2")],
                                  text=True, capture_output=True, timeout=PATIENCE_S)
        self.assertIn("its identity key is usable", verified.stdout, verified.stderr)


if __name__ == "__main__":
    unittest.main()
