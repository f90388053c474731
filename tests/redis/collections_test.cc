// Hashes, sets, lists and sorted sets against a real redis-server. The commands are in forms/.

#include "common/wall_clock.h"
#include "comparison.h"
#include "service/commands/command_table.h"
#include "twin_fixture.h"

namespace steward::test {
namespace {

class Collections : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Pair::server().running()) << "redis-server is needed and does not start";
  }

  void compare_directed(const std::string& rule, Within within = Within::kNothing) {
    const std::vector<Words> start = directed.all("start");
    for (const Words& command : directed.all(rule)) {
      both.restart_with(start);
      both.compare_reply(command, within);
      both.compare_keys(command);
    }
  }

  void compare_small(int rounds) {
    CommandForms forms({"random"});
    for (int round = 0; round < rounds; ++round) {
      Words command = forms.draw("command");
      while (forms.below(6) == 0) forms.damage(command);
      both.compare_reply(command, static_cast<Within>(forms.below(3)));
      both.compare_keys(command);
    }
  }

  void compare_large(int rounds) {
    CommandForms forms({"random", "large"});
    for (int round = 0; round < rounds; ++round) {
      for (int i = 0; i < 1000; ++i) both.compare_reply(forms.draw("fill"));
      for (int i = 0; i < 400; ++i) both.compare_reply(forms.draw("command"));
      const Words removal = forms.draw("removal");
      both.compare_keys(removal);
      for (const Words& command : forms.all("shrink")) {
        both.compare_reply(command);
        both.compare_keys(command);
      }
      both.compare_reply(removal);
    }
  }

  CommandForms directed{{"directed"}};
  Comparison both{GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Resp, Collections, testing::Values("2", "3"),
                         [](const auto& protocol) { return protocol.param; });

TEST_P(Collections, EveryCommandOnEveryType) {
  skip_unless_redis_7_0("the digits of scores");
  compare_directed("typical");
  both.expect_all_commands_used();
  std::set<Bytes> names = {"watch", "delifeq", "getany"};  // They have tests of their own below.
  for (const Words& command : directed.all("typical")) names.insert(command[0]);
  for (const kv::CommandSpec& spec : kv::commands()) {
    if (spec.type == kv::KeyType::kStream) continue;     // They are in streams_test.cc.
    if (spec.feature == Feature::kKeyHistory) continue;  // Redis has no such commands.
    EXPECT_TRUE(!spec.has_keys() || !spec.stands_for.empty() || names.contains(Bytes(spec.name)))
        << spec.name << " is missing in tests/redis/forms/directed.txt.";
  }
}

TEST_P(Collections, RepliesInTransactions) {
  skip_unless_redis_7_0("the digits of scores");
  compare_directed("typical", Within::kTransaction);
}
TEST_P(Collections, RepliesInScripts) {
  skip_unless_redis_7_0("the digits of scores");
  compare_directed("typical", Within::kScript);
}
TEST_P(Collections, EdgesOfHashes) { compare_directed("hashes"); }
TEST_P(Collections, EdgesOfSets) { compare_directed("sets"); }
TEST_P(Collections, EdgesOfLists) {
  skip_unless_redis_7_0("its replies to extreme indexes and counts");
  compare_directed("lists");
}
TEST_P(Collections, EdgesOfSortedSets) {
  skip_unless_redis_7_0("the digits of scores");
  compare_directed("sorted-sets");
}
TEST_P(Collections, EdgesOfScans) {
  skip_unless_redis_7_0("the cursors that it accepts");
  compare_directed("scans");
}
TEST_P(Collections, RandomOnSmallOnes) {
  skip_unless_redis_7_0("the digits of scores");
  compare_small(4000);
}
TEST_P(Collections, RandomOnLargeOnes) {
  skip_unless_redis_7_0("the digits of scores");
  compare_large(1);
}

