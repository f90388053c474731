"""Where two operators are required, one key changes nothing and reads nothing. Auditors only read,
and the log shows all that operators have done."""

import json
import re
import unittest

from approvals_case import (AUDITOR, FIRST, GATEWAY, MAY_DO_ALL, MAY_READ, PENDING, REFUSED, SECOND,
                            THIRD, ApprovalsCase)

EXECUTED = "The action is approved, and has been executed."
WITH_GRAPH = ("accountability = true",)


class OneServer(ApprovalsCase):
    needed = 2
    top = ()

    def setUp(self):
        self.cluster = self.new_cluster(needed=self.needed, top=self.top)
        self.cluster.call("SET", "door", "closed")

    def shows(self, verb, *arguments):
        return self.cluster.say(AUDITOR, verb, *arguments)

    def check_needs_two(self, command, description, has_effect):
        """`description` is a pattern for all that `steward approve` says the action does."""
        cluster = self.cluster
        self.assertFalse(has_effect())
        name = cluster.propose(*command)
        self.assertIn("1 of 2 approvals", cluster.say(FIRST, "approve", name, code=PENDING))
        self.assertFalse(has_effect())
        by, text = cluster.pending()[name]
        self.assertEqual(by, FIRST)
        self.assertRegex(text, rf"\A{description}\Z")
        said = cluster.say(SECOND, "approve", name)
        self.assertIn("".join(f"  {line}\n" for line in text.splitlines()), said)
        self.assertIn(EXECUTED, said)
        self.assertTrue(has_effect())
        (entry,) = cluster.entries("--count=1")
        self.assertEqual((entry["digest"], entry["text"], entry["failure"], entry["verified"]),
                         (name, text, "", True))
        return said

    def fails(self, *command):
        return isinstance(self.cluster.call(*command), Exception)


