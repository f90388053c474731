"""`steward acl`, and what rules mean for backups, restores and marks."""

import hashlib
import json
import re
import subprocess
import unittest

from cluster_case import PATIENCE_S, ClusterCase, Redis, ReplyError, wait_for

REFUSED = 3  # the exit code
EVERYTHING = "allkeys allchannels allcommands"


class CommandCase(ClusterCase):
    sites = 1
    clients = ("app",)

    def command_line(self, verb, arguments="", client="operator"):
        return [self.cluster.steward, *verb.split(), "--cluster", self.cluster.file, "--keys",
                self.cluster.folder(f"client-{client}"), "--client", client, *arguments.split()]

    def steward(self, verb, arguments="", client="operator", code=0):
        """Returns all that it prints. Every password in these tests contains "sesame"."""
        done = subprocess.run(self.command_line(verb, arguments, client), cwd=self.directory,
                              capture_output=True, text=True, timeout=PATIENCE_S)
        said = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, said)
        self.assertNotIn("sesame", said)
        return said

    def rules(self):
        return json.loads(self.steward("acl list", "--json"))

    def command(self, *words):
        with self.redis() as redis:
            return redis.command(*words)

    def delete_rules(self):
        self.steward("acl set", f"--user default reset on nopass {EVERYTHING}")
        rules = self.rules()
        for name, one in rules["keys"].items():
            if one["rule"]:
                self.steward("acl set", f"--key {name} reset {EVERYTHING}")
                self.steward("acl delete", f"--key {name}")
        for name in rules["users"]:
            self.steward("acl delete", f"--user {name}")


class Editing(CommandCase):
    def setUp(self):
        self.addCleanup(self.delete_rules)

    def test_passwords(self):
        file = self.directory / "password"
        file.touch(0o600)
        file.write_bytes(b"\xef\xbb\xbfopen sesame\r\n")
        words = "--user ann --password-file password -- reset on >sesame2 ~a:* +@read"
        self.assertIn("user ann on ~a:* resetchannels -@all +@read (2 passwords)",
                      self.steward("acl set", words))
        before = self.rules()["users"]
        self.steward("acl set", words)
        self.assertEqual(self.rules()["users"], before)
        self.assertIn("(1 password)", self.steward("acl set", "--user ann -- <sesame2"))
        self.command("AUTH", "ann", "open sesame")
        with self.assertRaisesRegex(ReplyError, "WRONGPASS"):
            self.command("AUTH", "ann", "sesame2")
        file.write_bytes("sésame5\r\n".encode("utf-16"))
        self.assertNotIn("blank", self.steward("acl set", words))
        self.command("AUTH", "ann", "sésame5")
        file.write_text("sesame6 \n")
        self.assertIn("the password ends with a blank", self.steward("acl set", words))
        file.write_text("sesame3\nsesame4\n")
        self.assertIn("only line", self.steward("acl set", words, code=REFUSED))
        self.assertNotIn("sesame", self.cluster.log(0, 0))

    def test_mistakes_change_nothing(self):
        before = self.rules()
        for arguments, error in (
                ("--user ann -- on -flushal", "'-flushal': there is no such command"),
                ("--user ann -- -script|flsh", "no such command"),
                ("--user ann -- -client|lst", "no such command"),
                ("--user ann -- +get|key", "no such command"),
                ("--user ann -- +@reed", "no such category"),
                ("--user ann -- on sesame", "word 2"),
                ("--user ann -- <sesame", "no such password"),
                ("--user ann", "give the words"),
                ("--user a/b on", "a name has"),
                ("--key app -- >sesame", "only users"),
                ("-- on", "--user NAME or --key NAME")):
            self.assertIn(error, self.steward("acl set", arguments, code=REFUSED))
        self.assertIn("not expected", self.steward("acl set", "--user ann on -- >sesame", code=128))
        self.assertIn("not an operator",
                      self.steward("acl set", "--key app +@all", "app", code=REFUSED))
        self.assertIn("has no rule", self.steward("acl delete", "--user ann", code=REFUSED))
        self.assertEqual(self.rules(), before)

    def test_deleting_a_rule_grants_nothing(self):
        for owner in ("--key app", "--user default"):
            self.steward("acl set", f"{owner} reset")
            before = self.rules()
            refusal = self.steward("acl delete", owner, code=REFUSED)
            self.assertEqual(self.rules(), before)
            for remedy in re.findall("`steward acl set (.*?)`", refusal):
                self.steward("acl set", remedy)
            self.steward("acl delete", owner)

    def test_a_script_is_allowed_by_its_source(self):
        first, second = b"return 1\n", b"return 2"
        (self.directory / "first.lua").write_bytes(first)
        digest = hashlib.sha1(second).hexdigest()
        said = self.steward("scripts", f"--allow-file first.lua --allow {digest}")
        self.assertRegex(said, f"{hashlib.sha1(first).hexdigest()} .*{hashlib.sha256(first).hexdigest()}")
        self.assertIn(f"{digest}  will be pinned", said)
        self.assertEqual([self.command("EVAL", one, 0) for one in (first, second)], [1, 2])
        self.assertIn(hashlib.sha256(second).hexdigest(), self.steward("scripts"))
        (self.directory / "long.lua").write_bytes(b" " * 70000)
        self.assertIn("never run", self.steward("scripts", "--allow-file long.lua", code=REFUSED))

    def test_warnings(self):
        self.assertNotIn("warning", self.steward("acl list"))
        for arguments, warning in (
                ("--key later +@all", "no client key of this name"),
                ("--key operator +@all", "lift its own rule"),
                ("--user ann +get", "(?s)is off.*no password.*keys: app, gateway.*user default"),
                ("--key app -- +GET -script|flush +client|id -debug", "forbids AUTH")):
            self.assertRegex(self.steward("acl set", arguments), warning)
        self.steward("acl set", "--user default off")
        gateway = f"gateway-{self.cluster.sites[0]}"
        self.assertNotIn("warning", self.steward("acl set", f"--key {gateway} +@connection"))

    def test_the_size_of_the_message_log(self):
        self.steward("maxmemory", "--message-log 2MiB")
        for size in ("0", "much", "1KiB", "2GiB"):
            self.assertIn("message log",
                          self.steward("maxmemory", f"--message-log {size}", code=REFUSED))
        self.assertIn("NOPERM",
                      self.steward("maxmemory", "--message-log 1MiB", "app", code=REFUSED))
        self.assertIn("2MiB", self.steward("maxmemory", "--message-log show"))