TEST_P(Collections, LongRandomOnSmallOnes) {
  skip_unless_redis_7_0("the digits of scores");
  compare_small(60'000);
  both.expect_all_commands_used();
}

TEST_P(Collections, LongRandomOnLargeOnes) {
  skip_unless_redis_7_0("the digits of scores");
  compare_large(16);
  both.expect_all_commands_used();
}

TEST_P(Collections, RandomChoicesReachEveryMember) {
  Pair pair;
  pair.expect_equal(encode({"hello", GetParam()}));
  pair.expect_equal("HSET h a 1 b 1 c 1\nSADD s a b c\nZADD z 1 a 2 b 3 c\n");
  for (const Words& command : directed.all("draws")) {
    Bytes lines;
    for (int i = 0; i < 100; ++i) lines += encode(command) + "SADD s a b c\n";
    const Bytes replies = pair.ours(lines);
    for (const char* member : {"\na\r", "\nb\r", "\nc\r"}) {
      EXPECT_TRUE(has(replies, member)) << encode(command);
    }
  }
}

TEST(CollectionsUnlikeRedis, LaterStringCommandsDoNotReadThem) {
  Pair pair;
  for (const Words& command : CommandForms({"directed"}).all("start")) pair.ours(encode(command));
  for (const char* key : {"hash", "set", "list", "zset"}) {
    EXPECT_TRUE(has(pair.ours(encode({"delifeq", key, "a"})), "-WRONGTYPE"));
    EXPECT_EQ(pair.ours(encode({"getany", key, "text"})), pair.ours("GETANY none text\n"));
  }
}

// Redis overflows an integer with these, or uses the range of its processor's `long double`.
TEST(CollectionsUnlikeRedis, NumbersOutOfRangeAreRefused) {
  Pair pair;
  pair.ours("RPUSH list a b\n");
  for (const char* line : {"BLPOP list inf\n", "BLPOP list 9223372036854775\n",
                           "LPOS list a RANK -9223372036854775808\n"}) {
    EXPECT_TRUE(has(pair.ours(line), "is out of range")) << line;
  }
  for (const char* number : {"1e309", "-1e309", "4.9e-324"}) {
    EXPECT_TRUE(has(pair.ours(encode({"hincrbyfloat", "hash", "a", number})), "not a valid float"));
  }
}

TEST_P(Collections, KeysAreFoundAlike) {
  for (Words command : directed.all("with-keys")) {
    command.insert(command.begin(), {"command", "getkeys"});
    both.compare_reply(command);
  }
}

TEST_P(Collections, EveryCommandOfRedisIsDescribedAlike) {
  skip_unless_redis_7_0("its set of commands and their arguments");
  Pair pair;
  Differences differences;
  pair.expect_equal(encode({"hello", GetParam()}));
  const auto without_tips = [](const Bytes& replies) {  // Steward gives none for any command.
    ParsedReply reply = ParsedReply::last_of(replies).items.at(0);
    if (reply.items.size() > 7) reply.items[7] = {};
    return reply.shown();
  };
  for (const char* category : {"hash", "set", "list", "sortedset", "stream"}) {
    const ParsedReply names = ParsedReply::last_of(pair.redis(encode({"acl", "cat", category})));
    EXPECT_FALSE(names.items.empty());
    for (const ParsedReply& name : names.items) {
      // Steward lists no subcommands of the store, and no note on the key of XADD.
      if (name.text.starts_with("sort") || name.text.contains('|') || name.text == "xadd") continue;
      const Bytes info = encode({"command", "info", name.text});
      differences.check({name.text}, "COMMAND INFO", without_tips(pair.ours(info)),
                        without_tips(pair.redis(info)));
    }
  }
}

class CollectionUsers : public TwinTest {
 protected:
  void compare(Twin& one, const Bytes& lines, const Words& command, const Bytes& aspect) {
    differences.check(command, aspect, one.ours.say(lines), one.redis.say(lines));
  }

  Bytes start() {
    Bytes lines = "FLUSHDB\r\n";
    for (const Words& command : directed.all("start")) lines += encode(command);
    return lines;
  }

  // Other tests compare the replies, which may be random.
  static void run(Twin& one, const Bytes& lines) {
    one.ours.say(lines);
    one.redis.say(lines);
  }

  void compare_notifications(const Bytes& events, const std::string& rule) {
    Twin listener = twin();
    Twin writer = twin();
    listener.expect_same("PSUBSCRIBE __key*");
    writer.expect_same("CONFIG SET notify-keyspace-events " + events + "\nCONFIG GET notify-*");
    const Bytes before = start();
    for (const Words& command : directed.all(rule)) {
      run(writer, before + encode_within(Within::kTransaction, command) + "PUBLISH __key end");
      differences.check(command, events, listener.ours.receive(0, "\nend\r\n"),
                        listener.redis.say(""));
    }
  }

  CommandForms directed{{"directed"}};
  Differences differences;
};

TEST_F(CollectionUsers, EveryWriteNotifiesAsInRedis) {
  compare_notifications("Eg$lshzn", "effects");
}

TEST_F(CollectionUsers, EachClassOfEventsCanBeChosen) {
  for (const char* events : {"KEA", "Kh", "Es", "Kl", "Ez", "Kg", "K$", "Elshz"}) {
    compare_notifications(events, "emptying");
  }
}

TEST_F(CollectionUsers, TheSameWritesAbortAWatchingTransaction) {
  Twin watcher = twin();
  Twin writer = twin();
  const Bytes before = start();
  for (const Words& command : directed.all("effects")) {
    for (const Bytes& key : keys_in(command)) {
      run(watcher, before + encode({"watch", key}));
      run(writer, encode_within(Within::kTransaction, command));
      compare(watcher, "MULTI\nEXEC", command, "WATCH " + key);
    }
  }
}

TEST_F(CollectionUsers, ExpiredCollectionsLeaveNoMembers) {
  Twin listener = twin();
  Twin writer = twin();
  listener.expect_same("CONFIG SET notify-keyspace-events Kx\nPSUBSCRIBE __key*");
  writer.expect_same(start());
  auto ahead = wall_clock();
  for (const Bytes key : {"hash", "set", "list", "zset"}) {
    writer.expect_same("PEXPIRE " + key + " 20");
    on_gateway_thread([&] {
      ahead = std::max(ahead, wall_clock()) + 1000;
      backend_.store().advance_time({ahead});
      backend_.store().remove_expired();
    });
    const Bytes expected = listener.redis.receive(0, "\nexpired\r\n");
    EXPECT_TRUE(has(expected, key));
    EXPECT_EQ(listener.ours.receive(expected.size(), ""), expected);
  }
  writer.expect_same("DBSIZE\nHLEN hash\nSADD set a\nTTL set\nRPUSH list a\nSADD zset a");
}

TEST_F(CollectionUsers, CommandsAreRefusedAsByRedis) {
  skip_unless_redis_7_0("the wording of NOPERM");
  CommandForms forms({"directed", "permissions"});
  Twin one = twin();
  for (const std::string rule :
       {"+@all ~a %R~r %W~w", "~* +@hash +@list -@blocking", "~* +@set +@sortedset -@write"}) {
    set_user_in_both("ann", "reset on nopass " + rule + " +@transaction +eval");
    for (const Words& command : forms.all("on-collections")) {
      const Bytes login = "RESET\nFLUSHDB\nAUTH ann any\n";  // With no keys, no reply is random.
      compare(one, login + encode_within(Within::kTransaction, command), command, rule);
      // Here the servers refuse, and not the gateway. Unlike Redis, they end the whole script with
      // the error that the command gets by itself.
      const Bytes script = login + encode_within(Within::kScript, command);
      Bytes expected = one.redis.say(script);
      if (has(expected, "The user executing the script can't")) {
        expected = one.redis.say(login + encode(command));
      }
      differences.check(command, "in a script, " + rule, one.ours.say(script), expected);
    }
  }
}

TEST_F(CollectionUsers, UnlikeInRedisZaddIncrNeedsTheRightToRead) {
  set_rule("default", "resetkeys %W~w");
  EXPECT_TRUE(has(client().say("ZADD w 1 a\nZADD w INCR 0 a"), ":1\r\n-NOPERM "));
}

}  // namespace
}  // namespace steward::test