class Actions(OneServer):
    def test_settings(self):
        self.check_needs_two(("scripts", "--allow", "all"), "allow all scripts",
                             lambda: not self.fails("EVAL", "return 1", 0))
        self.check_needs_two(("budget", 2), "set the factor of the budgets of work to 2",
                             lambda: "work is 2" in self.shows("budget"))
        self.check_needs_two(("events", "KEA"), ".* AKE", lambda: "AKE" in self.shows("events"))
        self.check_needs_two(("maxmemory", "--message-log=1MiB"),
                             "set the message log to 1048576 bytes",
                             lambda: "1MiB" in self.shows("maxmemory", "--message-log=show"))
        self.check_needs_two(("maxmemory", 1), "set maxmemory to 1 bytes?",
                             lambda: self.fails("APPEND", "door", "x" * 100))
        self.check_needs_two(("acl set", "--user=default", "--", "off"),
                             "change the rule of user 'default': off",
                             lambda: self.fails("GET", "door"))

    def test_an_import_needs_an_approved_grant(self):
        cluster = self.cluster
        (cluster.directory / "door.resp").write_bytes(
            b"*3\r\n$3\r\nSET\r\n$4\r\ndoor\r\n$4\r\nopen\r\n")

        def check_refusal():
            self.assertIn("`steward acl set --key`",
                          cluster.say(FIRST, "import", "door.resp", code=REFUSED))
            self.assertEqual(cluster.call("GET", "door"), b"closed")

        check_refusal()
        grant = cluster.propose("acl set", "--key", FIRST, "--", *MAY_DO_ALL)
        check_refusal()
        cluster.run(SECOND, "approve", grant)
        cluster.run(FIRST, "import", "door.resp")
        self.assertEqual(cluster.call("GETSET", "door", "closed"), b"open")
        self.assertIn(f"may write ({FIRST})", self.shows("status", "--single-points"))
        cluster.propose("maxmemory", 1)  # The right to data is no right to admin commands.
        cluster.agree("acl set", "--key", FIRST, "--", "reset")
        check_refusal()

    def test_histories(self):
        cluster = self.cluster
        history = "the history of the prefix 'door'"
        self.check_needs_two(("history add", "door", "--keep=1d"),
                             f"begin {history}, with entries kept for 86400000 ms .*",
                             lambda: "'door'" in self.shows("history list"))
        self.check_needs_two(("history set", "door", "--quota=1MiB"),
                             f".* {history}, with a quota of 1048576 bytes",
                             lambda: "1MiB" in self.shows("history list"))
        cluster.call("SET", "door", "secret")
        for verb, *more in ("show",), ("revert",), ("redact", "--all"):
            self.assertIn("`steward acl set --key`",
                          cluster.say(FIRST, f"history {verb}", "door", *more, code=REFUSED))
        cluster.agree("acl set", "--key", FIRST, "--", *MAY_READ)
        self.check_needs_two(("history revert", "door"), r"run SET door closed IFREV \S+(\n.*)?",
                             lambda: cluster.call("GET", "door") == b"closed")
        self.check_needs_two(("history redact", "door", "--all"),
                             r"(redact in revision '\S+' of the key 'door': .*\n?){2}",
                             lambda: "secret" not in self.shows("history show", "door"))
        self.check_needs_two(("history remove", "door"), f"remove {history}, with all its entries",
                             lambda: "'door'" not in self.shows("history list"))

    def test_run(self):
        cluster = self.cluster
        said = self.check_needs_two(("run", "--", "GETSET", "door", "wide open"),
                                    r"run GETSET door 'wide open'(\n.*clock.*)?",
                                    lambda: cluster.call("GET", "door") == b"wide open")
        self.assertIn("closed", said)
        name = cluster.propose("run", "--", "LPUSH", "door", "x")
        self.assertIn("WRONGTYPE", cluster.say(SECOND, "approve", name, code=REFUSED))
        self.assertIn("It has failed: WRONGTYPE", self.shows("log", "--count=1"))
        self.assertIn("unknown command", cluster.say(FIRST, "run", "--", "NOSUCH", code=REFUSED))
        self.assertEqual(cluster.pending(), {})

    def test_the_same_admin_command_approves(self):
        cluster = self.cluster
        for command in (("maxmemory", "1GiB"), ("scripts", "--allow=all"), ("budget", 2),
                        ("events", "KEA"), ("history add", "door"),
                        ("acl set", "--user=ann", "--", "on", "nopass")):
            with self.subTest(command):
                name = cluster.propose(*command)
                self.assertEqual(cluster.propose(*command), name)
                cluster.run(THIRD, *command)
                self.assertEqual(cluster.entries()[-1]["digest"], name)

    def test_a_repeated_run_command_says_that_it_is_a_new_action(self):
        command = ("run", "--", "SET", "door", "open")
        self.cluster.propose(*command)
        self.assertIn("this is a new action", self.cluster.say(SECOND, *command, code=PENDING))
        self.assertEqual(len(self.cluster.pending()), 2)

    def test_an_approver_is_warned_of_a_password(self):
        name = self.cluster.propose("acl set", "--user=ann", "--", "on", ">a long password")
        listed = self.shows("approve")
        self.assertIn("may know the password", listed)
        self.assertNotIn("a long password", listed)
        self.cluster.run(SECOND, "approve", name)
        self.assertEqual(self.cluster.call("AUTH", "ann", "a long password"), b"OK")

    def test_withdrawn_replaced_and_lapsed_actions_never_run(self):
        cluster = self.cluster

        def check_is_gone(name):
            self.assertNotIn(name, cluster.pending())
            self.assertIn("no pending action has this name",
                          cluster.say(SECOND, "approve", name, code=REFUSED))

        withdrawn = cluster.propose("maxmemory", 1)
        cluster.run(THIRD, "approve", "--withdraw")
        self.assertEqual(list(cluster.pending()), [withdrawn])
        self.assertEqual(cluster.health()[1]["open_actions"], 1)
        self.assertIn("`steward approve`", self.shows("status"))
        cluster.run(FIRST, "approve", "--withdraw")
        check_is_gone(withdrawn)
        self.assertEqual(cluster.health()[1]["open_actions"], 0)

        replaced = cluster.propose("maxmemory", 2)
        self.assertIn(f"takes back your approval of action {replaced}",
                      cluster.say(FIRST, "maxmemory", 3, code=PENDING))
        check_is_gone(replaced)

        (lapsed,) = cluster.pending()
        decided = cluster.propose("budget", 2, client=THIRD)
        self.assertCountEqual(cluster.pending(), [lapsed, decided])
        cluster.run(SECOND, "approve", decided)
        check_is_gone(lapsed)
        check_is_gone(decided)
        self.assertEqual([one["digest"] for one in cluster.entries()], [decided])
        self.assertEqual(cluster.call("SET", "another", "x" * 100), b"OK")
        self.assertIn("64 hexadecimal digits", cluster.say(SECOND, "approve", "abc", code=REFUSED))

    def test_bytes_that_cannot_be_shown_need_an_own_copy(self):
        cluster = self.cluster
        (cluster.directory / "payload").write_bytes(b"\xff\x00 not a request")
        (cluster.directory / "other").write_bytes(b"other bytes")
        name = cluster.propose("run", "--payload=payload")
        self.assertRegex(cluster.pending()[name][1], r"^execute 16 bytes with the SHA-256 hash \w{64}$")
        self.assertRegex(cluster.say(SECOND, "approve", name, code=REFUSED),
                         "nothing is approved.*--payload")
        self.assertIn("differs from other",
                      cluster.say(SECOND, "approve", name, "--payload=other", code=REFUSED))
        self.assertEqual(cluster.pending()[name][0], FIRST)
        self.assertIn(EXECUTED, cluster.say(SECOND, "approve", name, "--payload=payload"))
        self.assertEqual(cluster.call("GET", "door"), b"closed")

    def test_hostile_bytes_are_shown_safely(self):
        cluster = self.cluster
        hostile = "x\x1b[2J\r\nAction forged\u202e\x9b"
        for command in (("run", "--", "SET", hostile, hostile), ("history add", hostile),
                        ("run", "--", "HINCRBY", "hash", "field", hostile)):
            with self.subTest(command):
                name = cluster.propose(*command)
                said = self.shows("approve")
                said += cluster.say(SECOND, "approve", name, code=REFUSED * ("HINCRBY" in command))
                said += self.shows("log") + cluster.entries()[-1]["text"]
                self.assertNotRegex(said, "(?m)[\x1b\r\u202e\x9b]|^ *Action forged")


