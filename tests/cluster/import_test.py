"""`steward import` copies a running Redis or a file exactly, or says why it cannot."""

import re
import shlex
import subprocess
import unittest

from import_case import (BAD_ARGUMENTS, BAD_INPUT, CHANGED, COMPARING, COPYING, DEADLINE, HOST,
                         NO_CONNECTION, ImportCase, free_ports, repeat)

INFO_AFTER_COMPARING = 6  # It is the number of that connection to the source.


class Imports(ImportCase):
    clients = ("shop",)

    def refuse(self, words, *arguments, code=BAD_INPUT):
        said = self.steward("import", *arguments, code=code)
        self.assertIn(words, said)
        self.assertNotIn("secret", said)
        self.assertEqual(self.target.command("DBSIZE"), 0)
        return said

    def test_in_and_out_again(self):
        source = self.start_redis()
        self.fill(source)
        # A rewrite puts 64 of these into one command, which exceeds the limit of a gateway.
        repeat(source, 70, "'RPUSH'", "'documents'", "i .. string.rep('x', 40000)")
        self.run_all(source, ("SELECT", 1), ("SADD", "set:small", "of database 1"), ("SELECT", 0))
        for origin in source.address, self.rewrite(source), "backup.resp":
            self.run_all(self.target, ("FLUSHALL",), ("SET", "other", 1), ("SET", "set:small", "old"))
            said = self.steward("import", origin, "--database", 0)
            self.assertIn("12 keys are imported", said)
            self.assertIn("also holds 1 keys", said)
            self.assertEqual(self.target.command("DEL", "other"), 1)
            self.assert_same(source, self.target)
            if origin == source.address:
                self.steward("backup", "--out", "backup.resp")
        back = self.start_redis()
        subprocess.run(["redis-cli", "-h", HOST, "-p", str(back.port), "--pipe"], check=True,
                       input=(self.folder / "backup.resp").read_bytes(), capture_output=True)
        self.assert_same(source, back)
        source.command("SELECT", 1)
        for arguments in [source.address + "/1"], ["appendonlydir", "--database", 1]:
            self.target.command("FLUSHALL")
            self.assertIn("other databases: database 0", self.steward("import", *arguments))
            self.assert_same(source, self.target)

    def test_streams_come_with_their_groups(self):
        def described(redis, key):
            """Returns all of a stream but its times, and the nodes of Redis."""
            def pairs(words):
                return dict(zip(words[::2], words[1::2]))

            info = pairs(redis.command("XINFO", "STREAM", key, "FULL", "COUNT", 0))
            groups = [pairs(group) for group in info.pop(b"groups")]
            for group in groups:
                group[b"pending"] = [(*entry[:2], entry[3]) for entry in group[b"pending"]]
                group[b"consumers"] = [pairs(one)[b"name"] for one in group[b"consumers"]]
            del info[b"radix-tree-keys"], info[b"radix-tree-nodes"]
            return info, groups, redis.command("PEXPIRETIME", key)

        source = self.start_redis()
        repeat(source, 5000, "'XADD'", "'large'", "i", "'n'", "string.rep('x', i % 400)")
        self.run_all(source, ("XGROUP", "CREATE", "large", "g", 0), ("XDEL", "large", 4000),
                     ("XREADGROUP", "GROUP", "g", "ann", "COUNT", 3000, "STREAMS", "large", ">"),
                     ("XCLAIM", "large", "g", "bob", 0, 7), ("XACK", "large", "g", 8),
                     ("XGROUP", "CREATECONSUMER", "large", "g", "idle"),
                     ("XGROUP", "CREATE", "large", "late", "$"), ("PEXPIREAT", "large", DEADLINE),
                     ("XGROUP", "CREATE", "new", "g", 0, "MKSTREAM"),
                     ("XADD", "emptied", "MAXLEN", 0, "5-5", "f", "v"))
        back = self.start_redis()
        for origin in source.address, self.rewrite(source), "backup.resp":
            self.target.command("FLUSHALL")
            self.assertIn("3 keys are imported", self.steward("import", origin))
            if origin == source.address:
                self.steward("backup", "--out", "backup.resp")
                subprocess.run(["redis-cli", "-h", HOST, "-p", str(back.port), "--pipe"], check=True,
                               input=(self.folder / "backup.resp").read_bytes(), capture_output=True)
            for key in "large", "new", "emptied":
                for copy in self.target, back:
                    self.assertTrue(described(source, key) == described(copy, key), (origin, key))

    def test_a_stream_that_cannot_be_copied_whole_is_refused(self):
        source = self.start_redis()
        self.run_all(source, ("XADD", "s", 1, "f", "v"), ("XADD", "s", 2, "f", "v"),
                     ("XGROUP", "CREATE", "s", "g", 0),
                     ("XREADGROUP", "GROUP", "g", "ann", "STREAMS", "s", ">"), ("XDEL", "s", 1))
        repeat(source, 9000, "'XGROUP'", "'CREATECONSUMER'", "'s'", "'g'", "string.rep('c', 1000) .. i")
        self.assertIn("has pending IDs", self.steward("import", source.address, code=BAD_INPUT))
        self.assertEqual(self.target.command("EXISTS", "s"), 0)
        self.assertIn("cannot verify", self.steward("import", source.address, "--allow-incomplete"))
        self.assertIn("too many groups or consumers",
                      self.steward("backup", "--out", "backup.resp", code=BAD_INPUT))
        self.assertEqual(self.target.command("XPENDING", "s", "g"), [1, b"2-0", b"2-0", [[b"ann", b"1"]]])

    def test_a_stream_that_loses_a_group_meanwhile_replaces_nothing(self):
        source = self.start_redis()
        self.run_all(source, *(("XGROUP", "CREATE", "s", name, 0, "MKSTREAM") for name in "ab"))
        self.target.command("SET", "s", "old")
        address = self.relay(source, "CONSUMERS", COPYING,
                             lambda: source.command("XGROUP", "DESTROY", "s", "a"))
        self.assertIn("has gone", self.steward("import", address, code=CHANGED))
        self.assertEqual(self.target.command("GET", "s"), b"old")

    def test_a_backup_that_does_not_fit_damages_nothing(self):
        self.addCleanup(self.cluster.maxmemory, "0")
        self.target.command("SADD", "blocked", *(f"{number:0100}" for number in range(6500)))
        self.cluster.maxmemory("1MiB")
        self.steward("backup", "--out", "backup.resp")
        for more in ["--check"], []:
            said = self.steward("import", "backup.resp", *more, code=BAD_INPUT)
            self.assertIn("'blocked', needs room for both copies", said)
            self.assertEqual(self.target.pipeline([("SCARD", "blocked"), ("DBSIZE",)]), [6500, 1])
        self.steward(*re.search("`steward (.*?)`", said)[1].split())
        self.steward("import", "backup.resp")

    def test_what_cannot_come_is_named(self):
        source = self.start_redis()
        source.command("SET", "good", 1)
        self.refuse("1 keys can be imported", source.address, "--check", code=0)
        self.run_all(source, ("XADD", "events", "*", "a", "x" * 600_000), ("XGROUP", "CREATE", "events", "g", 0),
                     ("SETRANGE", "film", 512 << 10, "x"), ("HSET", "album", "a", "x" * 600_000),
                     ("SET", "k" * 1025, 1), ("SELECT", 5), ("SET", "good", 2))
        for origin in source.address, self.rewrite(source):
            said = self.refuse("nothing was imported", origin)
            for words in "'events'", "'film'", "'album'", "1 KiB: 'kkk", "database 5":
                self.assertIn(words, said)

    def test_other_sources_are_refused(self):
        for content, words in (b"*1\r\n$8\r\nFLUSHALL\r\n", "'flushall'"), (b"\x1f\x8b\x08", "unpack"):
            (self.folder / "file").write_bytes(content)
            self.refuse(words, "file")
        self.refuse("No such file", "missing")
        self.refuse("steward restore", ".")
        self.refuse("no regular file", "/dev/null")
        silent = f"{HOST}:{free_ports(1)[0]}"
        self.refuse("Connection refused", f"redis://:secret@{silent}", code=NO_CONNECTION)
        self.refuse("unknown scheme", f"ann:secret@{silent}")
        self.refuse("redis://...", "file", f"redis://:secret@{silent}", code=BAD_ARGUMENTS)
        self.refuse("different databases", f"redis://{silent}/1", "--database", 2)

    def test_an_incremental_file_with_writes(self):
        source = self.start_redis("--appendonly", "yes", "--appendfsync", "always")
        source.command("SET", "early", 1)
        base = self.rewrite(source)
        source.command("SET", "late", 1)
        manifest = "appendonlydir/appendonly.aof.manifest"
        for origin in base, "appendonlydir/", manifest, *base.parent.glob("*.incr.aof"):
            self.refuse("incremental file", origin)
        self.rewrite(source)
        self.steward("import", manifest)
        self.assert_same(source, self.target)

    def test_the_advice_for_rdb_files_works(self):
        source = self.start_redis("--appendonly", "yes", "--appendfsync", "always",
                                  "--aof-use-rdb-preamble", "yes", "--dbfilename", "my dump.rdb")
        self.run_all(source, ("SET", "after the preamble", 1), ("SAVE",))
        # Before version 7, the preamble and the later writes share one file.
        parts = sorted(self.folder.glob("appendonlydir/*.1.*"))
        (self.folder / "it's.aof.old").write_bytes(b"".join(part.read_bytes() for part in parts))
        for origin in "my dump.rdb", "appendonlydir", "it's.aof.old":
            self.target.command("FLUSHALL")
            options = re.search("--port 6390 (.*)", self.refuse("RDB format", origin))[1]
            self.steward("import", self.start_redis(*shlex.split(options)).address)
            self.assert_same(source, self.target)
        (self.folder / "appendonlydir/appendonly.aof.manifest").unlink()
        self.assertIn("incremental file", self.steward("import", parts[0], code=BAD_INPUT))

    def test_tls_and_logins(self):
        for name in "own", "foreign":
            subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-noenc", "-subj", f"/CN={name}",
                            "-addext", f"subjectAltName=IP:{HOST}", "-keyout", f"{name}.key", "-out",
                            f"{name}.crt"], cwd=self.folder, check=True, capture_output=True)
        port, = free_ports(1)
        source = self.start_redis("--tls-port", port, "--tls-cert-file", "own.crt", "--tls-key-file",
                                  "own.key", "--tls-ca-cert-file", "own.crt")
        self.fill(source)
        self.run_all(source, "ACL SETUSER ann on >secret/1 ~* +@read +info +time +select".split(),
                     "ACL SETUSER bob on >secret ~* +@read".split(), "ACL SETUSER default >secret2".split())
        (self.folder / "password").touch(mode=0o600)
        (self.folder / "password").write_bytes(b"secret/1\r\n")
        address = f"rediss://ann:secret%2F1@{HOST}:{port}"
        tls = "--tls-ca", "own.crt", "--tls-cert", "own.crt", "--tls-key", "own.key"
        self.refuse("not trusted", address)
        self.refuse("not trusted", address, "--tls-ca", "foreign.crt")
        self.refuse("mismatch", address.replace(HOST, "localhost"), *tls)
        self.refuse("--tls-cert", address, *tls[:2], code=NO_CONNECTION)
        self.refuse("rediss://", source.address, *tls)
        self.refuse("--password-file", source.address)
        self.refuse("WRONGPASS", address.replace("%2F", ""), *tls)
        self.refuse("+info", f"redis://bob:secret@{HOST}:{source.port}")
        self.refuse("can be imported", address, *tls, "--check", code=0)
        for file in self.folder / "own.crt", self.folder / "own.key":  # Redis has read them.
            file.write_text(file.read_text(), encoding="utf-16", newline="\r\n")
        self.environment["REDISCLI_AUTH"] = "secret2"
        self.refuse("can be imported", source.address, "--check", code=0)
        self.steward("import", f"rediss://ann@{HOST}:{port}", "--password-file", "password", *tls)
        self.assert_same(source, self.target)

    def test_a_confined_client(self):
        source = self.start_redis()
        self.run_all(source, ("SADD", "shop:a", 1), ("SET", "bank:a", 1))
        self.cluster.set_rule("--key", "shop", "~shop:* ~steward-import:* +@all")
        self.refuse("NOPERM", source.address, "--client", "shop")
        source.command("DEL", "bank:a")
        self.steward("import", source.address, "--client", "shop")
        self.assert_same(source, self.target)

    def test_a_source_that_changes(self):
        source = self.start_redis()
        for change, words in ((("SET", "a", 2), "value of the key 'a'"), (("SET", "b", 1), "key 'b'"),
                              (("DEL", "a"), "the same keys"), (("SET", "a", 1), "count of writes")):
            self.run_all(source, ("FLUSHALL",), ("SET", "a", 1))
            address = self.relay(source, "SCAN", COMPARING, lambda: source.command(*change))
            self.assertIn(words, self.steward("import", address, code=CHANGED))

    def import_with_late(self, source, action, *arguments, code):
        """Runs the action after the comparison has read the source's keys."""
        address = self.relay(source, "INFO", INFO_AFTER_COMPARING, action)
        return self.steward("import", address, *arguments, code=code)

    def test_a_save_hides_no_write(self):
        source = self.start_redis()
        source.command("SET", "a", 1)
        self.assertIn("compared again", self.import_with_late(source, lambda: source.command("SAVE"), code=0))
        said = self.import_with_late(source, lambda: self.run_all(source, ("INCR", "a"), ("SAVE",)),
                                     code=CHANGED)
        self.assertRegex(said, "(?s)compared again.*the key 'a'")
        source.command("COPY", "a", "a", "DB", 1)
        for more, code in ([], CHANGED), (["--allow-incomplete"], 0):
            said = self.import_with_late(source, lambda: source.command("INCR", "a"), "--database", 0,
                                         *more, code=code)
            self.assertIn("may miss a write", said)
            self.assertNotIn("match", said)

    def test_the_cluster_is_taken_over_during_the_comparison(self):
        source, other = self.start_redis(), self.start_redis()
        source.command("SET", "a", 1)
        other.command("SET", "a", 2)
        for action in lambda: self.target.command("FLUSHALL"), lambda: self.steward("import", other.address):
            self.assertIn("another import", self.import_with_late(source, action, code=CHANGED))
        self.assert_same(other, self.target)

    def test_a_server_that_tells_no_deadlines(self):
        source = self.start_redis("--rename-command", "PEXPIRETIME", "")
        source.command("SET", "a", 1, "PXAT", DEADLINE)
        self.steward("import", source.address)
        self.assertAlmostEqual(self.target.command("PEXPIRETIME", "a"), DEADLINE, delta=1000)
        said = self.import_with_late(source, lambda: self.run_all(source, ("DEL", "a"), ("SAVE",)),
                                     code=CHANGED)
        self.assertIn("no longer lists the same keys", said)

    def test_an_interrupted_import_is_repeated(self):
        source = self.start_redis()
        repeat(source, 40_000, "'RPUSH'", "'queue'", "i")
        self.target.command("RPUSH", "queue", "old")
        running = self.start_steward("import", self.relay(source, 35 * 1024, COPYING, lambda: running.kill()))
        self.assertLess(running.wait(), 0)
        self.assertEqual(self.target.command("RPUSH", "queue", "intact"), 2)
        self.assertEqual(len(self.target.command("KEYS", "steward-import:*")), 2)
        self.steward("import", source.address)
        self.assert_same(source, self.target)


if __name__ == "__main__":
    unittest.main()
