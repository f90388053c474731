// Deadlines, versions and scripts in the store. tests/redis compares the replies with Redis'.

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "crypto/sha1.h"
#include "service/commands/command_table.h"
#include "service/request/reply.h"
#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"

namespace steward::kv {
namespace {

class TimedStore : public testing::Test {
 protected:
  using Words = std::vector<Bytes>;

  Request request_with(const std::vector<Words>& commands) const {
    return request_of_words(commands, client_time_);
  }
  Response send(const Request& request, bool is_operator = false) {
    return decoded_as<Response>(
        store_.apply_from({"client", {}, is_operator}, request.SerializeAsString()));
  }
  Bytes say(const Words& words) {
    const Value reply = send(request_with({words})).values(0);
    if (reply.has_integer()) return std::to_string(reply.integer());
    return reply.has_null() ? "nil" : reply.simple() + reply.bulk() + reply.error();
  }

  Request transaction_watching(const Bytes& key) {
    Request request = request_with({{"incr", "done"}});
    request.set_atomic(true);
    request.add_watches(say({"watch", key}) + key);
    return request;
  }
  Response order(const ScriptOrder& order, bool is_operator = true) {
    Request request;
    request.set_script_order(order.SerializeAsString());
    return send(request, is_operator);
  }
  Response allow(const Bytes& digest, bool is_operator = true) {
    ScriptOrder allowing;
    ScriptPolicy& allowed = *allowing.mutable_allow();
    digest == "all" ? allowed.set_all(true) : allowed.add_digests(digest);
    return order(allowing, is_operator);
  }

  KvStore store_ = new_store();
  UnixMs client_time_ = 1'000'000;
};

TEST_F(TimedStore, AKeyIsMissingForEveryCommandOnceAgreedTimeHasPassedItsDeadline) {
  for (const char* key : {"a", "b", "c"}) say({"set", key, "5", "px", "100"});
  EXPECT_EQ(store_.next_expiry(0), 1'000'101U);
  store_.advance_time({1'000'100});
  EXPECT_EQ(say({"get", "a"}), "5");
  store_.advance_time({1'000'101});
  EXPECT_EQ(say({"get", "a"}), "nil");
  EXPECT_EQ(say({"ttl", "a"}), "-2");
  EXPECT_EQ(say({"del", "a"}), "0");
  EXPECT_EQ(say({"persist", "a"}), "0");
  EXPECT_EQ(send(request_with({{"keys", "*"}})).values(0).array().values_size(), 0);
  EXPECT_EQ(say({"incr", "b"}), "1");
  EXPECT_EQ(say({"append", "c", "x"}), "1");
  store_.remove_expired();
  EXPECT_EQ(store_.size(), 2U);
  EXPECT_FALSE(store_.has_deadlines());
}

TEST_F(TimedStore, ADeadlineCountsFromTheLaterOfTheTwoClocks) {
  say({"set", "a", "", "px", "100"});
  EXPECT_EQ(say({"pexpiretime", "a"}), "1000100");
  store_.advance_time({2'000'000});
  say({"set", "a", "", "px", "100"});
  EXPECT_EQ(say({"pexpiretime", "a"}), "2000100");
}

TEST_F(TimedStore, AClientWhoseClockIsAheadExpiresNothing) {
  say({"set", "a", "v", "ex", "10"});
  client_time_ *= 1000;
  say({"set", "b", "v", "ex", "10"});
  EXPECT_EQ(say({"get", "a"}), "v");
  EXPECT_EQ(say({"set", "a", "other", "nx"}), "nil");
}

TEST_F(TimedStore, AClientThatSendsNoTimeCannotSetADeadline) {
  client_time_ = 0;
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "too old", say({"set", "a", "", "ex", "10"}));
  EXPECT_EQ(store_.size(), 0U);
}

TEST_F(TimedStore, KeysThatExpireTogetherAreRemovedInBoundedSteps) {
  for (std::size_t i = 0; i < 2 * kRemovedEachBatch + 1; ++i)
    say({"setex", std::to_string(i), "1", "v"});
  store_.advance_time({2'000'000});
  for (const std::size_t left : {kRemovedEachBatch + 1, std::size_t{1}, std::size_t{0}}) {
    store_.begin_batch();
    store_.remove_expired();
    EXPECT_EQ(store_.size(), left);
  }
  EXPECT_EQ(store_.memory().used, 0U);
}

class ExpiredBacklog : public TimedStore {
 protected:
  static constexpr std::size_t kBacklog = 2 * kRemovedEachBatch;

