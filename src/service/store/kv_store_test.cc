#include "service/store/kv_store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "service/commands/command_table.h"
#include "service/request/reply.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

using Words = std::vector<std::string>;

Bytes request_of(const std::vector<Words>& commands, bool atomic = false) {
  Request request = request_of_words(commands);
  request.set_atomic(atomic);
  return request.SerializeAsString();
}

// A value as one line, enough to compare.
std::string text_of(const Value& value) {
  switch (value.kind_case()) {
    case Value::kSimple:
      return "+" + value.simple();
    case Value::kError:
      return "-" + value.error();
    case Value::kInteger:
      return ":" + std::to_string(value.integer());
    case Value::kBulk:
      return value.bulk();
    case Value::kNull:
      return "(nil)";
    case Value::kArray: {
      std::string text = "[";
      for (const Value& part : value.array().values()) text += text_of(part) + " ";
      return text + "]";
    }
    case Value::kMap:
    case Value::kSet:
    case Value::kVerbatim:
    case Value::kReal:
    case Value::kNullArray:
    case Value::kPairs:
    case Value::kListedMap:
    case Value::KIND_NOT_SET:
      break;
  }
  return "?";
}

std::vector<std::string> texts_of(const Bytes& result) {
  const auto response = decoded_as<Response>(result);
  std::vector<std::string> texts;
  for (const Value& value : response.values()) texts.push_back(text_of(value));
  return texts;
}

class KvStoreTest : public testing::Test {
 protected:
  std::string run(const Words& words) { return texts_of(store_.apply(request_of({words}))).at(0); }

  KvStore store_ = new_store();
};

TEST_F(KvStoreTest, CommandsOfOneRequestRunInOrder) {
  EXPECT_EQ(
      texts_of(store_.apply(
          request_of({{"set", "a", "1"}, {"INCR", "a"}, {"get", "a"}, {"nope", "x"}, {"dbsize"}}))),
      (std::vector<std::string>{
          "+OK", ":2", "2", "-ERR unknown command 'nope', with args beginning with: 'x' ", ":1"}));
}

TEST_F(KvStoreTest, QueriesReadAndNeverWrite) {
  run({"set", "a", "1"});
  const auto texts = texts_of(store_.query(request_of({{"get", "a"}, {"del", "a"}, {"get", "a"}})));
  EXPECT_EQ(texts[0], "1");
  EXPECT_EQ(texts[1], "-ERR this query contains a command that writes");
  EXPECT_EQ(texts[2], "1");
}

TEST_F(KvStoreTest, ScanVisitsEveryKeyThatStays) {
  for (int i = 0; i < 3000; ++i) run({"set", std::to_string(i), ""});
  std::set<std::string> seen;
  std::string cursor = "0";
  int calls = 0;
  do {
    Response response;
    ASSERT_TRUE(response.ParseFromString(
        store_.query(request_of({{"scan", cursor, "count", "100", "match", "*7*"}}))));
    cursor = response.values(0).array().values(0).bulk();
    for (const Value& key : response.values(0).array().values(1).array().values()) {
      EXPECT_TRUE(seen.insert(key.bulk()).second);
    }
    run({"set", "new" + std::to_string(calls), ""});  // must not disturb the iteration
    ++calls;
  } while (cursor != "0");
  EXPECT_GT(calls, 20);
  for (int i = 0; i < 3000; ++i) {
    const std::string key = std::to_string(i);
    EXPECT_EQ(seen.count(key) != 0, key.find('7') != std::string::npos) << key;
  }
}

TEST_F(KvStoreTest, LimitsHaveClearErrors) {
  const Bytes big_key(limits::kMaxKeyBytes + 1, 'k');
  const Bytes big_value(limits::kMaxValueBytes + 1, 'v');
  EXPECT_EQ(run({"set", big_key, ""}), "-ERR key exceeds 1024 bytes");
  EXPECT_EQ(run({"get", big_key}), "-ERR key exceeds 1024 bytes");
  EXPECT_EQ(run({"set", "a", big_value}), "-ERR value exceeds 524288 bytes");
  EXPECT_EQ(run({"set", "a", big_value.substr(1)}), "+OK");
  EXPECT_EQ(run({"append", "a", "x"}), "-ERR value exceeds 524288 bytes");
  EXPECT_EQ(run({"keys", big_key}), "-ERR pattern exceeds 1024 bytes");
  EXPECT_EQ(run({"scan", "0", "match", big_key}), "-ERR pattern exceeds 1024 bytes");
}