class Graph(OneServer):
    top = WITH_GRAPH

    def test_a_mark_a_regeneration_and_an_adoption(self):
        cluster = self.cluster
        cluster.call("SET", "door", "open")
        self.check_needs_two(("graph mark", 1), "steward graph mark 1",
                             lambda: "1 of 2 updates are corrupt" in self.shows("graph affected"))

        def is_regenerated():
            with cluster.connect() as redis:
                return redis.pipeline([("SELECT", "clean"), ("GET", "door")]) == [b"OK", b"closed"]

        self.check_needs_two(("graph regenerate",), "steward graph regenerate", is_regenerated)
        digest = json.loads(cluster.run(SECOND, "graph regenerate", "--json").stdout)["digest"]
        said = self.check_needs_two(("graph adopt", digest),
                                    rf"steward graph adopt {digest[:16]}.*\nof the updates before 2",
                                    lambda: cluster.call("GET", "door") == b"closed")
        self.assertIn("an adoption erases", said)
        self.assertEqual(len(cluster.entries()), 3)

    def test_an_approved_regeneration_says_what_to_adopt(self):
        self.cluster.agree("graph mark", 0)
        self.cluster.agree("graph regenerate")
        self.assertRegex(self.cluster.say(FIRST, "graph regenerate"), r"steward graph adopt \w{64}")

    def test_a_repeated_command_goes_on_with_its_next_mark(self):
        self.cluster.call("SET", "window", "open")
        command = ("graph mark", 0, 1)
        self.assertIn("only mark 1 of 2", self.cluster.say(FIRST, *command, code=PENDING))
        self.cluster.run(SECOND, *command, code=PENDING)
        self.cluster.run(FIRST, *command)
        self.assertEqual([one["text"] for one in self.cluster.entries()[-2:]],
                         ["steward graph mark 0", "steward graph mark 1"])

    def test_a_key_that_an_operator_may_not_read_is_not_called_unwritten(self):
        for verb in "graph explain", "graph mark":
            with self.subTest(verb):
                self.assertIn("steward acl", self.cluster.say(FIRST, verb, "door", code=REFUSED))


