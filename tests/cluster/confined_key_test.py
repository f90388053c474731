"""Whoever holds a gateway's key cannot read or write outside the key's rule, by any command. The key
is used directly, and through its gateway by a user who may do everything."""

import hashlib
import unittest

from cluster_case import ReplyError, wait_for
from direct_client import AWAITED_KEY, CHANNEL, PATTERN, PREFIX, DirectClient
from message_case import MessageCase

KEY = "gateway-amsterdam"
RULE = "~own:* %R~shown:* %W~inbox:* &own:* &__key* +@all"
SECRET = "7355608123"  # It is a number, so that every command could work on it.
OUTSIDE = {"hidden:a": SECRET, "inbox:a": SECRET, "shown:a": "5"}
RELAY = "return(redis.call(unpack(ARGV)))"
RELAY_SHA = hashlib.sha1(RELAY.encode()).hexdigest()
COUNTER = "server.permissions: command refused"  # It is exported as state_commands_forbidden.
REFUSED = "NOPERM this client's key"

# Each command of the gateway needs an example in one of these lists. K stands for a key.
PROBES = ["exists own:b K", "strlen K", "type K", "watch own:b K", "touch own:b K", "memory usage K"]
READS = ["get K", "mget own:b K", "getany own:b K", "getrange K 0 -1", "ttl K", "pttl K",
         "expiretime K", "pexpiretime K", "copy K own:b replace",
         f"eval_ro {RELAY} 1 K get K", f"evalsha_ro {RELAY_SHA} 1 K get K"]
WRITES = ["set K 1", "setnx K 1", "setex K 900 1", "psetex K 900000 1", "mset own:b 2 K 1",
          "msetnx own:new 1 K 1", "append K 1", "setrange K 0 1", "del own:b K", "unlink own:b K",
          "expire K 900", "pexpire K 900000", "expireat K 1", "pexpireat K 1", "persist K",
          "copy own:b K replace", "rename own:b K", "renamenx own:b K"]
READS_AND_WRITES = ["set K 1 get", f"set K 1 ifeq {SECRET}", f"delifeq K {SECRET}", "getset K 1",
                    "getdel K", "getex K ex 900", "incr K", "decr K", "incrby K 0", "decrby K 0",
                    "incrbyfloat K 0", "rename K own:b", "renamenx K own:new",
                    f"eval {RELAY} 1 K get K", f"evalsha {RELAY_SHA} 1 K get K"]
FORBIDDEN = ["flushall", "flushdb async", "publish hidden:news x",
             "publish __keyspace@0__:hidden:a del"]
FORBIDDEN_AT_GATEWAY = ["subscribe own:news hidden:news", "psubscribe *",
                        "config set notify-keyspace-events K"]
HARMLESS = ["keys *", "scan 0 count 100000", "dbsize", "time", "pubsub channels", "randomkey", "wait 0 0",
            f"script exists {RELAY_SHA}", "ping", "echo x", "hello 2", "auth root x", "select 0",
            "client list", "command count", "config get *", "info everything", "acl list", "multi",
            "exec", "multi", "discard", "unwatch", "unsubscribe", "punsubscribe", "readonly",
            "readwrite", "reset", "quit"]

# The name of a collection ends in the letter of its type.
FILL = {".h": f"hset K.h m {SECRET}", ".l": f"rpush K.l m {SECRET}", ".s": f"sadd K.s m {SECRET}",
        ".z": f"zadd K.z {SECRET} m", ".x": f"xadd K.x 1-* m {SECRET}"}
GROUP = "xgroup create K.x g 0"
DUMP = {".h": "hgetall K", ".l": "lrange K 0 -1", ".s": "smembers K", ".z": "zrange K 0 -1 withscores",
        ".x": "xinfo stream K full"}
ALGEBRA = ("union", "inter", "diff")
MOVES = ["lmove {}.l {}.l left right", "blmove {}.l {}.l left right 1", "rpoplpush {}.l {}.l",
         "brpoplpush {}.l {}.l 1", "smove {}.s {}.s m"]