TEST_F(KvStoreTest, ResultsStayWithinTheirLimit) {
  run({"set", "a", Bytes(limits::kMaxValueBytes, 'v')});
  EXPECT_EQ(run(Words{"mget"} =
                    [] {
                      Words words(100, "a");
                      words[0] = "mget";
                      return words;
                    }()),
            "-ERR reply would exceed the result limit");
}

TEST_F(KvStoreTest, APipelineStopsWhereItsRepliesNoLongerFit) {
  run({"set", "a", Bytes(limits::kMaxValueBytes, 'v')});
  std::vector<Words> commands(20, {"get", "a"});
  commands.push_back({"getset", "a", "new"});
  const Bytes result = store_.apply(request_of(commands));
  EXPECT_LE(result.size(), limits::kMaxResultBytes);
  const auto texts = texts_of(result);
  EXPECT_EQ(texts, std::vector<std::string>(15, Bytes(limits::kMaxValueBytes, 'v')));
  EXPECT_EQ(run({"strlen", "a"}), ":524288");  // the rest did not run
}

TEST_F(KvStoreTest, UnderOlderRulesATransactionGoesOnWhateverItsReplies) {
  store_ = new_store(Rules(6));
  run({"set", "a", Bytes(limits::kMaxValueBytes, 'v')});
  std::vector<Words> commands(20, {"get", "a"});
  commands.push_back({"getset", "a", "new"});
  commands.push_back({"exists", "a"});
  const Bytes result = store_.apply(request_of(commands, true));
  EXPECT_LE(result.size(), limits::kMaxResultBytes);
  const auto texts = texts_of(result);
  ASSERT_EQ(texts.size(), 22U);
  EXPECT_EQ(texts[19], "-ERR reply would exceed the result limit");
  // A write whose reply might not fit is refused before it changes anything.
  EXPECT_EQ(texts[20], "-ERR reply would exceed the result limit");
  EXPECT_EQ(texts[21], ":1");
  EXPECT_EQ(run({"strlen", "a"}), ":524288");
}

TEST_F(KvStoreTest, AsManyCommandsAsOneRequestMayHave) {
  const std::vector<Words> commands(kMaxRequestCommands, {"x"});
  for (const bool atomic : {false, true}) {
    const Bytes result = store_.apply(request_of(commands, atomic));
    EXPECT_LE(result.size(), limits::kMaxResultBytes);
    EXPECT_EQ(texts_of(result).size(), commands.size());
  }
  EXPECT_EQ(texts_of(store_.apply(request_of(std::vector<Words>(kMaxRequestCommands + 1, {"x"})))),
            (std::vector<std::string>{"-ERR too many commands in one request"}));
}

TEST_F(KvStoreTest, HostilePayloadsGetAnError) {
  const std::vector<std::string> malformed = {"-ERR malformed request"};
  EXPECT_EQ(texts_of(store_.apply("\xff\xff garbage")), malformed);
  EXPECT_EQ(texts_of(store_.apply(Bytes(limits::kMaxUpdateBytes + 1, '\0'))), malformed);
  EXPECT_EQ(run({}), "-ERR unknown command '', with args beginning with: ");
  EXPECT_TRUE(texts_of(store_.apply("")).empty());
}

TEST_F(KvStoreTest, StateMovesBetweenServers) {
  for (int i = 0; i < 500; ++i) run({"set", "k" + std::to_string(i), std::to_string(i)});
  SavedState saved;
  saved.save(store_);
  KvStore other = new_store();
  ASSERT_TRUE(saved.load_into(other));
  EXPECT_EQ(other.size(), 500U);
  EXPECT_EQ(texts_of(other.query(request_of({{"get", "k77"}}))), (std::vector<std::string>{"77"}));
}

