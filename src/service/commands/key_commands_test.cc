// What RANDOMKEY, MEMORY USAGE and EVAL_RO promise beyond the replies that tests/redis compares.

#include <fmt/core.h>

#include <map>
#include <string>

#include "service/audit/testing/audited_service_case.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class Inspections : public GuardedStoreTest {
 protected:
  // "{}" stands for the numbers from 10,000 on.
  void repeat(int count, const std::string& line) {
    for (int i = 0; i < count; ++i) run("operator", fmt::format(fmt::runtime(line), 10'000 + i));
  }

  // Counts how often each reply occurs.
  std::map<std::string, int> draw_keys(UnixMs count) {
    std::map<std::string, int> replies;
    Request request = request_of_lines({"RANDOMKEY"});
    request.set_heeds_own_time(true);
    for (UnixMs time = 1; time <= count; ++time) {
      request.set_client_time_ms(1000 + time);
      const Bytes result = store_.query_from("gateway", request.SerializeAsString());
      ++replies[in_brief(decoded_as<Response>(result).values(0))];
    }
    return replies;
  }

  void expect_only(const std::string& reply) {
    EXPECT_EQ(draw_keys(20), (std::map<std::string, int>{{reply, 20}}));
  }

  void expect_even_choice_among(int keys) {
    const auto replies = draw_keys(100 * static_cast<UnixMs>(keys));
    EXPECT_EQ(std::ssize(replies), keys);
    for (const auto& [key, count] : replies) EXPECT_NEAR(count, 110, 80) << key;
  }
};

TEST_F(Inspections, RandomKeysAreAboutEquallyLikely) {
  for (const int keys : {1, 3, 60}) {
    repeat(keys, "SET {} 1");
    expect_even_choice_among(keys);
  }
}

TEST_F(Inspections, RandomKeysIncludeThoseInTheBucketsOfVersion3) {
  store_ = new_store(Rules(3));
  repeat(60, "SET {} 1");
  follow_rules(store_, Rules::newest());
  ASSERT_GT(store_.unmoved_bytes(), 0U);
  expect_even_choice_among(60);
}

TEST_F(Inspections, ARandomKeyIsNeitherForbiddenNorExpiredNorOverdue) {
  set_rule(true, "gateway", "reset +@all %R~own:* %W~inbox:*");
  repeat(200, "MSET secret:{0} 1 inbox:{0} 1");
  repeat(50, "SET own:{} 1 PXAT 1001");
  expect_only("nil");
  run("operator", "SET own:a 1");
  expect_only("own:a");
  store_.advance_time({5000});
  expect_only("own:a");
}

TEST_F(Inspections, RandomKeyGivesUpAmongManyKeysWithoutSayingThatThereIsNone) {
  repeat(3000, "SET secret:{} 1 PXAT 4000");
  set_rule(true, "gateway", "reset +@all ~own:*");
  expect_only("ERR");
  run("operator", "SET own:a 1 PXAT 4000");
  EXPECT_GT(draw_keys(100)["own:a"], 10);
  set_rule(true, "gateway", "allkeys");
  store_.advance_time({5000});
  expect_only("ERR");
}

TEST_F(Inspections, MemoryUsageIsCloseToWhatMaxmemoryCounts) {
  for (const std::string line :
       {"APPEND k ", "HSET k {0} ", "SADD k ", "RPUSH k ", "ZADD k {0} "}) {
    for (const std::size_t padding : {0U, 50U, 1000U}) {
      run("operator", "FLUSHALL");
      repeat(300, line + "{0}" + std::string(padding, 'x'));
      const auto used = static_cast<double>(store_.memory().used);
      EXPECT_NEAR(std::stod(run("gateway", "MEMORY USAGE k")), used, used / 5) << line << padding;
    }
  }
}

TEST_F(Inspections, MemoryUsageSamplesAsAskedButWithinTheBudgetOfAScript) {
  run("operator", "RPUSH l a b " + std::string(100, 'c'));
  EXPECT_EQ(run("gateway", "MEMORY USAGE l SAMPLES 1"), "10");
  EXPECT_EQ(run("gateway", "MEMORY USAGE l SAMPLES 0"), "109");
  repeat(20, "SADD s {}" + std::string(500'000, 'x'));
  EXPECT_EQ(run("gateway", "EVAL return_redis.call(unpack(ARGV)) 0 MEMORY USAGE s SAMPLES 0"),
            "10000261");
}

TEST_F(Inspections, AReadOnlyScriptWritesNothingAndIsNotInTheCategoryRead) {
  EXPECT_EQ(run("gateway", "EVAL_RO redis.call('set','a',1) 0"), "ERR");
  EXPECT_EQ(run("gateway", "EVAL_RO return(redis.call('dbsize')) 0"), "0");
  set_rule(true, "gateway", "reset ~* +@read");
  EXPECT_EQ(run("gateway", "EVAL_RO return 0"), "NOPERM");
}

TEST_F(Inspections, AreUnsupportedInTheScriptsOfVersion8) {
  store_ = new_store(Rules(8));
  send("operator", allowing_all_scripts());
  for (const std::string name : {"eval_ro", "evalsha_ro", "touch", "randomkey", "memory", "wait"}) {
    const Request request = request_of_lines({"EVAL return_redis.pcall(ARGV[1]) 0 " + name});
    EXPECT_EQ(send("gateway", request).values(0).error(),
              "ERR Steward does not support the command '" + name + "'");
  }
}

}  // namespace
}  // namespace steward::kv

namespace steward::audit {
namespace {

using InspectionsInTheGraph = AuditedServiceTest;

TEST_F(InspectionsInTheGraph, TaintTheirReaders) {
  order_store(kv::allowing_all_scripts());
  run(eve_, {"HSET", "h", "bad", "1"});
  mark(MARK_CORRUPT_UPDATE, last_);
  char readers = 0;
  for (const auto& words :
       std::vector<std::vector<Bytes>>{{"TOUCH", "h"},
                                       {"MEMORY", "USAGE", "h"},
                                       {"RANDOMKEY"},
                                       {"EVAL_RO", "return redis.call('hlen', 'h')", "0"}}) {
    User reader{Bytes(32, ++readers), {}};
    run(reader, words);
    run(reader, {"SET", "unread", ""});
    EXPECT_EQ(label(last_), Label::kSuspect) << words[0];
  }
}

TEST_F(InspectionsInTheGraph, GiveTheSameResultsInAReplay) {
  order_store(kv::allowing_all_scripts());
  for (int i = 0; i < 50; ++i) run(ann_, {"SADD", std::to_string(i), "member"});
  const Bytes script =
      "local k = redis.call('randomkey') "
      "redis.call('append', 'log', k .. redis.call('memory', 'usage', k)) return k";
  for (UnixMs time = 1; time < 10; ++time) {
    const Bytes request =
        kv_request({{"EVAL_RO", script, "0"}, {"RANDOMKEY"}, {"EVAL", script, "0"}}, time);
    apply(bob_.key, Provenance().request(request, true));
  }
  regenerate(VIEW_CLEAN);
  EXPECT_EQ(regenerated().different(), 0U);
  EXPECT_NE(read(bob_, "log"), "nil");
  EXPECT_EQ(read(bob_, "log", VIEW_CLEAN), read(bob_, "log"));
}

}  // namespace
}  // namespace steward::audit
