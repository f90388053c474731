// A sorted set loses a long range at once, and its stale names never show.

#include <fmt/core.h>

#include <map>
#include <string>
#include <utility>

#include "common/split_mix.h"
#include "service/request/reply.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class RangeRemoval : public GuardedStoreTest {
 protected:
  std::string call(const std::string& line) { return run("gateway", line); }
  std::string name_of(int number) const { return std::to_string(number) + padding_; }

  // Each member's score is its number.
  void add(int first, int end, int per_command = 200) {
    while (first < end) {
      std::string line = "ZADD z";
      for (int left = per_command; left > 0 && first < end; --left, ++first) {
        line += fmt::format(" {} {}", first, name_of(first));
      }
      ASSERT_NE(call(line), "ERR");
    }
  }

  // The script first erases as much as it may, so that even a short range leaves stale names.
  std::string drop(int lowest, int highest) {
    return call(
        fmt::format("EVAL for_i=1,800_do_redis.call('zadd','y',i,i..('y'):rep(200))_end_"
                    "redis.call('zremrangebyrank','y',1,-1)_redis.call('del','y')_"
                    "return_redis.call('zremrangebyscore','z',{},{}) 0",
                    lowest, highest));
  }

  std::uint64_t settled_bytes() {
    while (store_.has_garbage()) store_.remove_expired();
    return store_.memory().used;
  }

  std::map<std::string, int> scan(const std::string& key) {
    std::map<std::string, int> found;
    std::string cursor = "0";
    do {
      const Response response =
          send("gateway", request_of_lines({fmt::format("ZSCAN {} {}", key, cursor)}));
      cursor = response.values(0).array().values(0).bulk();
      const Values& page = response.values(0).array().values(1).array();
      for (int i = 0; i < page.values_size(); i += 2) {
        EXPECT_TRUE(
            found.emplace(page.values(i).bulk(), std::stoi(page.values(i + 1).bulk())).second);
      }
    } while (cursor != "0");
    return found;
  }

  void change_at_random(std::uint64_t& seed, std::map<std::string, int>& model) {
    const auto draw = [&seed](std::uint64_t end) {
      return static_cast<int>(split_mix(seed) % end);
    };
    const int number = draw(600);
    const int other = number + draw(400);
    const std::string name = name_of(number);
    const int choice = draw(8);
    if (choice == 0) {
      add(number, other);
      for (int i = number; i < other; ++i) model[name_of(i)] = i;
    } else if (choice == 1) {
      const auto is_due = [&](const auto& one) {
        return one.second >= number && one.second <= other;
      };
      EXPECT_EQ(drop(number, other), std::to_string(std::erase_if(model, is_due)));
    } else if (choice < 5) {
      EXPECT_EQ(call("ZREM z " + name), std::to_string(model.erase(name)));
    } else {
      call("ZINCRBY z 7 " + name);
      model[name] += 7;
    }
  }

  std::string padding_ = std::string(30, 'x');
};

TEST_F(RangeRemoval, SucceedsInAScriptWhereVersion8Refuses) {
  padding_.assign(300, 'x');
  for (const auto& [version, reply] : {std::pair(9U, "2000"), std::pair(8U, "ERR")}) {
    store_ = new_store(Rules(version));
    send("operator", allowing_all_scripts());
    add(0, 3000);
    EXPECT_EQ(call("EVAL return_redis.call('zremrangebyrank','z',0,1999) 0"), reply);
  }
}

TEST_F(RangeRemoval, SucceedsWithTheLongestNames) {
  padding_.assign(500'000, 'x');
  add(0, 50, 1);
  EXPECT_EQ(call("EVAL return_redis.call('zremrangebyrank','z',0,39) 0"), "40");
  EXPECT_EQ(scan("z").size(), 10U);
}

TEST_F(RangeRemoval, AgreesWithAModelAcrossCopiesAndRestarts) {
  std::uint64_t seed = 1;
  for (const std::size_t padding : {0U, 200U}) {
    padding_.assign(padding, 'x');
    std::map<std::string, int> model;
    for (int step = 0; step < 600; ++step) {
      change_at_random(seed, model);
      ASSERT_EQ(call("ZCARD z"), std::to_string(model.size()));
      if (step % 20 != 0) continue;
      restart();
      ASSERT_EQ(scan("z"), model);
      if (call("COPY z copy") == "1") call("RENAME copy z");
    }
    call("DEL z");
    EXPECT_EQ(settled_bytes(), 0U);
  }
}

TEST_F(RangeRemoval, FewSurvivorsKeepNoSpaceOfTheOthers) {
  add(0, 5000);
  EXPECT_EQ(drop(0, 4989), "4990");
  EXPECT_LT(settled_bytes(), 2000U);
  EXPECT_EQ(call("ZRANK z " + name_of(4995)), "5");
}

TEST_F(RangeRemoval, ASetThatShrinksLaterReturnsItsSpace) {
  add(0, 5000);
  drop(500, 5000);
  std::string line = "ZREM z";
  for (int i = 1; i < 500; ++i) line += " " + name_of(i);
  EXPECT_EQ(call(line), "499");
  EXPECT_LT(settled_bytes(), 200U);
  call("ZPOPMIN z");
  EXPECT_EQ(call("EXISTS z"), "0");
  EXPECT_EQ(settled_bytes(), 0U);
}

TEST_F(RangeRemoval, LeavesATransactionItsBudgetAtEverySize) {
  for (const int count : {100, 900, 1900, 3000, 7000, 9000}) {
    add(0, 20'000);
    Request request =
        request_of_lines({fmt::format("EVAL redis.call('zremrangebyrank','z',1,{}) 0", count),
                          fmt::format("ZREMRANGEBYRANK z 1 {}", count), "EVAL return_1 0"});
    request.set_atomic(true);
    EXPECT_FALSE(send("gateway", request).discarded()) << count;
  }
}

// The graph's history omits such commands.
TEST_F(RangeRemoval, DoesNotDependOnCommandsThatChangeNothing) {
  add(0, 10'000);
  KvStore replaying = store_;
  const std::string removal = "ZREMRANGEBYRANK z 0 7499";
  Request request = request_of_lines({"EVAL for_i=1,1.2e6_do_end 0", removal});
  request.set_atomic(true);
  send("gateway", request);
  replaying.apply(request_of_lines({removal}).SerializeAsString());
  EXPECT_EQ(store_.keys().get("z"), replaying.keys().get("z"));
}

TEST_F(RangeRemoval, ShortRangesReturnTheirSpaceAtOnce) {
  add(0, 10'000);
  const std::uint64_t full = settled_bytes();
  for (int i = 0; i < 9; ++i) call("ZREMRANGEBYRANK z 0 999");
  EXPECT_LT(store_.memory().used, full / 9);
}

TEST_F(RangeRemoval, LongStaleNamesCostSmallWritesNothing) {
  padding_.assign(100'000, 'x');
  add(0, 200, 10);
  drop(0, 69);
  EXPECT_EQ(call("EVAL for_i=1,400_do_redis.call('zadd','z',i,i)_end_return_1 0"), "1");
}

TEST_F(RangeRemoval, ASlidingWindowDoesNotGrow) {
  for (const int per_command : {1, 500}) {
    call("DEL z");
    add(0, 1000);
    const std::uint64_t fresh = settled_bytes();
    for (int end = 1000; end < 12'000; end += 500) {
      add(end, end + 500, per_command);
      EXPECT_EQ(drop(0, end - 501), "500");
    }
    EXPECT_LT(settled_bytes(), fresh * 3 / 2) << per_command;
  }
}

}  // namespace
}  // namespace steward::kv