class KvBoundsTest : public KvStoreTest {
 protected:
  // So many searches, each beyond the budget by itself, and a write.
  std::vector<Words> slow(std::size_t searches) {
    for (int i = 0; i < 500; ++i) run({"set", Bytes(1000, 'a') + std::to_string(i), ""});
    std::vector<Words> commands(searches, {"keys", "*" + Bytes(500, 'a') + "b"});
    commands.push_back({"set", "last", "1"});
    return commands;
  }

  Words order(std::uint64_t bytes, bool is_operator = true) {
    Request request;
    request.set_new_maxmemory(bytes);
    return texts_of(store_.apply_from({{}, {}, is_operator}, request.SerializeAsString()));
  }

  const std::string oom_ = "-" + std::string(kOutOfMemory);
};

TEST_F(KvBoundsTest, SearchesBeyondTheBudgetAreRefusedAndNothingElse) {
  std::vector<Words> commands = slow(40);
  commands[39] = {"scan", "0"};
  for (const bool atomic : {false, true}) {
    if (atomic) store_.set_rules(6);  // newer ones undo the transaction
    const Words texts = texts_of(store_.apply(request_of(commands, atomic)));
    ASSERT_EQ(texts.size(), 41U);
    EXPECT_EQ(texts[0], "[]");
    for (std::size_t i = 1; i < 40; ++i) EXPECT_TRUE(texts[i].starts_with("-ERR too much work"));
    EXPECT_EQ(texts[40], "+OK");
  }
}

TEST_F(KvBoundsTest, OlderRulesHaveABudgetForQueriesOnlyAndNoLimit) {
  store_ = new_store(Rules(2));
  const Bytes request = request_of(slow(2), true);
  EXPECT_EQ(texts_of(store_.apply(request)), (Words{"[]", "[]", "+OK"}));
  EXPECT_TRUE(texts_of(store_.query(request)).at(1).starts_with("-ERR too much work"));
  EXPECT_EQ(order(1), Words{});
  EXPECT_EQ(store_.memory().limit, 0U);
}

TEST_F(KvBoundsTest, AShortPipelineGoesOnInAnotherRequest) {
  EXPECT_EQ(texts_of(store_.apply(request_of(slow(3)))), Words{"[]"});
  EXPECT_EQ(run({"exists", "last"}), ":0");
}