class Rights(OneServer):
    top = WITH_GRAPH

    def test_an_operator_has_no_right_to_data(self):
        cluster = self.cluster
        port = cluster.start_gateway_of(FIRST)
        for command in (("GET", "door"), ("SET", "door", "open"), ("KEYS", "*"), ("FLUSHALL",),
                        ("PUBLISH", "news", "x"), ("PROVE", "nonce", "GET", "door"),
                        ("CONFIG", "SET", "notify-keyspace-events", "KEA")):
            self.assert_error(cluster.call(*command, port=port), "^NOPERM")
        self.assertIsInstance(cluster.call("SUBSCRIBE", "news", port=port), Exception)
        for command in (("backup",), ("backup", "--key-by-key"), ("prove", "door", "--nonce=n"),
                        ("graph wrote", GATEWAY)):
            self.assertNotRegex(cluster.say(FIRST, *command, code=REFUSED), "closed|SET door")
        self.assertEqual(cluster.pending(), {})

        cluster.agree("acl set", "--key", FIRST, "--", *MAY_READ)
        self.assertEqual(cluster.call("GET", "door", port=port), b"closed")
        self.assert_error(cluster.call("SET", "door", "open", port=port), "^NOPERM")
        self.assertIn("closed", cluster.say(FIRST, "backup"))
        cluster.run(FIRST, "backup", "--snapshot=snapshot")
        cluster.run(FIRST, "prove", "door", "--nonce=n")
        cluster.run(SECOND, "backup", code=REFUSED)

    def test_a_refused_subscription_names_its_cause(self):
        port = self.cluster.start_gateway_of(FIRST)
        self.assert_error(self.cluster.call("SUBSCRIBE", "news", port=port), "^NOPERM")

    def test_a_refused_backup_names_the_remedy(self):
        self.assertIn("auditor", self.cluster.say(FIRST, "backup", "--out=copy", code=REFUSED))

    def test_an_auditor_reads_everything(self):
        cluster = self.cluster
        self.assertEqual(cluster.call("GET", "door", port=cluster.start_gateway_of(AUDITOR)), b"closed")
        self.assertIn("closed", self.shows("backup"))
        self.shows("backup", "--snapshot=snapshot")
        self.assertIn("is intact", self.shows("backup", "--verify=snapshot"))
        self.assertIn("with no right to data", self.shows("acl list"))
        self.assertIn("SET door", self.shows("graph wrote", GATEWAY))
        self.assertIn("SET door", self.shows("graph explain", "door"))
        self.assertIn("no entry", self.shows("log"))
        (cluster.directory / "proof").write_text(
            cluster.run(AUDITOR, "prove", "door", "--nonce=n").stdout)
        self.assertIn("closed", self.shows("verify", "--proof=proof", "--nonce=n", "door"))

        cluster.agree("acl set", "--key", AUDITOR, "--", "~public:*", "+@read")
        for command in (("backup",), ("backup", "--snapshot=second"), ("prove", "door", "--nonce=n")):
            cluster.run(AUDITOR, *command, code=REFUSED)

    def test_an_auditor_changes_nothing(self):
        cluster = self.cluster
        cluster.agree("acl set", "--key", AUDITOR, "--", *MAY_DO_ALL)
        port = cluster.start_gateway_of(AUDITOR)
        for command in (("SET", "door", "open"), ("FLUSHALL",), ("PUBLISH", "news", "x"),
                        ("CONFIG", "SET", "notify-keyspace-events", "KEA")):
            self.assert_error(cluster.call(*command, port=port), "^NOPERM")
        self.shows("backup", "--snapshot=snapshot")
        name = cluster.propose("maxmemory", 1)
        for command in (("approve", name), ("approve", "--withdraw"), ("maxmemory", 1), ("budget", 2),
                        ("approve", "--snapshot-by", FIRST), ("run", "--", "DEL", "door"),
                        ("scripts", "--allow=all"), ("events", "KEA"), ("history add", "door"),
                        ("acl set", "--user=default", "--", "off"), ("graph mark", 0),
                        ("graph regenerate",), ("restore", "snapshot"), ("restore", "--cancel"),
                        ("client disable", THIRD)):
            with self.subTest(command):
                cluster.run(AUDITOR, *command, code=REFUSED)
        self.assertEqual(cluster.pending()[name][0], FIRST)
        self.assertEqual(len(cluster.entries()), 1)
        self.assertEqual(cluster.call("GET", "door"), b"closed")

    def test_an_ordinary_client_sees_no_action(self):
        for command in ("log",), ("approve",), ("status", "--single-points"):
            self.assertIn("not an operator or an auditor",
                          self.cluster.say(GATEWAY, *command, code=REFUSED))

    def test_a_new_operator_makes_its_own_key(self):
        self.assertRegex(
            self.cluster.say(FIRST, "client add", "fourth", "--operator", "--out=new", code=REFUSED),
            "`steward keys new`.*--public-key")
        self.assertFalse((self.cluster.directory / "new").exists())

    def test_single_points(self):
        def points():
            return json.loads(self.shows("status", "--single-points", "--json"))["single_points"]

        client, host = points()
        self.assertIn(f"without a rule ({GATEWAY})", client)
        self.assertIn("(127.0.0.1) can change all data", host)
        self.cluster.agree("acl set", "--key", GATEWAY, "--", *MAY_READ)
        self.assertEqual(points(), [host])
        self.assertIn(f"- {host}\n", self.cluster.say(FIRST, "status", "--single-points"))


