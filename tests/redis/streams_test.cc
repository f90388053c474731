// Streams against a real redis-server. The commands are in forms/streams.txt.

#include <memory>
#include <thread>

#include "comparison.h"
#include "twin_fixture.h"

namespace steward::test {
namespace {

class Streams : public testing::TestWithParam<std::string> {
 protected:
  void SetUp() override {
    ASSERT_TRUE(Pair::server().running()) << "redis-server is needed and does not start";
    skip_unless_redis_7_0("what it tells of consumers");
  }

  void compare_directed(const std::string& rule, Within within = Within::kNothing) {
    const std::vector<Words> start = forms.all("start");
    for (const Words& command : forms.all(rule)) {
      both.restart_with(start);
      both.compare_reply(command, within);
      both.compare_keys(command);
    }
  }

  void compare_random(int rounds) {
    for (int round = 0; round < rounds; ++round) {
      const Words command = forms.draw("command");
      both.compare_reply(command, static_cast<Within>(forms.below(3)));
      if (forms.below(4) == 0) both.compare_keys(command);
    }
  }

  CommandForms forms{{"streams"}};
  Comparison both{GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Resp, Streams, testing::Values("2", "3"),
                         [](const auto& protocol) { return protocol.param; });

TEST_P(Streams, EveryCommandOnEveryKindOfKey) {
  compare_directed("typical");
  both.expect_all_commands_used(Subjects::kStreams);
}
TEST_P(Streams, RepliesInTransactions) { compare_directed("typical", Within::kTransaction); }
TEST_P(Streams, RepliesInScripts) { compare_directed("typical", Within::kScript); }
TEST_P(Streams, EdgesOfEntries) { compare_directed("entries"); }
TEST_P(Streams, EdgesOfGroups) { compare_directed("groups"); }
TEST_P(Streams, RandomOnTwoStreams) { compare_random(3000); }
TEST_P(Streams, LongRandomOnTwoStreams) { compare_random(60'000); }

TEST_P(Streams, KeysAreFoundAlike) {
  for (Words command : forms.all("with-keys")) {
    command.insert(command.begin(), {"command", "getkeys"});
    both.compare_reply(command);
  }
}

class StreamUsers : public TwinTest {
 protected:
  void SetUp() override {
    TwinTest::SetUp();
    skip_unless_redis_7_0("what it tells of consumers");
  }

  Bytes start() {
    Bytes lines = "FLUSHDB\r\n";
    for (const Words& command : forms.all("start")) lines += encode(command);
    return lines;
  }

  // It returns when the command waits at both servers.
  Twin& waiter(const Bytes& line, int waiters_then) {
    Twin& one = *waiters.emplace_back(new Twin(twin()));
    Twin asker = twin();
    const Bytes blocked = "\nblocked_clients:" + std::to_string(waiters_then) + "\r";
    for (const auto side : {&Twin::ours, &Twin::redis}) {
      (one.*side).send(line + "\n");
      for (int i = 0; i < 15'000 && !has((asker.*side).say("INFO clients"), blocked); ++i) {
        std::this_thread::sleep_for(1ms);
      }
    }
    return one;
  }

  CommandForms forms{{"streams"}};
  Differences differences;
  std::vector<std::unique_ptr<Twin>> waiters;
};

TEST_F(StreamUsers, EveryWriteNotifiesAsInRedis) {
  Twin listener = twin();
  Twin writer = twin();
  listener.expect_same("PSUBSCRIBE __key*");
  writer.expect_same("CONFIG SET notify-keyspace-events Egtn");
  const Bytes before = start();
  for (const Words& command : forms.all("effects")) {
    const Bytes lines = before + encode(command) + "PUBLISH __key end";
    writer.ours.say(lines);
    writer.redis.say(lines);
    differences.check(command, "events", listener.ours.receive(0, "\nend\r\n"),
                      listener.redis.say(""));
  }
}

TEST_F(StreamUsers, CommandsAreRefusedAsByRedis) {
  Twin one = twin();
  for (const std::string rule : {"+@all ~a %R~r %W~w", "~* +@stream -@blocking -xgroup|create",
                                 "~* +@stream -@write", "~* +@all -@stream +xinfo|stream"}) {
    set_user_in_both("ann", "reset on nopass " + rule);
    for (const Words& command : forms.all("guarded")) {
      const Bytes lines = "RESET\nFLUSHDB\nAUTH ann any\n" + encode(command);
      differences.check(command, rule, one.ours.say(lines), one.redis.say(lines));
    }
  }
}

TEST_F(StreamUsers, UnlikeInRedisDeliveriesNeedTheRightsToReadAndToWrite) {
  client().say("XGROUP CREATE r g 0 MKSTREAM\nXGROUP CREATE w g 0 MKSTREAM");
  set_rule("default", "resetkeys %R~r %W~w");
  for (const char* line :
       {"XREADGROUP GROUP g c STREAMS r >", "XCLAIM w g c 0 1-1", "XAUTOCLAIM w g c 0 0"}) {
    EXPECT_TRUE(has(client().say(line), "-NOPERM ")) << line;
  }
}

TEST_F(StreamUsers, AnEntryWakesEveryReaderAndOneConsumerOfEachGroup) {
  Twin writer = twin();
  writer.expect_same("XADD x 1-1 old 1\nXGROUP CREATE x a $\nXGROUP CREATE x b $");
  Twin& ahead = waiter("XREAD BLOCK 0 STREAMS x 2-5", 1);
  waiter("XREAD BLOCK 0 STREAMS x $", 2);
  waiter("XREAD BLOCK 0 STREAMS other x 0 $", 3);
  waiter("XREAD COUNT 1 BLOCK 0 STREAMS x 1-1", 4);
  waiter("XREADGROUP GROUP a first BLOCK 0 STREAMS x >", 5);
  waiter("XREADGROUP GROUP b first BLOCK 0 NOACK STREAMS x >", 6);
  Twin& second = waiter("XREADGROUP GROUP a second BLOCK 0 STREAMS x >", 7);
  writer.expect_same("XADD x 2-1 new 2");
  for (const auto& one : waiters) {
    if (one.get() != &ahead && one.get() != &second) one->expect_same_messages("the first entry");
  }
  writer.expect_same("XADD x 3-1 new 3");
  ahead.expect_same_messages("the second entry");
  second.expect_same_messages("the second entry");
  writer.expect_same("XPENDING x a\nXPENDING x b");
}

TEST_F(StreamUsers, TimeoutsAndErrorsOfBlockingReadsAreAsInRedis) {
  twin().expect_same(start() +
                     "XREAD BLOCK 5 STREAMS x $\nXREAD BLOCK 5 STREAMS none empty $ 0\n"
                     "XREADGROUP GROUP idle c BLOCK 5 STREAMS x >\nXREAD BLOCK 0 STREAMS text $\n"
                     "XREAD BLOCK 0 STREAMS x x $ 3\nXREAD BLOCK 0 STREAMS x x $ bad\n"
                     "XREADGROUP GROUP none c BLOCK 0 STREAMS x >\n"
                     "XREADGROUP GROUP g new BLOCK 0 STREAMS x 0");
}

TEST_F(StreamUsers, AConsumerStopsWaitingWhenItsGroupGoes) {
  for (const Bytes removal : {"XGROUP DESTROY x g", "DEL x", "RENAME x y"}) {
    twin().expect_same("FLUSHDB\nXGROUP CREATE x g $ MKSTREAM");
    Twin& one = waiter("XREADGROUP GROUP g c BLOCK 0 STREAMS x >", 1);
    twin().expect_same(removal);
    EXPECT_TRUE(has(one.ours.receive(1, "\r\n"), "-NOGROUP ")) << removal;
  }
}

TEST_F(StreamUsers, AUserThatMayOnlyReadStreamsCanWait) {
  set_user_in_both("ann", "reset on nopass %R~x +xread");
  Twin& one = waiter("AUTH ann any\nXREAD BLOCK 0 STREAMS x $", 1);
  twin().expect_same("XADD x 1-1 f v");
  one.expect_same_messages("the entry");
}

}  // namespace
}  // namespace steward::test