TEST_F(KvBoundsTest, CheapCommandsAreNeverTooMany) {
  run({"set", "log", Bytes(400'000, '0')});
  const std::vector<Words> commands(kMaxRequestCommands, {"append", "log", "0"});
  EXPECT_EQ(texts_of(store_.apply(request_of(commands))).back(), ":465536");
}

TEST_F(KvBoundsTest, OnlyOperatorsSetTheLimit) {
  EXPECT_EQ(order(10, false), Words{"-NOPERM only operators set maxmemory"});
  EXPECT_EQ(store_.take_order(), std::nullopt);
  EXPECT_EQ(order(10), Words{"+OK"});
  EXPECT_EQ(store_.take_order(), "set maxmemory to 10 bytes");
}

TEST_F(KvBoundsTest, WhatAddsNothingGoesOnWhenItIsFull) {
  order(10);
  EXPECT_EQ(run({"mset", "a", "far too long", "n", "9", "a", "1234567"}), "+OK");
  const std::vector<Words> growing = {{"set", "b", ""},
                                      {"setnx", "b", ""},
                                      {"append", "b", ""},
                                      {"append", "a", "8"},
                                      {"incr", "n"},
                                      {"getset", "n", "10"},
                                      {"mset", "a", "", "a", "12345678"}};
  for (const Words& words : growing) EXPECT_EQ(run(words), oom_) << words[0];
  order(1);
  EXPECT_EQ(run({"decr", "n"}), ":8");
  EXPECT_EQ(run({"getset", "a", "123"}), "1234567");
  EXPECT_EQ(texts_of(store_.apply(request_of({{"set", "b", "123"}, {"del", "a"}}, true))),
            (Words{"+OK", ":1"}));
  EXPECT_EQ(run({"flushall"}), "+OK");
  EXPECT_EQ(store_.memory().used, 0U);
  EXPECT_EQ(store_.memory().limit, 1U);
}

// Rules 3 keep the state in buckets, which undo a transaction in their own way.
class KvTransactionTest : public KvBoundsTest, public testing::WithParamInterface<std::uint32_t> {};
INSTANTIATE_TEST_SUITE_P(NewestRules, KvTransactionTest, testing::Values(kNewestRules));
INSTANTIATE_TEST_SUITE_P(OlderRules, KvTransactionTest, testing::Values(3));

// Against a store without a limit, and one that only sees the checkpoints.
TEST_P(KvTransactionTest, FitsWholeOrLeavesNothing) {
  const Rules rules(GetParam());
  store_ = new_store(rules);
  SavedState saved(rules);
  std::mt19937 random(1);
  const Bytes look = request_of({{"mget", "a", "b", "c", "d"}, {"keys", "*"}, {"dbsize"}});
  KvStore follower = new_store(rules);
  for (int round = 0; round < 500; ++round) {
    const std::uint64_t limit = random() % 60;
    order(limit);
    std::vector<Words> commands;
    for (int i = 0; i < 6; ++i) {
      const Bytes key(1, "abcd"[random() % 4]);
      const Bytes value(random() % 30, '1');
      const Words choice[] = {
          {"set", key, value}, {"append", key, value}, {"incr", key}, {"del", key}};
      commands.push_back(random() % 20 == 0 ? Words{"flushall"} : choice[random() % 4]);
    }
    KvStore unlimited = store_;
    unlimited.set_memory_limit(0);
    const Words replies = texts_of(unlimited.apply(request_of(commands, true)));
    const bool fits =
        limit == 0 || unlimited.memory().used <= std::max(limit, store_.memory().used);
    const Bytes expected = (fits ? unlimited : store_).query(look);
    ASSERT_EQ(texts_of(store_.apply(request_of(commands, true))), fits ? replies : Words(6, oom_));
    ASSERT_EQ(store_.query(look), expected);
    const PageChanges changes = saved.save(store_);
    ASSERT_TRUE(saved.load_changes_into(follower, changes));
    ASSERT_EQ(follower.query(look), expected);
    ASSERT_EQ(follower.memory().used, store_.memory().used);
    ASSERT_EQ(follower.memory().limit, limit);
  }
}

TEST(CommandTable, RowsAreConsistent) {
  for (const CommandSpec& spec : commands()) {
    EXPECT_FALSE(std::holds_alternative<AnsweredByGateway>(spec.handler)) << spec.name;
    // Redis does not count the commands on scripts, WATCH and PUBLISH as writes.
    const bool is_ordered = spec.flags.has(Flag::kNoScript) && spec.name != "pubsub" &&
                            spec.feature != Feature::kKeyHistory;
    EXPECT_EQ(spec.flags.has(Flag::kWrite) || is_ordered || spec.name == "publish", spec.writes())
        << spec.name;
    EXPECT_FALSE(spec.writes() && std::holds_alternative<ReadHandler>(spec.handler)) << spec.name;
    EXPECT_EQ(spec.is_on_collections(), spec.work >= Work::kDescents) << spec.name;
    EXPECT_EQ(!spec.has_keys() && !spec.runs_script(), spec.keys.of_first.shown.empty())
        << spec.name;
    EXPECT_EQ(find_command(spec.name), &spec);
    EXPECT_FALSE(spec.help.summary.empty() || spec.group.empty() || spec.help.complexity.empty());
  }
  EXPECT_EQ(find_command("GeT"), find_command("get"));
  EXPECT_EQ(find_command("pfadd"), nullptr);
}

// Clients see this order in the reply to COMMAND.
TEST(CommandTable, CommandsWithoutAFeatureComeFirstAndEachSetIsSortedByName) {
  const auto rows = commands();
  const auto has_no_feature = [](const CommandSpec& spec) { return !spec.feature; };
  ASSERT_TRUE(std::ranges::is_partitioned(rows, has_no_feature));
  const auto later = std::ranges::partition_point(rows, has_no_feature);
  EXPECT_TRUE(std::ranges::is_sorted(rows.begin(), later, {}, &CommandSpec::name));
  EXPECT_TRUE(std::ranges::is_sorted(later, rows.end(), {}, &CommandSpec::name));
}

class KvMoveFromOlderRules : public KvBoundsTest {
 protected:
  KvMoveFromOlderRules() { store_ = new_store(Rules(3)); }
};

TEST_F(KvMoveFromOlderRules, AnswersAreThoseOfAStoreThatStaysInMemory) {
  std::mt19937 random(1);
  const auto key = [&] { return std::to_string(random() % 600); };
  const auto value = [&] { return Bytes(random() % 9 == 0 ? 9000 : random() % 5, '1'); };
  order(300'000);
  KvStore staying = store_;
  int discarded = 0;
  for (int step = 0; step < 6000; ++step) {
    if (step == 2000) follow_rules(store_, Rules::newest(), Rules(3));
    if (step > 2000 && step % 8 == 0) store_.move_to_records(1);
    const Words all[] = {{"set", key(), value(), "get"},
                         {"mset", key(), value(), key(), value()},
                         {"append", key(), value()},
                         {"incr", key()},
                         {"getdel", key()},
                         {"mget", key(), key()},
                         {"strlen", key()},
                         {"set", key(), value(), "xx"},
                         {"dbsize"}};
    std::vector<Words> commands;
    std::ranges::sample(all, std::back_inserter(commands), 4, random);
    if (step == 2500) commands = {{"flushall"}, {"set", "too much", Bytes(400'000, 'x')}};
    const Bytes request = request_of(commands, step % 2 == 0);
    const Words answers = texts_of(store_.apply(request));
    ASSERT_TRUE(answers == texts_of(staying.apply(request))) << step;
    ASSERT_EQ(store_.memory().used, staying.memory().used) << step;
    discarded += step > 2000 && answers == Words(4, oom_);
  }
  EXPECT_GT(discarded, 0);
  EXPECT_EQ(store_.unmoved_bytes(), 0U);
}

// The move overtakes the scan, or the scan the move.
TEST_F(KvMoveFromOlderRules, AScanSeesEachKeyThatStaysOnce) {
  for (const std::uint64_t moved : {20U, 2000U}) {
    store_ = new_store(Rules(3));
    std::multiset<std::string> staying;
    for (int i = 0; i < 5000; ++i) run({"set", *staying.insert("stays" + std::to_string(i)), ""});
    std::multiset<std::string> seen;
    std::string cursor = "0";
    for (int call = 0; call == 0 || cursor != "0"; ++call) {
      if (call == 50) follow_rules(store_, Rules::newest(), Rules(3));
      if (call >= 50) store_.move_to_records(moved);
      run({"set", std::to_string(call), Bytes(900, 'x')});
      run({"del", std::to_string(call - 30)});
      Response response;
      ASSERT_TRUE(
          response.ParseFromString(store_.query(request_of({{"scan", cursor, "match", "s*"}}))));
      const Values& parts = response.values(0).array();
      cursor = parts.values(0).bulk();
      ASSERT_LT(std::stoull(cursor), 1ULL << 53);
      for (const Value& one : parts.values(1).array().values()) seen.insert(one.bulk());
    }
    EXPECT_TRUE(seen == staying) << moved;
  }
}

TEST_F(KvBoundsTest, AScanOfRecordsEndsWithItsBudget) {
  const std::string pattern = slow(1)[0][1];
  EXPECT_FALSE(run({"scan", "0", "match", pattern, "count", "1000000"}).starts_with("[0 "));
}

}  // namespace
}  // namespace steward::kv