  void begin_with_backlog(Rules rules) {
    store_ = new_store(rules);
    allow("all");
    for (std::size_t i = 0; i < kBacklog; ++i) say({"psetex", std::to_string(i), "1", "v"});
    store_.advance_time({2'000'000});
    store_.begin_batch();
  }
  std::uint64_t removed_after_batch() {
    const std::uint64_t before = store_.size();
    store_.remove_expired();
    return before - store_.size();
  }
  void add_twelve_deadlines() {
    say({"set", "a", "v", "px", "100"});
    say({"set", "b", "v"});
    say({"expire", "b", "100"});
    say({"eval", "for i=1,10 do redis.call('psetex','s'..i,100,'') end", "0"});
  }
};

TEST_F(ExpiredBacklog, ABatchRemovesTwoMoreKeysForEachDeadlineThatItAdds) {
  begin_with_backlog(Rules::newest());
  add_twelve_deadlines();
  EXPECT_EQ(removed_after_batch(), kRemovedEachBatch + 24);
}

TEST_F(ExpiredBacklog, Version7RemovesAFixedNumber) {
  begin_with_backlog(Rules(7));
  add_twelve_deadlines();
  EXPECT_EQ(removed_after_batch(), kRemovedEachBatch);
}

// A server that has restarted knows nothing of earlier batches.
TEST_F(ExpiredBacklog, EarlierBatchesAndUndoneOrReplacedDeadlinesEarnNothing) {
  begin_with_backlog(Rules::newest());
  add_twelve_deadlines();
  store_.begin_batch();
  say({"eval", "redis.call('psetex','undone',100,'') string.rep('x',1e9)", "0"});
  say({"expire", "a", "200"});
  say({"del", "b"});
  EXPECT_EQ(removed_after_batch(), kRemovedEachBatch);
}

TEST_F(ExpiredBacklog, NoneFormsUnderPipelinesOfShortLivedKeys) {
  for (int round = 0; round < 4; ++round) {
    std::vector<Words> pipeline;
    pipeline.reserve(kBacklog);
    for (std::size_t i = 0; i < kBacklog; ++i) {
      pipeline.push_back({"psetex", std::to_string(round) + "." + std::to_string(i), "100", "v"});
    }
    store_.begin_batch();
    store_.advance_time({client_time_ += 200});
    send(request_with(pipeline));
    store_.remove_expired();
    EXPECT_EQ(store_.size(), kBacklog);
  }
}

TEST_F(TimedStore, OlderRulesKnowNoneOfIt) {
  store_ = new_store(Rules::first_with(Feature::kExposure));
  EXPECT_EQ(say({"set", "a", "", "ex", "10"}), "ERR syntax error");
  EXPECT_EQ(say({"set", "a", "", "ifeq", ""}), "ERR syntax error");
  for (const CommandSpec& spec : commands()) {
    if (!spec.feature) continue;
    EXPECT_TRUE(say({Bytes(spec.name), "1", "1"}).starts_with("ERR unknown command")) << spec.name;
  }
  EXPECT_FALSE(allow("all").has_scripts());
  Request with_junk = request_with({{"set", "a", ""}});
  with_junk.add_watches("\xff");
  with_junk.set_script_order("\xff");
  EXPECT_EQ(send(with_junk).values(0).simple(), "OK");
}

TEST_F(TimedStore, ComparisonsReleaseOnlyTheOwnLock) {
  say({"set", "lock", "mine"});
  EXPECT_EQ(say({"set", "lock", "x", "ifeq", "yours"}), "nil");
  EXPECT_EQ(say({"set", "none", "x", "ifeq", ""}), "nil");
  EXPECT_EQ(say({"set", "lock", "x", "ifeq", "mine", "nx"}), "ERR syntax error");
  EXPECT_EQ(say({"set", "lock", "again", "ifeq", "mine", "get", "px", "7"}), "mine");
  EXPECT_EQ(say({"pttl", "lock"}), "7");
  EXPECT_EQ(say({"delifeq", "lock", "mine"}), "0");
  EXPECT_EQ(say({"delifeq", "lock", "again"}), "1");
  EXPECT_FALSE(store_.has_deadlines());
}

TEST_F(TimedStore, AWatchedKeyThatExpiresIsAConflictButItsLaterRemovalIsNone) {
  say({"set", "a", "", "px", "100"});
  const Request before = transaction_watching("a");
  store_.advance_time({2'000'000});
  const Request after = transaction_watching("a");
  store_.remove_expired();
  EXPECT_TRUE(send(before).conflict());
  EXPECT_EQ(send(after).values(0).integer(), 1);
}

TEST_F(TimedStore, TooManyWatchedKeysDisplaceOthers) {
  Words watch{"watch"};
  for (std::uint64_t i = 0; i < Keyspace::kMaxWatched + 5000; ++i) {
    watch.push_back(std::to_string(i));
    if (watch.size() > 1000) say(std::exchange(watch, {"watch"}));
  }
  EXPECT_EQ(store_.records_of_state().at(3)->size(), Keyspace::kMaxWatched);
}

TEST_F(TimedStore, OnlyTheScriptsThatAnOperatorListsRun) {
  const Bytes digest = crypto::sha1_hex("return 1");
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "steward scripts --allow " + digest,
                      say({"eval", "return 1", "0"}));
  EXPECT_TRUE(allow(digest, false).values(0).error().starts_with("NOPERM"));
  allow(digest);
  EXPECT_EQ(say({"eval", "return 1", "0"}), "1");
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "not allowed", say({"script", "load", "return 2"}));
  ScriptOrder deny;
  deny.mutable_deny()->set_all(true);
  order(deny);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "not allowed", say({"evalsha", digest, "0"}));
}

