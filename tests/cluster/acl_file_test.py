"""`steward acl load` and `steward acl save`, also beside a redis-server that loads the same file."""

import hashlib
import os
import random
import subprocess
import unittest
from contextlib import ExitStack
from unittest import mock

from acl_command_test import REFUSED, CommandCase
from cluster_case import PATIENCE_S, Redis, ReplyError, wait_for
from demolib.cluster import free_ports
from demolib.peers import HOST, spawn

DIGEST = hashlib.sha256(b"sesame").hexdigest()
OPEN = "user default on nopass ~* &* +@all\n"
RANDOM_RULES = int(os.environ.get("RANDOM_RULES", "20"))


def is_refusal(reply):
    return isinstance(reply, ReplyError) and "NOPERM" in str(reply)


class FileCase(CommandCase):
    def setUp(self):
        self.addCleanup(self.delete_rules)
        self.addCleanup(self.load, OPEN)

    def write(self, text, name="users.acl"):
        file = self.directory / name
        file.write_bytes(text if isinstance(text, bytes) else text.encode())
        file.chmod(0o600)
        return file

    def load(self, text, options="", code=0):
        self.write(text)
        said = self.steward("acl load", f"users.acl {options}", code=code)
        self.assertNotIn(DIGEST[:20], said)
        return said

    def wait_for_gateway(self):
        """It has all earlier rules once it knows a later user."""
        name = f"marker{self.rules()['version']}"
        self.steward("acl set", f"--user {name} on nopass")
        with self.redis() as redis:
            wait_for("the gateway has the rules",
                     lambda: redis.pipeline([("AUTH", name, "any")]) == [b"OK"])
        self.steward("acl delete", f"--user {name}")

    def log_in(self, user):
        self.wait_for_gateway()
        redis = self.enterContext(self.redis())
        redis.command("AUTH", user, "sesame")
        return redis