class LogOfOneOperator(OneServer):
    needed = 1
    top = WITH_GRAPH

    def test_it_has_commands_and_changes_but_no_questions(self):
        cluster = self.cluster
        self.assertIn("operators_needed=2", self.shows("status", "--single-points"))
        cluster.run(FIRST, "maxmemory", "1GiB")
        for question in "maxmemory", "acl list", "scripts", "budget", "history list", "log":
            cluster.run(FIRST, question)
        cluster.run(SECOND, "history add", "door")
        cluster.run(FIRST, "cluster set", "operators_needed=2")
        cluster.agree("budget", 2)
        entries = cluster.entries()
        self.assertEqual(
            [(one["number"], one["kind"], one["epoch"], [by["name"] for by in one["signatures"]],
              bool(one["failure"]), one["verified"]) for one in entries],
            [(1, "command", 0, [FIRST], False, True), (2, "command", 0, [SECOND], False, True),
             (3, "change", 0, [FIRST], False, True), (4, "action", 1, [FIRST, SECOND], False, True)])
        self.assertEqual(entries[0]["text"], "set maxmemory to 1073741824 bytes")
        self.assertRegex(entries[2]["text"], "begin epoch 1\n.*operators")
        shown = self.shows("log", "--count=2")
        self.assertIn("--all", shown)
        self.assertEqual(re.findall(r"(?m)^(\d+)\. At position \d+, .*by (.*):$", shown),
                         [("3", FIRST), ("4", f"{FIRST} and {SECOND}")])

    def test_it_has_every_admin_command(self):
        for command in (("scripts", "--allow=all"), ("budget", 2),
                        ("maxmemory", "--message-log=1MiB"), ("acl set", "--user=ann", "--", "on"),
                        ("acl delete", "--user=ann"), ("history add", "door"),
                        ("history remove", "door"), ("graph mark", 0), ("graph regenerate",)):
            with self.subTest(command):
                before = len(self.cluster.entries())
                self.cluster.run(FIRST, *command)
                self.assertEqual([one["verified"] for one in self.cluster.entries()[before:]], [True])

    def test_it_has_an_action_that_has_failed(self):
        self.cluster.run(FIRST, "run", "--", "INCR", "door", code=REFUSED)
        self.assertIn("It has failed: ERR", self.shows("log"))

    def test_it_has_what_an_operator_runs(self):
        self.assertIn("closed", self.cluster.say(FIRST, "run", "--", "GETSET", "door", "open"))
        self.assertRegex(self.shows("log"), f"by {FIRST}:\n  run GETSET door open")


if __name__ == "__main__":
    unittest.main()