STORES = ["zrangestore {1}.z {0}.z 0 -1", *(f"s{verb}store {{1}}.s own:b.s {{0}}.s" for verb in ALGEBRA),
          *(f"z{verb}store {{1}}.z 2 own:b.z {{0}}.z" for verb in ALGEBRA)]
PROBES += ["hlen K.h", "hexists K.h m", "hstrlen K.h m", "llen K.l", "scard K.s", "sismember K.s m",
           "zcard K.z"]
READS += ["hget K.h m", "hmget K.h m", "hgetall K.h", "hkeys K.h", "hvals K.h", "hrandfield K.h",
          "hscan K.h 0", "lindex K.l 0", "lrange K.l 0 -1", "lpos K.l m", "smembers K.s",
          "smismember K.s m", "srandmember K.s", "sscan K.s 0", "sintercard 2 own:b.s K.s",
          "zscore K.z m", "zmscore K.z m", "zrank K.z m", "zrevrank K.z m", "zcount K.z 0 inf",
          "zlexcount K.z - +", "zrange K.z 0 -1", "zrevrange K.z 0 -1", "zrangebyscore K.z 0 inf",
          "zrevrangebyscore K.z inf 0", "zrangebylex K.z - +", "zrevrangebylex K.z + -",
          "zrandmember K.z", "zscan K.z 0", "zintercard 2 own:b.z K.z", "copy K.h own:b.h replace",
          *(f"s{verb} own:b.s K.s" for verb in ALGEBRA), *(f"z{verb} 2 own:b.z K.z" for verb in ALGEBRA),
          *(form.format("K", "own:b") for form in STORES)]
WRITES += ["hset K.h m 1", "hmset K.h m 1", "hsetnx K.h n 1", "hdel K.h m", "lpush K.l n", "rpush K.l n",
           "lpushx K.l n", "rpushx K.l n", "linsert K.l before m n", "lset K.l 0 n", "lrem K.l 0 m",
           "ltrim K.l 0 0", "sadd K.s n", "srem K.s m", "zadd K.z 1 n", "zrem K.z m",
           "zremrangebyrank K.z 0 0", "zremrangebyscore K.z 0 inf", "zremrangebylex K.z - +",
           *(form.format("own:b", "K") for form in MOVES + STORES)]
READS_AND_WRITES += ["hincrby K.h m 0", "hincrbyfloat K.h m 0", "lpop K.l", "rpop K.l",
                     "blpop own:b.l K.l 1", "brpop own:b.l K.l 1", "lmpop 2 own:b.l K.l left",
                     "blmpop 1 2 own:b.l K.l left", "spop K.s", "zincrby K.z 0 m", "zadd K.z incr 0 m",
                     "zpopmin K.z", "zpopmax K.z", "bzpopmin own:b.z K.z 1", "bzpopmax own:b.z K.z 1",
                     "zmpop 2 own:b.z K.z min", "bzmpop 1 2 own:b.z K.z min", "sunionstore K.s K.s",
                     *(form.format("K", "own:b") for form in MOVES)]
PROBES += ["xlen K.x"]
READS += ["xrange K.x - +", "xrevrange K.x + -", "xread streams own:b.x K.x 0 0", "xinfo stream K.x",
          "xpending K.x g"]
WRITES += ["xadd K.x 1-* m 1", "xdel K.x 1-0", "xtrim K.x maxlen 0", "xsetid K.x 2", "xack K.x g 1-0",
           "xgroup setid K.x g 0"]
READS_AND_WRITES += ["xreadgroup group g c streams K.x >", "xclaim K.x g c 0 1-0",
                     "xautoclaim K.x g c 0 0"]
WITH_KEYS = PROBES + READS + WRITES + READS_AND_WRITES
# These work only on keys with a history, but their refusal comes first.
WITH_HISTORY = ["history K", "revision K", "keyrange K", "delifrev K 0"]


def with_key(examples, key):
    return [example.replace("K", key).split() for example in examples]


def names_in(examples):
    return {example.split()[0] for example in examples}


