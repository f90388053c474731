// Entries, revisions and listing.

#include <gmock/gmock.h>

#include "service/testing/history_case.h"

namespace steward::kv {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(KeyHistoryTest, AnEntrySaysWhoHasChangedWhatAndWhen) {
  ask("SET c:a 1");
  store_.advance_time({2000});
  set_rule(false, "ann", "on nopass ~* +@all");
  Request request = request_of_lines({"INCRBY c:a 6"});
  Login login;
  login.set_user("ann");
  request.set_login(login.SerializeAsString());
  send("web", request);
  EXPECT_EQ(ask("HISTORY c:a"),
            "2000-3 event write client web user ann command incrby key c:a old 1 new 7 "
            "previous 1000-2 "
            "1000-2 event write client app user default command set key c:a new 1");
  EXPECT_EQ(ask("HISTORY c:a BEFORE 2000-3"), ask("XRANGE __history__:c: 1000-2 1000-2"));
  EXPECT_EQ(ask("HISTORY c:a BEFORE 1500"), ask("HISTORY c:a BEFORE 1000-3"));
  EXPECT_EQ(ask("XLEN __history__:c:"), "3");
  EXPECT_EQ(ask("HISTORY c:never"), "");
  EXPECT_EQ(ask("HISTORY other"), "ERR");
  EXPECT_EQ(ask("XLEN __history__:other"), "ERR");
}

TEST_F(KeyHistoryTest, AnEntryShowsNothingOfOtherKeys) {
  ask("MSET secret hush c:a 1 c:b 2");
  EXPECT_THAT(last_change("c:a"), EndsWith("command mset key c:a new 1"));
  ask("SADD secrets x y");
  ask("SUNIONSTORE c:s secrets");
  EXPECT_THAT(last_change("c:s"),
              EndsWith("command sunionstore key c:s new-type set reserved 262"));
  ask("SMOVE c:s secrets x");
  EXPECT_THAT(last_change("c:s"), HasSubstr("old-type set new-type set arg1 x previous"));
  EXPECT_THAT(ask("XRANGE __history__:c: - +"), Not(HasSubstr("secret")));
}

TEST_F(KeyHistoryTest, ARenameAcrossThePrefixAndAnUndeclaredKeyOfAScriptAreRecorded) {
  ask("SET out 1");
  ask("RENAME out c:a");
  EXPECT_THAT(last_change("c:a"), EndsWith("command rename key c:a new 1"));
  ask("RENAME c:a out");
  EXPECT_THAT(last_change("c:a"), HasSubstr("event deletion"));
  ask("EVAL return_redis.call('set','c:b','2') 0");
  EXPECT_THAT(last_change("c:b"), ::testing::ContainsRegex("script [0-9a-f]{40} command set"));
  EXPECT_EQ(ask("KEYRANGE c:"), "c:b");
}

TEST_F(KeyHistoryTest, LongValuesAndArgumentsAreDescribed) {
  ask("SET c:a " + Bytes(kMaxKeptValueBytes, 'x'));
  ask("APPEND c:a y");
  EXPECT_THAT(last_change("c:a"), HasSubstr("xxx new-length 65537 previous"));
  ask("HSET c:h f 1 g " + Bytes(kMaxKeptArgumentBytes, 'x') + " h 3");
  EXPECT_THAT(last_change("c:h"), EndsWith("arg1 f arg2 1 arg3 g omitted-args 3 reserved 393"));
}

TEST_F(KeyHistoryTest, WhatChangesNothingLeavesNoEntry) {
  ask("SET c:a 1");
  ask("SET lease 1 PX 500");
  for (const char* line : {"SET c:a 2 NX", "DEL c:b", "PERSIST c:a", "LPUSH c:a x", "SREM c:s x",
                           "SET c:b 1 PXAT 1", "EVAL redis.call('del','c:a')_while_1_do_end 0"}) {
    ask(line);
    EXPECT_EQ(ask("XLEN __history__:c:"), "2") << line;
  }
  EXPECT_EQ(ask("GET c:a"), "1");
}

TEST_F(KeyHistoryTest, DeadlinesAndExpiryAreChanges) {
  ask("MSET c:a 1 c:b 2");
  ask("PEXPIRE c:a 500");
  ask("PEXPIRE c:b 500");
  EXPECT_THAT(last_change("c:a"), HasSubstr("deadline client app"));
  store_.advance_time({2000});
  EXPECT_EQ(ask("REVISION c:a"), "0-0");
  EXPECT_EQ(ask("SET c:a 3 IFREV 1000-4"), "nil");
  EXPECT_EQ(ask("KEYRANGE c:"), "");
  ask("APPEND c:a 3");
  pass_time(2000);
  EXPECT_EQ(ask("XRANGE __history__:c: 2000 +"),
            "2000-6 event expiry key c:a old 1 old-deadline 1500 previous 1000-4 "
            "2000-7 event write client app user default command append key c:a new 3 "
            "previous 2000-6 "
            "2000-8 event expiry key c:b old 2 old-deadline 1500 previous 1000-5");
}

TEST_F(KeyHistoryTest, ARevisionRefusesAKeyThatHasChangedAndChangedBack) {
  EXPECT_EQ(ask("SET c:a 1 IFREV 0"), "OK");
  EXPECT_EQ(ask("SET c:a 1 IFREV 0"), "nil");
  const std::string first = ask("REVISION c:a");
  ask("DEL c:a");
  const std::string of_deletion = ask("REVISION c:a");
  ask("SET c:a 1");
  EXPECT_EQ(ask("SET c:a 2 IFREV " + first), "nil");
  EXPECT_EQ(ask("DELIFREV c:a " + first), "0");
  EXPECT_EQ(ask("DELIFREV c:a " + ask("REVISION c:a")), "1");
  EXPECT_EQ(ask("SET c:a 2 IFREV " + of_deletion), "nil");
  EXPECT_EQ(ask("SET c:a 2 PX 50 IFREV " + ask("REVISION c:a")), "OK");
  for (const char* line : {"SET c:a 1 IFREV x", "SET c:a 1 NX IFREV 0", "SET other 1 IFREV 0",
                           "DELIFREV other 0", "REVISION other"}) {
    EXPECT_EQ(ask(line), "ERR") << line;
  }
}

TEST_F(KeyHistoryTest, ATransactionUsesARevisionOnceAndIsUndoneWithItsEntries) {
  ask("SET c:a 1");
  const Response twice = transact({"SET c:a 2 IFREV 1000-2", "SET c:a 3 IFREV 1000-2"});
  EXPECT_EQ(in_brief(twice.values(0)) + in_brief(twice.values(1)), "OKnil");
  store_.set_memory_limit(20);
  EXPECT_TRUE(transact({"SET c:a 4", "SET c:b " + Bytes(99, 'x')}).discarded());
  EXPECT_EQ(ask("REVISION c:a"), "1000-3");
  EXPECT_EQ(ask("XLEN __history__:c:"), "3");
  EXPECT_EQ(ask("KEYRANGE c:"), "c:a");
}

TEST_F(KeyHistoryTest, ScriptsUseNoHistory) {
  const std::string relay = "EVAL return(redis.call(unpack(ARGV))) 0 ";
  EXPECT_EQ(ask(relay + "SET c:a 1"), "OK");
  for (const char* line : {"HISTORY c:a", "REVISION c:a", "SET c:b 1 IFREV 0", "DELIFREV c:a 0",
                           "KEYRANGE c:", "XLEN __history__:c:"}) {
    EXPECT_EQ(ask(relay + line), "ERR") << line;
  }
}

TEST_F(KeyHistoryTest, ListingCostsWhatItsResultCosts) {
  ask("MSET c:b 1 c:a 1 c:db:2 1 c:db:1 1 c: 1");
  const auto work_of_lists = [&] {
    std::uint64_t work = 0;
    for (const char* line : {"KEYRANGE c:db:", "KEYS c:db:*", "SCAN 0 MATCH c:db:* COUNT 1"}) {
      EXPECT_THAT(ask(line), EndsWith("c:db:1 c:db:2")) << line;
      work += store_.last_work();
    }
    return work;
  };
  const std::uint64_t before = work_of_lists();
  for (int i = 0; i < 5000; ++i) ask("SET other" + std::to_string(i) + " 1");
  EXPECT_EQ(work_of_lists(), before);
  EXPECT_EQ(ask("KEYRANGE c: COUNT 2"), "c: c:a");
  EXPECT_EQ(ask("KEYRANGE c: AFTER c:a COUNT 2"), "c:b c:db:1");
  EXPECT_EQ(ask("KEYRANGE c:db: AFTER z"), "");
  EXPECT_EQ(ask("SCAN 0 MATCH c:?b:[2] TYPE string"), "0 c:db:2");
  EXPECT_EQ(ask("KEYRANGE c"), "ERR");
}

TEST_F(KeyHistoryTest, ExistingKeysAreIndexedInStepsBesideWrites) {
  for (int i = 0; i < 3000; ++i) ask("SET d:" + std::to_string(i) + " 1");
  ASSERT_EQ(give(adding_history("d:")), "");
  EXPECT_EQ(ask("KEYRANGE d:"), "TRYAGAIN");
  EXPECT_EQ(ask("KEYS d:299?").size(), 69U);
  EXPECT_EQ(ask("SET d:0 2 IFREV " + ask("REVISION d:0")), "OK");
  for (int i = 10; i < 3000; ++i) ask("DEL d:" + std::to_string(i));
  restart();
  pass_time(1000);
  EXPECT_EQ(ask("KEYRANGE d:"), "d:0 d:1 d:2 d:3 d:4 d:5 d:6 d:7 d:8 d:9");
  EXPECT_THAT(last_change("d:0"), EndsWith("old 1 new 2"));
}

TEST_F(KeyHistoryTest, AWatcherIsToldWhenEntriesHaveLeft) {
  set_retention(500);
  ask("SET c:a 1");
  ask("SET c:a 2");
  store_.advance_time({1400});
  ask("SET c:a 3");
  pass_time(1600);
  EXPECT_EQ(ask("XREAD STREAMS __history__:c: 1000-3"), "LOST");
  for (const char* id : {"1000-4", "0", "1200"}) {
    EXPECT_THAT(ask(std::string("XREAD STREAMS __history__:c: ") + id), HasSubstr(" 1400-5 event"));
  }
  EXPECT_EQ(ask("XREAD STREAMS __history__:c: 1700-6"), "");
  EXPECT_EQ(ask("XREAD STREAMS __history__:c: 1300-6"), "LOST");
  remove_history();
  give(adding_history("c:"));
  EXPECT_EQ(ask("XREAD STREAMS __history__:c: 1400-5"), "LOST");
}

TEST_F(KeyHistoryTest, WatchersAreWokenOnceForEachRequestThatAddsEntries) {
  TestFollower follower;
  const auto handle = follower.subscribe(Topic::HISTORY, "c:");
  follower.run(store_);
  send("app", request_of_lines({"SET c:a 1", "SET c:b 1 PX 5", "SET other 1"}));
  ask("SET other 2");
  pass_time(2000);
  remove_history();
  follower.run(store_);
  EXPECT_EQ(follower.seen[handle], Lines(3, "RECORDED c:"));
}

}  // namespace
}  // namespace steward::kv
