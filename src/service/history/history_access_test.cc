// Who can read a history, and that no client can change one.

#include <gmock/gmock.h>

#include "service/testing/history_case.h"

namespace steward::kv {
namespace {

constexpr auto kReadsOfEntries = {"HISTORY c:a", "XRANGE __history__:c: - +",
                                  "XREAD STREAMS __history__:c: 0", "XINFO STREAM __history__:c:"};

TEST_F(KeyHistoryTest, ARuleThatForbidsReadingAKeyForbidsItsHistory) {
  ask("SET c:a 1");
  for (const char* rule : {"+@all %W~*", "+@all ~[^c]*", "+@all ~__history__:*", "+@all -@read ~*",
                           "+@all -@string ~*", "+@all -get ~*", "+@all -@hash ~*"}) {
    set_rule(true, "app", std::string("reset ") + rule);
    for (const char* line : kReadsOfEntries) EXPECT_EQ(ask(line), "NOPERM") << rule << line;
    TestFollower follower{.client = "app"};
    const auto handle = follower.subscribe(Topic::HISTORY, "c:");
    follower.run(store_);
    EXPECT_EQ(follower.seen[handle], Lines{"NOPERM"}) << rule;
  }
  set_rule(true, "app", "reset +@read %R~c:*");
  for (const char* line : kReadsOfEntries) EXPECT_NE(ask(line), "NOPERM") << line;
}

TEST_F(KeyHistoryTest, TheRightToOneKeyShowsOnlyThatKey) {
  ask("MSET c:a 1 c:b 2");
  set_rule(true, "app", "reset +@all ~c:a* %W~c:w");
  EXPECT_THAT(ask("HISTORY c:a"), ::testing::EndsWith("new 1"));
  EXPECT_EQ(ask("HISTORY c:a BEFORE 1000-3"), ask("HISTORY c:a"));
  Request search = request_of_lines({"KEYS c:*"});
  search.set_login(key_only_login());
  EXPECT_EQ(in_brief(send("app", search).values(0)), "c:a");
  EXPECT_EQ(ask("KEYRANGE c:a"), "c:a");
  for (const char* line : {"HISTORY c:b", "XLEN __history__:c:", "KEYRANGE c:", "REVISION c:w",
                           "SET c:w 1 IFREV 0", "DELIFREV c:w 0"}) {
    EXPECT_EQ(ask(line), "NOPERM") << line;
  }
  set_rule(true, "app", "-scan");
  EXPECT_EQ(ask("KEYRANGE c:a"), "NOPERM");
}

TEST_F(KeyHistoryTest, AnOlderRuleGainsNoDeletionAndNoListing) {
  ask("SET c:a 1");
  set_rule(true, "app", "reset +@all -del -scan ~*");
  EXPECT_EQ(ask("DELIFREV c:a " + ask("REVISION c:a")), "NOPERM");
  EXPECT_EQ(ask("XRANGE __history__:c: - +"), "NOPERM");
  EXPECT_NE(ask("HISTORY c:a"), "NOPERM");
  set_rule(true, "app", "reset +@keyspace ~*");
  EXPECT_EQ(ask("REVISION c:a"), "NOPERM");
}

TEST_F(KeyHistoryTest, NoCommandErasesOrForgesAnEntry) {
  ask("SET c:a 1");
  ask("XADD own * event write");
  const std::string before = ask("XRANGE __history__:c: - +");
  for (const char* line :
       {"XADD __history__:c: * event write", "XADD __history__:new * event write",
        "XDEL __history__:c: 1000-2", "XTRIM __history__:c: MAXLEN 0", "XSETID __history__:c: 9999",
        "XGROUP CREATE __history__:c: g 0 MKSTREAM",
        "RENAME own __history__:c:", "COPY own __history__:c: REPLACE", "RENAME __history__:c: own",
        "FLUSHALL", "FLUSHDB", "EVAL return(redis.pcall('flushall')) 0"}) {
    EXPECT_EQ(ask(line), "ERR") << line;
  }
  EXPECT_EQ(ask("DEL __history__:c:"), "0");
  EXPECT_EQ(ask("PEXPIRE __history__:c: 1"), "0");
  EXPECT_TRUE(transact({"SET c:a 2", "FLUSHALL"}).discarded());
  EXPECT_THAT(give({}, "app"), ::testing::StartsWith("NOPERM"));
  EXPECT_EQ(ask("XRANGE __history__:c: - +"), before);
}

TEST_F(KeyHistoryTest, AStoredKeyWithTheNameOfAHistoryStaysReadable) {
  store_ = new_store(Rules(9));
  ask("SET __history__:c: text");
  ask("RPUSH __history__:list a");
  follow_rules(store_, Rules::newest(), Rules(9));
  give(adding_history("c:"));
  EXPECT_EQ(ask("GET __history__:c:"), "text");
  EXPECT_EQ(ask("RPUSH __history__:list b"), "2");
  EXPECT_EQ(ask("RENAME __history__:c: free"), "OK");
  EXPECT_EQ(ask("XLEN __history__:c:"), "1");
}

}  // namespace
}  // namespace steward::kv
