// Quotas, retention, budgets and the commands of operators.

#include <gmock/gmock.h>

#include "service/testing/history_case.h"

namespace steward::kv {
namespace {

using ::testing::HasSubstr;

HistoryOrder redacting(const Bytes& key, const Lines& revisions, bool of_old, bool of_new) {
  HistoryOrder order;
  order.set_name(key);
  for (const std::string& revision : revisions) {
    Redaction::Part& part = *order.mutable_redact()->add_parts();
    part.set_revision(revision);
    part.set_of_old(of_old);
    part.set_of_new(of_new);
  }
  return order;
}

TEST_F(KeyHistoryTest, AFloodStopsOnlyItsOwnUserAndErasesNothing) {
  set_retention(kDefaultKeepMs, 2000);
  ask("SET c:door open");
  const std::string evidence = last_change("c:door");
  int writes = 0;
  while (ask("SET c:noise 1") == "OK") ASSERT_LT(++writes, 100);
  EXPECT_EQ(ask("SET c:door shut"), "OOM");
  EXPECT_EQ(last_change("c:door"), evidence);
  EXPECT_EQ(ask("SET other 1"), "OK");
  EXPECT_EQ(ask("SET c:door shut", "web"), "OK");
  set_rule(false, "ann", "on nopass ~* +@all");
  Request request = request_of_lines({"SET c:door ajar"});
  Login login;
  login.set_user("ann");
  request.set_login(login.SerializeAsString());
  EXPECT_EQ(in_brief(send("app", request).values(0)), "OK");
  login.set_user("invented");
  request.set_login(login.SerializeAsString());
  EXPECT_EQ(in_brief(send("app", request).values(0)), "NOPERM");
}

TEST_F(KeyHistoryTest, RemovalsPassAFullShareAndAFullStore) {
  ask("MSET c:a 1 c:b 2 c:c 3 c:d 4");
  ask("SADD c:admins ann bob eve");
  ask("SADD c:pair a b");
  ask("HSET c:h f 1 g 2");
  ask("ZADD c:z 1 a 2 b");
  set_retention(kDefaultKeepMs, 1);
  store_.set_memory_limit(1);
  for (const char* line : {"DEL c:a", "SREM c:admins eve", "HDEL c:h f", "ZREM c:z a",
                           "PEXPIRE c:b 500", "PEXPIRE c:c -1", "DELIFREV c:d 1000-5",
                           "EVAL return(redis.call('srem','c:admins','bob')) 0"}) {
    EXPECT_EQ(ask(line), "1") << line;
  }
  store_.set_memory_limit(0);
  ask("SADD other a");
  // Each of these adds something, or could be repeated without end.
  for (const char* line : {"PEXPIRE c:b 400", "PERSIST c:b", "RENAME c:b c:e", "HSET c:h g 3",
                           "SUNIONSTORE c:pair other", "COPY other c:pair REPLACE",
                           "EVAL return(redis.pcall('set','c:a',1)) 0"}) {
    EXPECT_EQ(ask(line), "OOM") << line;
  }
  EXPECT_TRUE(transact({"DEL c:h", "SET c:a 1"}).discarded());
  EXPECT_EQ(ask("KEYRANGE c:"), "c:admins c:b c:h c:pair c:z");
  EXPECT_EQ(ask("PTTL c:b"), "500");
  pass_time(2000);
  EXPECT_THAT(last_change("c:b"), HasSubstr("event expiry"));
}

TEST_F(KeyHistoryTest, OneUserCannotRefillWhatAnotherRemovesWithoutEnd) {
  constexpr std::uint64_t kQuota = 100'000;
  set_retention(kDefaultKeepMs, kQuota);
  for (int i = 0; i < 100; ++i) ask("SADD seed " + std::to_string(i));
  for (int round = 0; ask("COPY seed c:s", "filler") == "1"; ++round) {
    ASSERT_LT(round, 10);
    for (int i = 0; i < 100; ++i) ask("SREM c:s " + std::to_string(i) + " " + Bytes(4000, 'x'));
  }
  EXPECT_LT(store_.records_of_state().at(kRecordsOfHistory)->bytes(), 4 * kQuota);
}

TEST_F(KeyHistoryTest, AnOperatorIsExemptButNotTheUsersOfItsKey) {
  set_retention(kDefaultKeepMs, 1);
  Request request = request_of_lines({"SET c:a 1", "SET c:a 2"});
  EXPECT_EQ(in_brief(send("operator", request).values(1)), "OOM");
  request.set_login(key_only_login());
  EXPECT_EQ(in_brief(send("operator", request).values(1)), "OK");
}

TEST_F(KeyHistoryTest, ARefusedWriteNotifiesNobodyAndAReturnedElementIsNotRefused) {
  ask("RPUSH c:jobs a");
  set_retention(kDefaultKeepMs, 1);
  TestFollower follower;
  const auto handle = follower.subscribe(Topic::PREFIX, "c:");
  follower.run(store_);
  EXPECT_EQ(ask("RPUSH c:jobs b"), "OOM");
  follower.run(store_);
  EXPECT_EQ(follower.seen[handle], Lines());
  Request request = request_of_lines({"RPUSH c:jobs b"});
  request.set_returns_elements(true);
  EXPECT_EQ(in_brief(send("app", request).values(0)), "2");
}

TEST_F(KeyHistoryTest, EntriesLeaveByAgeAndGiveTheirRoomBack) {
  set_retention(5000);
  ask("SET c:kept 1");
  const std::string revision = ask("REVISION c:kept");
  for (int i = 0; i < 1500; ++i) {
    ask("SET c:" + std::to_string(i) + " " + Bytes(300, 'x'));
    ask("DEL c:" + std::to_string(i));
  }
  pass_time(5999);
  EXPECT_EQ(report().entries(), 3003U);
  pass_time(6000);
  EXPECT_EQ(report().entries() + report().bytes(), 0U);
  EXPECT_LT(records_of_history(), 5U);
  EXPECT_EQ(ask("REVISION c:kept"), revision);
  EXPECT_EQ(ask("REVISION c:7"), "0-0");
}

TEST_F(KeyHistoryTest, AnEntryOfAStaleTimeIsKeptFromTheNextTimeOn) {
  set_retention(8000);
  ask("SET c:a 1");
  pass_time(100'000, 0);
  EXPECT_THAT(last_change("c:a"), ::testing::EndsWith("new 1 latest-ms 100000"));
  EXPECT_EQ(ask("XRANGE __history__:c: 1001 +"), "100000-4 event time-jump from-ms 1000");
  pass_time(107'999);
  EXPECT_EQ(report().entries(), 4U);
  pass_time(108'000);
  EXPECT_EQ(report().entries() + report().bytes(), 0U);
}

TEST_F(KeyHistoryTest, AStaleTimeMayAdvanceByStepsBeforeItIsRight) {
  set_retention(8000);
  ask("SET c:a 1");
  for (UnixMs now = 2000; now <= 20'000; now += 1000) pass_time(now, 1000);
  pass_time(27'999);
  EXPECT_THAT(last_change("c:a"), ::testing::EndsWith("new 1 latest-ms 20000"));
  pass_time(28'000);
  EXPECT_EQ(report().entries() + report().bytes(), 0U);
  EXPECT_LT(records_of_history(), 2U);
}

TEST_F(KeyHistoryTest, AJumpOfTimeProlongsNoSettledEntryAndNeedsAnUnsettledOne) {
  set_retention(50'000);
  ask("SET c:a 1");
  pass_time(4000, 2000);
  ask("SET c:b 1");
  pass_time(20'000, 2000);
  pass_time(40'000, 20'000);
  EXPECT_THAT(last_change("c:a"), ::testing::EndsWith("new 1"));
  EXPECT_THAT(last_change("c:b"), ::testing::EndsWith("new 1 latest-ms 20000"));
  EXPECT_EQ(ask("XRANGE __history__:c: 4001 +"), "20000-5 event time-jump from-ms 2000");
}

TEST_F(KeyHistoryTest, WithoutARetentionOnlyRevisionsAndNamesAreKept) {
  set_retention(0, 1);
  pass_time(1000);
  EXPECT_EQ(ask("MSET c:a 1 c:b 2"), "OK");
  EXPECT_EQ(ask("SET c:a 2 IFREV " + ask("REVISION c:a")), "OK");
  EXPECT_EQ(ask("XLEN __history__:c:"), "0");
  EXPECT_EQ(ask("KEYRANGE c:"), "c:a c:b");
  EXPECT_FALSE(store_.has_deadlines());
}

TEST_F(KeyHistoryTest, ACommandThatWouldCopyTooMuchChangesNothing) {
  std::string keys;
  for (int i = 0; i < 1100; ++i) {
    keys += " c:" + std::to_string(i);
    ask("SETRANGE c:" + std::to_string(i) + " 65000 x");
  }
  EXPECT_EQ(ask("DEL" + keys), "ERR");
  EXPECT_EQ(ask("DBSIZE"), "1100");
  EXPECT_EQ(ask("DEL c:0 c:1"), "2");
  EXPECT_GT(store_.last_work(), 4 * 65'000U);
  set_retention(0);
  EXPECT_EQ(ask("DEL" + keys), "1098");
}

TEST_F(KeyHistoryTest, ARedactionRemovesValuesAndLeavesAMark) {
  ask("SET c:a hush");
  ask("SET c:a 2");
  ask("HSET c:h password hush");
  const std::uint64_t entries = report().entries();
  EXPECT_THAT(give(redacting("c:a", {"1000-2", "1000-4"}, true, true)), HasSubstr("no revision"));
  EXPECT_THAT(give(redacting("c:a", {"1000-2"}, true, true), "app"), HasSubstr("NOPERM"));
  EXPECT_EQ(report().entries(), entries);
  EXPECT_EQ(give(redacting("c:a", {"1000-2"}, false, true)), "");
  EXPECT_EQ(give(redacting("c:a", {"1000-3"}, true, false)), "");
  EXPECT_EQ(give(redacting("c:h", {"1000-4"}, false, true)), "");
  EXPECT_THAT(last_change("c:a"), HasSubstr("old-redacted 1000-6 new 2"));
  const std::string all = ask("XRANGE __history__:c: - +");
  EXPECT_THAT(all, HasSubstr("1000-5 event redaction client operator redacted-key c:a"));
  EXPECT_THAT(all, ::testing::Not(HasSubstr("hush")));
  EXPECT_EQ(ask("REVISION c:a"), "1000-3");
  pass_time(1000 + kDefaultKeepMs);
  EXPECT_EQ(report().bytes(), 0U);
}

TEST_F(KeyHistoryTest, PrefixesCannotOverlapAndARemovedOneLeavesNothing) {
  EXPECT_EQ(give(adding_history("c:")), "");
  for (const char* prefix : {"", "c", "c:db:"}) {
    EXPECT_THAT(give(adding_history(prefix)), HasSubstr("overlap"));
  }
  for (int i = 0; i < 500; ++i) ask("SET c:a " + Bytes(300, 'x'));
  const std::string revision = ask("REVISION c:a");
  remove_history();
  pass_time(1000);
  EXPECT_EQ(records_of_history(), 0U);
  EXPECT_EQ(ask("STRLEN c:a"), "300");
  EXPECT_EQ(give(adding_history("")), "");
  EXPECT_EQ(ask("REVISION c:a"), "1000-502");
  EXPECT_EQ(ask("DELIFREV c:a " + revision), "0");
}

}  // namespace
}  // namespace steward::kv