ATTEMPTS = [*with_key(WITH_KEYS, "hidden:a"), *with_key(WITH_KEYS, "hidden:absent"),
            *with_key(WITH_HISTORY, "hidden:a"), *with_key(WITH_HISTORY, "inbox:a"),
            *with_key(WRITES + READS_AND_WRITES, "shown:a"),
            *with_key(READS + READS_AND_WRITES, "inbox:a"), *map(str.split, FORBIDDEN)]


class ConfinedKey(MessageCase):
    local = "pbft"
    sites = 1
    clients = ("owner",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.scripts("--allow", "all")
        cls.cluster.set_rule("--key", KEY, RULE)
        cls.cluster.set_rule("--user", "root", "on nopass ~* &* +@all")
        cls.owner_port = cls.cluster.start_gateway(0, "owner", "--linearizable")

    def setUp(self):
        self.owner = self.connect(port=self.owner_port)
        self.owner.command("FLUSHALL")
        self.owner.command("SCRIPT", "LOAD", RELAY)
        for key, value in {**OUTSIDE, "own:b": "1"}.items():
            self.owner.command("SET", key, value, "EX", 3600)
            self.assertEqual(self.owner.pipeline(with_key([*FILL.values(), GROUP], key)),
                             [1, 2, 2, 1, b"1-0", b"OK"])
        self.before = self.data()
        self.wait_equal()
        self.direct = DirectClient(self, KEY)
        self.gateway = self.login(0, "root", "x")

    def data(self):
        return {key: self.owner.pipeline(with_key([DUMP.get(key[-2:], "get K"), "pexpiretime K"], key))
                for key in map(bytes.decode, self.owner.command("KEYS", "*"))}

    def refusals(self):
        return [one.counters.get(COUNTER, 0) for one in self.wait_equal().values()]

    def expect_refused(self, attempts, send):
        for words in attempts:
            with self.subTest(words):
                self.expect_error(send(words), REFUSED)
        self.assertEqual(self.data(), self.before)

    def expect_refused_in_pipelines(self, attempts, client, **options):
        replies = (reply for first in range(0, len(attempts), 20)
                   for reply in client.pipeline(attempts[first:first + 20], **options))
        self.expect_refused(attempts, lambda _: next(replies))

    def test_every_command_has_an_example(self):
        commands = {row[0].decode(): row for row in self.owner.command("COMMAND")}
        self.assertEqual(set(commands), names_in(WITH_KEYS + WITH_HISTORY + FORBIDDEN +
                                                 FORBIDDEN_AT_GATEWAY + HARMLESS))
        for name in names_in(HARMLESS):
            _, _, flags, first_key, *_ = commands[name]
            self.assertFalse(first_key or {b"write", b"movablekeys"} & set(flags), name)

    def test_the_examples_work_within_the_rule(self):
        refill = [("mset", "own:a", "1", "own:b", "1"), ("del", "own:a.x"),
                  *with_key([*FILL.values(), GROUP], "own:a"), *with_key(FILL.values(), "own:b")]
        for examples, key in ((WITH_KEYS, "own:a"), (PROBES + READS, "shown:a"), (WRITES, "inbox:a")):
            for words in with_key(examples, key):
                for client in (self.direct, self.gateway):
                    with self.subTest(words, client=type(client).__name__):
                        *_, reply = client.pipeline([*refill, words])
                        self.assertNotIsInstance(reply, ReplyError)

    def test_servers_refuse_and_count_each_command(self):
        before = self.refusals()
        self.expect_refused_in_pipelines(ATTEMPTS, self.direct)
        counted = sorted(now - then for now, then in zip(self.refusals(), before))
        # One server may have fallen behind and taken the state from the others.
        self.assertGreaterEqual(counted[1], len(ATTEMPTS))
        self.expect_refused(ATTEMPTS, lambda words: self.direct.pipeline([words], "query")[0])
        self.expect_refused_in_pipelines([*ATTEMPTS, ["notifyevents", "K"]], self.direct, user="root")

    def test_a_user_does_not_widen_the_rule(self):
        self.expect_refused([*ATTEMPTS, *map(str.split, FORBIDDEN_AT_GATEWAY)],
                            lambda words: self.gateway.pipeline([words])[0])

    def test_a_refusal_undoes_its_transaction(self):
        allowed = ("incr", "own:b")

        def through_gateway(words):
            *_, queued, executed = self.gateway.pipeline([["multi"], allowed, words, ["exec"]])
            return executed if queued == b"QUEUED" else queued

        self.expect_refused(ATTEMPTS, lambda words: self.direct.pipeline([allowed, words], atomic=True)[-1])
        self.expect_refused([words for words in ATTEMPTS if words[0] != "watch"], through_gateway)

    def test_a_refusal_undoes_its_script_and_cannot_be_caught(self):
        script = "redis.call('incr', 'own:b') return {pcall(redis.pcall, unpack(ARGV))}"
        barred = {row[0].decode() for row in self.owner.command("COMMAND") if b"noscript" in row[2]}
        attempts = [["eval", script, "0", *words] for words in ATTEMPTS if words[0] not in barred]
        self.expect_refused_in_pipelines(attempts, self.direct)
        self.expect_refused_in_pipelines(attempts, self.gateway)

    def test_searches_find_only_readable_keys(self):
        for client in (self.direct, self.gateway):
            for start in ([], ["eval", RELAY, "0"]):
                keys, = client.pipeline([[*start, "keys", "*"]])
                self.assertCountEqual(keys, [(key + end).encode() for key in ("own:b", "shown:a")
                                             for end in ("", *FILL)])
                self.assertEqual(client.pipeline([[*start, "keys", "hidden:a"]]), [[]])
                self.assertLessEqual(set(client.pipeline([[*start, "randomkey"]] * 20)), set(keys))
                cursor, found = None, []
                while cursor != b"0":
                    (cursor, more), = client.pipeline([[*start, "scan", cursor or "0", "count", "1"]])
                    found += more
                self.assertCountEqual(found, keys)

    def test_the_other_commands_reveal_nothing(self):
        self.subscribe(self.connect(port=self.owner_port), "hidden:news")
        self.assertEqual(self.direct.pipeline([("pubsub", "numsub", "hidden:news")]), [[b"hidden:news", 0]])
        for words in map(str.split, HARMLESS):
            with self.subTest(words):
                replies = [self.direct.pipeline([words]), self.gateway.command(*words)]
                self.assertNotRegex(repr(replies), f"hidden:|inbox:a|{SECRET}")
        self.assertEqual(self.data(), self.before)

    def test_servers_refuse_subscriptions(self):
        for topic in ((CHANNEL, "own:news"), (PATTERN, "own:*"), (PREFIX, "shown:"),
                      (AWAITED_KEY, "own:b.l")):
            self.assertIsNone(self.direct.subscribe(*topic))
        before = sum(self.refusals())
        topics = [(CHANNEL, "hidden:news"), (PATTERN, "*"), (PATTERN, "own*"), (PATTERN, "[oh]*"),
                  (PREFIX, ""), (PREFIX, "own"), (PREFIX, "hidden:"), (PREFIX, "inbox:"),
                  (AWAITED_KEY, "hidden:a.l")]
        self.expect_refused(topics, lambda topic: self.direct.subscribe(*topic))
        wait_for("they are counted", lambda: sum(self.refusals()) >= before + 3 * len(topics))

    def test_notifications_name_only_readable_keys(self):
        self.owner.command("CONFIG", "SET", "notify-keyspace-events", "KEA")
        unconfined = self.connect(port=self.owner_port)
        for subscriber in (self.gateway, unconfined):
            self.subscribe(subscriber, "__key*", "psubscribe")
        for key in OUTSIDE:
            self.owner.command("DEL", key)
        for subscriber, keys in ((self.gateway, ["shown:a"]), (unconfined, OUTSIDE)):
            for key in keys:
                self.expect_message(subscriber, f"__keyspace@0__:{key}", "del")
                self.expect_message(subscriber, "__keyevent@0__:del", key)

    def test_the_key_cannot_lift_its_rule(self):
        self.expect_error(self.direct.remove_rule_of_key(KEY), "^NOPERM only operators")
        self.expect_refusal(self.direct, "get hidden:a")


if __name__ == "__main__":
    unittest.main()