TEST_F(TimedStore, AScriptThatReachesALimitChangesNothing) {
  allow("all");
  say({"set", "a", "before"});
  const Request watching = transaction_watching("a");
  const Bytes writes = "redis.call('setex', 'a', 5, 'after') ";
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "limit", say({"eval", writes + "while 1 do end", "0"}));
  Request small = request_with({{"eval", writes + "return string.rep('x', 5000)", "0"}});
  small.set_reserved_bytes(1000);
  EXPECT_EQ(send(small).stop(), STOP_NEEDS_ROOM);
  EXPECT_EQ(say({"get", "a"}), "before");
  EXPECT_FALSE(store_.has_deadlines());
  EXPECT_FALSE(send(watching).conflict());
}

TEST_F(TimedStore, OnlyInVersion8AScriptPaysForEachKeyAndForWhatAppendRewrites) {
  const Bytes many_keys =
      "local t={} for i=1,1000 do t[i]='k'..i end "
      "for i=1,20 do redis.call('exists',unpack(t)) end return 1";
  const Bytes appends = "for i=1,2500 do redis.call('append','long','') end return 1";
  for (const Rules rules : {Rules(7), Rules(8), Rules::newest()}) {
    store_ = new_store(rules);
    allow("all");
    say({"set", "long", Bytes(8000, 'v')});
    for (const Bytes& script : {many_keys, appends}) {
      store_.begin_batch();
      EXPECT_EQ(say({"eval", script, "0"}) == "1", !rules.is(Rules(8))) << script;
    }
  }
}

// Release 0.3 allows a script this many commands, and a raise must not take them away.
TEST_F(TimedStore, AScriptHoldsThousandsOfCommandsWithOneKeyUnderEveryVersion) {
  for (const Rules rules : {Rules(7), Rules::newest()}) {
    store_ = new_store(rules);
    allow("all");
    for (const Bytes words : {"'psetex','k'..i,200,1", "'pexpire','k'..i,300", "'del','k'..i"}) {
      store_.begin_batch();
      EXPECT_EQ(say({"eval", "for i=1,6000 do redis.call(" + words + ") end return 1", "0"}), "1")
          << words;
    }
  }
}

TEST_F(TimedStore, AScriptThatReachesALimitUndoesItsTransaction) {
  allow("all");
  for (const char* source :
       {"while 1 do end", "redis.pcall('setrange', 'b', 1e6, 'x')",
        "redis.pcall('set', 'b', ('x'):rep(6e5))", "redis.pcall('get', ('x'):rep(2000))",
        "redis.pcall('keys', ('x'):rep(2000))"}) {
    Request request = request_with({{"set", "a", ""}, {"eval", source, "0"}, {"set", "c", ""}});
    request.set_atomic(true);
    EXPECT_TRUE(send(request).discarded()) << source;
    EXPECT_EQ(store_.size(), 0U);
  }
}

TEST_F(TimedStore, AScriptNeverSeesAPartOfAReply) {
  allow("all");
  for (int i = 0; i < 5000; ++i) say({"set", Bytes(1000, 'k') + std::to_string(i), ""});
  EXPECT_EQ(say({"eval", "redis.call('incr', 'a') return #redis.pcall('keys', '*')", "0"}),
            kReplyTooLarge);
  EXPECT_EQ(say({"get", "a"}), "nil");
}

// The runner relies on it, and a server aborts on a result that is too large.
TEST_F(TimedStore, NoWriteRepliesWithMoreThanOneValue) {
  allow("all");
  for (const CommandSpec& spec : commands()) {
    if (!spec.feature || !spec.writes()) continue;
    for (const char* first : {"exists", "load"}) {
      Words words(200'000);
      words[0] = spec.name;
      words[1] = first;
      EXPECT_LT(send(request_with({words})).ByteSizeLong(), limits::kMaxValueBytes) << spec.name;
    }
  }
}

TEST_F(TimedStore, ShortCommandsCannotCopyLargeValuesWithoutEnd) {
  say({"setrange", "a", "500000", "x"});
  const Response response =
      send(request_with(std::vector(1000, Words{"copy", "a", "b", "replace"})));
  EXPECT_LT(response.values_size(), 10);
  for (const Value& reply : response.values()) EXPECT_EQ(reply.integer(), 1);
}

TEST_F(TimedStore, TimeDeadlinesVersionsAndScriptsAreInTheState) {
  allow("all");
  say({"set", "a", "", "px", "100"});
  const Bytes digest = say({"script", "load", "return redis.call('pttl', 'a')"});
  const Request watching = transaction_watching("b");
  store_.advance_time({1'000'060});
  SavedState saved;
  saved.save(store_);
  store_ = new_store();
  ASSERT_TRUE(saved.load_into(store_));
  EXPECT_EQ(say({"evalsha", digest, "0"}), "40");
  EXPECT_FALSE(send(watching).conflict());
  say({"set", "b", ""});
  say({"del", "b"});
  say({"watch", "b"});
  EXPECT_TRUE(send(watching).conflict());
  EXPECT_FALSE(store_.load_changes({{Broker::kEndOfPages, std::nullopt}}));
}

}  // namespace
}  // namespace steward::kv