class Backups(CommandCase):
    def setUp(self):
        self.addCleanup(self.delete_rules)
        self.command("FLUSHALL")

    def test_a_backup_is_whole_or_fails(self):
        self.command("MSET", "a:1", 1, "b:1", 2)
        self.steward("acl set", "--user default off")
        for words in ("~a:* +@all", "%W~* +@all", "~* +@all -scan", "~* +@all -pexpiretime"):
            self.steward("acl set", f"--key app -- reset {words}")
            self.assertIn("NOPERM", self.steward("backup", "--key-by-key --out copy", "app", code=REFUSED))
            self.assertFalse((self.directory / "copy").exists())
        self.steward("acl set", "--key app -- reset %R~* +@read")
        self.assertIn("2 keys are copied", self.steward("backup", "--key-by-key --out copy", "app"))

    def test_a_rule_changes_during_a_backup(self):
        self.command("MSET", *(word for key in range(2500) for word in (key, "v" * 100)))
        for change, code, said in (("--user ann on", 0, b"2500 keys are copied"),
                                   ("--key app ~none +@all", REFUSED, b"read all keys")):
            with subprocess.Popen(self.command_line("backup", "--key-by-key", "app"), pipesize=4096,
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE) as backup:
                backup.stdout.read(1)  # The full pipe holds it before its second SCAN.
                self.steward("acl set", change)
                _, remarks = backup.communicate(timeout=PATIENCE_S)
            self.assertEqual(backup.returncode, code, remarks)
            self.assertIn(said, remarks)

    def test_a_snapshot_with_rules_and_messages(self):
        self.enterContext(self.redis()).command("SUBSCRIBE", "news")
        self.assertEqual(self.command("PUBLISH", "news", "hello"), 1)
        self.command("MSET", "a:1", 1, "b:1", 2)
        self.steward("acl set", "--key operator ~a:* +@all")
        self.assertIn("NOPERM", self.steward("backup", "--snapshot saved", code=REFUSED))
        self.steward("acl set", "--key operator %R~*")
        self.steward("acl set", "--user ann on")
        self.steward("backup", "--snapshot saved")
        self.assertIn("2 keys", self.steward("backup", "--verify saved"))
        self.command("FLUSHALL")
        self.assertIn("NOPERM", self.steward("restore", "saved", code=REFUSED))
        self.delete_rules()
        self.steward("acl set", "--user bob on")
        # The second time, the cluster has no rules of its own.
        for user, choice in ("bob", "cluster"), ("ann", "snapshot"):
            self.assertIn("--acl", self.steward("restore", "saved", code=REFUSED))
            self.steward("restore", f"saved --acl {choice}")
            self.assertEqual(self.command("MGET", "a:1", "b:1"), [b"1", b"2"])
            self.assertCountEqual(self.rules()["users"], [user, "default"])
            self.command("FLUSHALL")
            self.delete_rules()


class Marks(CommandCase):
    top = ("accountability = true",)

    def test_a_user_is_marked_at_all_keys(self):
        for user in ("ann", "joann"):
            self.steward("acl set", f"--user {user} on >sesame ~* +@all")
        ports = (self.cluster.gateway_ports[0], self.cluster.start_gateway(0, "app"))
        wait_for("the second gateway listens", lambda: self.listens(ports[1]))
        self.enterContext(self.redis()).command("SUBSCRIBE", "news")
        self.assertEqual(self.command("PUBLISH", "news", "hello"), 1)
        self.steward("acl set", "--user default off")
        for number, port in enumerate(ports):
            for user in ("ann", "joann"):
                with Redis("127.0.0.1", port, timeout_s=PATIENCE_S) as redis:
                    redis.command("AUTH", user, "sesame")
                    redis.command("SET", f"{user}{number}", 1)
        self.assertRegex(self.steward("graph mark", "--user ann"), "^2 of")
        self.assertRegex(self.steward("graph mark", "--user joann --from joann1"), "^3 of")
        self.assertRegex(self.steward("graph unmark", "--user ann"), "^1 of")
        self.assertRegex(self.steward("graph unmark", "--user joann"), "^0 of .* 0 marks")
        self.assertIn("no mark", self.steward("graph unmark", "--user ann", code=REFUSED))
        self.assertIn("check the user's name", self.steward("graph mark", "--user anne"))
        self.assertIn("4 keys", self.steward("backup", "--snapshot saved"))
        self.steward("acl set", "--key operator ~ann* +@all")
        for arguments in ("--out copy", "--snapshot refused"):
            self.assertIn("NOPERM", self.steward("backup", arguments, code=REFUSED))


class WithTheGraph(CommandCase):
    top = ("accountability = true",)

    def test_backups_work(self):
        self.command("MSET", "a", 1, "b", 2)
        for arguments in ("--out copy", "--snapshot saved"):
            self.assertIn("2 keys", self.steward("backup", arguments))


if __name__ == "__main__":
    unittest.main()