class Loading(FileCase):
    def test_a_line_starts_from_no_rights(self):
        self.steward("acl set", "--user shop on nopass ~* +@all")
        for line in ("default on nopass +ping",
                     "default on >sesame %R~public:* +@read",
                     f"shop on #{DIGEST} ~shop:* +@all",
                     "shop on >sesame ~shop:* +get +select|0",
                     "shop on >sesame ~shop:* +@all -restore-asking",
                     "shop on >sesame ~shop:* +@all -script|debug"):
            self.load(f"user {line}\n")
            with self.assertRaisesRegex(ReplyError, "NOPERM", msg=line):
                self.log_in(line.split()[0]).command("SET", "other", 1)

    def test_only_default_and_keys_outlast_their_omission(self):
        self.load("user default off\nuser ann on\nkey app ~a +get\nkey operator ~* +@all")
        before = self.rules()
        self.assertIn("deleted user ann", self.load("user bob on", "--dry-run"))
        self.assertEqual(self.rules(), before)
        self.assertRegex(self.load("user bob on"), "^added user bob .*\ndeleted user ann\n.* 2 changes")
        after = self.rules()
        self.assertCountEqual(after["users"], ["bob", "default"])
        self.assertEqual(after["users"]["default"], before["users"]["default"])
        self.assertEqual(after["keys"], before["keys"])
        self.assertEqual(after["version"], before["version"] + 1)
        self.assertIn("deleted user bob", self.load(""))

    def test_a_login_lasts_while_the_file_has_its_password(self):
        text = f"user ann on #{DIGEST} ~* +@all\nuser bob on >sesame ~* +@all\n"
        self.load(text)
        ann, bob = self.log_in("ann"), self.log_in("bob")
        self.load(text.replace("+@all", "+get"))
        self.assertEqual([one.command("GET", "none") for one in (ann, bob)], [None, None])
        self.assertNotIn(DIGEST, str(self.rules()))
        self.load(text.replace(DIGEST, "0" * 64))
        self.assertIsNone(bob.command("GET", "none"))
        with self.assertRaises((OSError, ReplyError)):
            ann.command("GET", "none")

    def test_removing_a_password_removes_both_kinds_of_hash(self):
        self.load("user ann on >sesame")
        self.assertIn("2 passwords", self.load(f"user ann {self.rules()['users']['ann']['rule']} #{DIGEST}"))
        self.assertIn("has no password", self.steward("acl set", "--user ann <sesame"))

    def test_files_as_people_save_them(self):
        text = f"user ann on #{DIGEST} ~caf\u00e9:* +get\nuser bob on +get >sesame\n"
        self.load(text)
        before = self.rules()
        for variant in (text, text.strip(), text.replace("\n", "\r\n"), text.replace("\n", "\r"),
                        text.replace("\n", " \t\n\n  "), text.replace(" ", "\t"),
                        text.replace(" ", "   "), text.replace("\n", " # not +@all\n"),
                        f"# Users\n  #user eve on\n{text}", text.replace(DIGEST, DIGEST.upper()),
                        text.replace("user", "\ufeffuser"), text.replace("+get", "alldbs +GET"),
                        *(text.encode(code) for code in ("utf-8-sig", "utf-16", "utf-16-be"))):
            self.assertIn("with 0 changes", self.load(variant), variant)
        self.assertEqual(self.rules(), before)
        self.write(text).chmod(0o644)
        self.assertIn("chmod 600", self.steward("acl load", "users.acl"))

    def test_words_of_other_releases(self):
        self.load("user ann on nopass ~* +@read")
        omitted = "+host: -@array +@json -JSON.GET +_ft.debug resetdbs db=1 db=0,2"
        self.assertIn("with 0 changes", self.load(f"user ann on nopass ~* +@read {omitted}"))
        self.assertIn("-@all +@read\n", self.steward("acl set", f"--user ann -- {omitted}"))
        self.assertIn("database 0", self.steward("acl set", "--user ann db=1", code=REFUSED))
        kept = "+post -stralgo -vadd -hotkeys -hotkeys|get -trimslots -increx -xnack -arset"
        self.assertIn(kept, self.load(f"user ann on nopass ~* +@read {kept}"))

    def test_receipts_spare_the_hashing_of_unchanged_passwords_only(self):
        cache = self.directory / "cache"
        self.enterContext(mock.patch.dict(os.environ, XDG_CACHE_HOME=str(cache)))
        text = "".join(f"user u{n} on +get ~* >sesame{n} >a >b >c\n" for n in range(16))
        self.load(text)
        [file] = cache.glob("steward/*")
        self.assertEqual(file.stat().st_mode & 0o777, 0o600)
        receipts = file.read_text().splitlines()
        for line in receipts[1:]:
            self.assertRegex(line, r"^(\$argon2id\$v=19\$m=19456,t=2,p=1\$.*)?$")

        # A receipt that is not confirmed is made again, with another salt.
        self.assertIn("with 0 changes", self.load("\n".join(reversed(text.splitlines()))))
        self.assertEqual(file.read_text().splitlines(), receipts)
        self.steward("acl set", "--user u1 resetpass >other")
        said = self.load(text.replace(">sesame2 ", ">sesame "))
        self.assertRegex(said, "changed user u1 .*\nchanged user u2 .*\n.* 2 changes")
        self.assertIn(len(set(file.read_text().splitlines()) - set(receipts)), (1, 2))
        self.assertIsNone(self.log_in("u2").command("GET", "none"))
        self.command("AUTH", "u1", "sesame1")

    def test_one_wrong_line_changes_nothing(self):
        self.load("user old on")
        before = self.rules()
        for line, error in (("user ann off", "already has a rule in line 1"),
                            ("requirepass sesame", "begins with `user NAME`"),
                            ("user", "begins with `user NAME`"),
                            ("user >sesame on", "a name has"),
                            ("user bob on sesame", "word 2"),
                            ("user bob +get\u00a0>sesame", "word 1"),
                            ("user bob (+get ~a)", "selectors"),
                            ("user bob +get|key", "only for SELECT"),
                            ("user bob +@all -select|1", "no such command"),
                            ("user bob +@all -flushal", "no such command"),
                            ("user bob +@all -memory|usag", "no such command"),
                            ("user bob +@all -@jsno", "no such category"),
                            ("user bob db=0 db=1,10", "forbids database 0"),
                            ("user bob resetdbs", "forbids database 0"),
                            ("user bob db=0,", "not a word"),
                            ("user bob ~* ~a", "all keys already"),
                            ("user bob ~[a-\u00e9]", "range"),
                            ("user bob ~*" + "a" * 200, "follow a star"),
                            ("user bob" + " on" * 20000, "32 KiB"),
                            (f"user bob #{DIGEST[:-1]}", "64 hexadecimal"),
                            (f"user bob nopass # {DIGEST}", "64 hexadecimal"),
                            ("user bob <sesame", "not added"),
                            ("user bob >1 >2 >3 >4 >5", "4 passwords"),
                            ("# Lock it.\ruser default off", "carriage return"),
                            ("key app >sesame", "only users")):
            self.assertRegex(self.load(f"user ann on\n{line}\n", code=REFUSED), f"line 2: .*{error}")
        many = "".join(f"user u{number} >sesame\n" for number in range(11000))
        self.assertIn("1 MiB", self.load(many, code=REFUSED))
        self.assertIn("4 MiB", self.load("\n" * (5 << 20), code=REFUSED))
        self.assertIn("later lines", self.load("what\n" * 99, code=REFUSED))
        self.write(OPEN)
        self.assertIn("not an operator", self.steward("acl load", "users.acl", "app", REFUSED))
        self.assertEqual(self.rules(), before)

    def test_simultaneous_loads_do_not_mix(self):
        self.load("user old on")
        with ExitStack() as stack:
            loads = []
            for name in ("ann", "bob"):
                self.write(f"user {name} on >1 >2 >3 >4", name)
                loads.append(stack.enter_context(subprocess.Popen(
                    self.command_line("acl load", name), cwd=self.directory,
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)))
            self.assertEqual([one.wait(PATIENCE_S) for one in loads], [0, 0])
        self.assertIn(sorted(self.rules()["users"]), (["ann", "default"], ["bob", "default"]))

    def test_a_saved_file_gives_the_same_rules(self):
        self.load(f"user ann on #{DIGEST} >sesame2 ~a* +@read -mget +select|0")
        for words in ("--user bob -- on nopass %W~[a-\u00e9] &c +@string +@pubsub -mget",
                      "--user eve -- +getany", "--key app -- ~a* +@all -mget"):
            self.steward("acl set", words)
        before = self.rules()
        self.steward("acl save", "saved.acl")
        self.delete_rules()
        self.steward("acl set", "--user default off")
        self.steward("acl load", "saved.acl")
        self.assertEqual(self.rules() | {"version": 0}, before | {"version": 0})
        self.assertIsNone(self.log_in("ann").command("GET", "absent"))

        self.steward("acl set", "--user eve %R~* ~a %W~*")
        saved = self.directory / "saved.acl"
        saved.chmod(0o644)
        self.steward("acl save", "saved.acl")
        self.assertEqual(saved.stat().st_mode & 0o777, 0o600)
        self.assertIn("user eve off ~* reset", self.steward("acl load", "saved.acl"))
        self.assertIn("written over", self.steward("acl save", "users.acl", code=REFUSED))

    def test_saving_and_loading_changes_nothing(self):
        for words in ("--key operator -- ~a +get", "--user ann -- +@write +delifeq",
                      "--user bob -- -getany +@read -mget", "--user eve -- +touch|a -memory|other"):
            self.steward("acl set", words)
        before = self.rules()
        self.steward("acl save", "saved.acl")
        self.assertIn("with 0 changes", self.steward("acl load", "saved.acl"))
        self.assertEqual(self.rules(), before)
        self.assertIn("-delifeq", self.load("user ann +@write"))

    def test_a_mistyped_word_that_earlier_releases_accepted_causes_a_warning(self):
        self.assertIn("has no effect", self.steward("acl set", "--user ann -- +@all -memory|usag"))
        self.steward("acl save", "saved.acl")
        self.assertIn("has no effect", self.steward("acl load", "saved.acl"))

    def test_a_load_replaces_a_full_table_by_another(self):
        old, new = ("".join(f"user {start}{number:063} on\n" for number in range(10500)) for start in "ab")
        self.load(old)
        self.assertIn("with 21000 changes", self.load(new))


class BesideRedis(FileCase):
    # Every other argument is "1", which serves as a key, a channel and a number of keys.
    ARGUMENTS = {"blmove": "1 1 left left .001", "blmpop": ".001 1 1 left", "bzmpop": ".001 1 1 min",
                 "brpoplpush": "1 1 .001",
                 **dict.fromkeys(("blpop", "brpop", "bzpopmin", "bzpopmax"), "1 .001"),
                 **dict.fromkeys(("eval", "evalsha", "eval_ro", "evalsha_ro"), "return 1 1")}
    CHANGE_CONNECTION = ("multi", "select", "subscribe", "psubscribe")
    # A claim returns entries, so Steward asks for the right to read its key.
    STRICTER_HERE = ("flushall", "flushdb", "pubsub help", "xclaim 1 1 1 1 1", "xautoclaim 1 1 1 1 1")
    # Redis has to allow all these equivalents of a command that it lacks.
    OWN = {"getany 1": ("mget 1",), "delifeq 1 1": ("get 1", "del 1"),
           "delifrev 1 0": ("get 1", "del 1"), "history 1": ("get 1",), "revision 1": ("get 1",),
           "keyrange 1": ("scan 1",), "prove n get 1": ("get 1",)}

    def setUp(self):
        super().setUp()
        self.port = free_ports(1)[0]
        spawn(self.enterContext(ExitStack()), self.directory, "redis-server", "--bind", HOST,
              "--port", str(self.port), "--save", "", "--aclfile", str(self.write("")))
        wait_for("redis-server listens", lambda: self.listens(self.port))
        self.peer = self.enterContext(Redis(HOST, self.port, PATIENCE_S))
        if b"redis_version:7.0." not in self.peer.command("INFO", "server"):
            self.skipTest("Steward has the commands and categories of Redis 7.0")
        self.rows = {row[0].decode(): row for top in self.peer.command("COMMAND")
                     for row in (top, *top[9])}

    def load_both(self, rules):
        text = "".join(f"user u{number} {rule}\n" for number, rule in enumerate(rules))
        self.load(text.encode("latin-1"))
        self.peer.command("ACL", "LOAD")
        self.wait_for_gateway()

    def common_commands(self):
        ours = {row[0].decode() for row in self.command("COMMAND")}
        self.assertCountEqual(ours - set(self.rows), [line.split()[0] for line in self.OWN])
        lines = ["select 0", "select 00"]
        for name, row in sorted(self.rows.items()):
            if name.split("|")[0] in ours and not row[9] and b"no_auth" not in row[2]:
                words = name.split("|") + self.ARGUMENTS.get(name, "").split()
                lines.append(" ".join(words + ["1"] * (abs(row[1]) - len(words))))
        absent = ("ERR unknown", "ERR wrong number")
        return [line for line, reply in self.replies("default", lines).items()
                if not str(reply).startswith(absent)]

    def replies(self, user, lines):
        sent = [f"auth {user} any"]
        for line in lines:
            sent += [line, "reset", sent[0]] if line.split()[0] in self.CHANGE_CONNECTION else [line]
        with self.redis() as redis:
            replies = dict(zip(sent, redis.pipeline([line.split() for line in sent])))
        self.assertEqual(replies[sent[0]], b"OK")
        return {line: replies[line] for line in lines}

    def compare(self, rules, lines):
        for number, rule in enumerate(rules):
            user = f"u{number}"
            verdicts = self.peer.pipeline([("ACL", "DRYRUN", user, *line.split()) for line in lines])
            theirs = {line for line, verdict in zip(lines, verdicts) if verdict == b"OK"}
            theirs |= {line for line, needed in self.OWN.items() if theirs.issuperset(needed)}
            ours = {line for line, reply in self.replies(user, [*lines, *self.OWN]).items()
                    if not is_refusal(reply)}
            self.assertEqual(ours - theirs, set(), f"only Steward allows these under {rule}")
            self.assertEqual(theirs - ours - {*self.STRICTER_HERE, *self.OWN}, set(),
                             f"only Redis allows these under {rule}")

    def test_commands_keys_and_channels(self):
        lines = self.common_commands()
        self.assertGreater(len(lines), 170)
        categories = ["@" + name.decode() for name in self.peer.command("ACL", "CAT")]
        rules = [f"~* &* {start}{name}" for name in categories for start in ("+", "+@all -")]
        rules += ["+@all", "%R~1 +@all", "%W~1 +@all", "%R~1 %W~? +@all", "~* +@all -mget -get",
                  "+select|0", "+select|0 -@fast", "+select|1 +select -select +select|0",
                  "+pubsub|help -@slow +@pubsub",
                  "~* +@all " + " ".join(f"-{name}" for name in self.rows)]
        draw = random.Random(1)
        groups = (categories, categories, sorted(self.rows), ("@all", "client", "script", "select"))
        for _ in range(RANDOM_RULES):
            words = [draw.choice("+-") + draw.choice(draw.choice(groups)) for _ in range(9)]
            words += draw.sample(("~1*", "%R~*", "%W~[0-9]", "~[^1]", "&1", "&?", "&2", "resetkeys",
                                  "resetchannels", "+select|0", "reset", "allcommands"), 5)
            draw.shuffle(words)
            rules.append(" ".join(words))
        self.load_both(f"{rule} on nopass" for rule in rules)
        self.compare(rules, lines)
        # Redis writes other words for the same rules.
        self.peer.command("ACL", "SAVE")
        self.steward("acl load", "users.acl")
        self.peer.command("ACL", "LOAD")
        self.wait_for_gateway()
        self.compare(rules, lines)

    def test_passwords(self):
        rules = [f"on #{DIGEST}", f"#{DIGEST}", "on", "on >", f"on >sesame !{DIGEST}",
                 f"on #{DIGEST} >sesame <sesame", "on nopass >sesame", "on >sesame nopass",
                 "on nopass >sesame <sesame", "on >sesame resetpass", ">sesame reset on",
                 'on >"sesame"', "on >a\tnopass", "on >caf\xe9"]
        self.load_both(rules)
        logins = [("AUTH", f"u{number}", password) for number, rule in enumerate(rules)
                  for password in ("sesame", rule.partition(">")[2].encode("latin-1"))]
        logins += [("AUTH", "u0", DIGEST), ("AUTH", "u0", bytes.fromhex(DIGEST))]
        with self.redis() as redis:
            for login, ours, theirs in zip(logins, redis.pipeline(logins), self.peer.pipeline(logins)):
                self.assertEqual(str(ours), str(theirs), login)


if __name__ == "__main__":
    unittest.main()
