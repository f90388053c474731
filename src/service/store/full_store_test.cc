// Workers can drain a store that producers have filled.

#include <fmt/core.h>

#include <string>

#include "service/request/request_limits.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class FullStore : public GuardedStoreTest {
 protected:
  std::string call(const std::string& line) { return run("gateway", line); }

  void fill(Rules rules = Rules::newest()) {
    store_ = new_store(rules);
    send("operator", allowing_all_scripts());
    call("EVAL for_i=1,100_do_redis.call('rpush','jobs',i)_redis.call('sadd','set',i)_end 0");
    store_.set_memory_limit(store_.memory().used);
  }
  bool commits(const Lines& lines) {
    Request request = request_of_lines(lines);
    request.set_atomic(true);
    return !send("gateway", request).discarded();
  }

  // The sorted set "log" gets short members with the scores from 1 on, and then long ones.
  void fill_log(Rules rules, int short_members, int long_members, std::size_t length = 5000) {
    store_ = new_store(rules);
    send("operator", allowing_all_scripts());
    std::string line = "ZADD log";
    for (int i = 1; i <= short_members; ++i) line += fmt::format(" {0} m{0}", i);
    for (int i = 0; i < long_members; ++i) line += fmt::format(" 1e7 {:n>{}}", i, length);
    ASSERT_EQ(call(line), std::to_string(short_members + long_members));
    store_.set_memory_limit(store_.memory().used);
  }
};

constexpr const char* kLockAndPop =
    "EVAL redis.call('set','lock','me')_return_redis.call('lpop','jobs') 0";

TEST_F(FullStore, TakesWritesThatRemoveAMember) {
  fill();
  EXPECT_EQ(call("BLMOVE jobs taken LEFT RIGHT 0"), "1");
  EXPECT_EQ(call("SMOVE set other 7"), "1");
  EXPECT_EQ(call(kLockAndPop), "2");
  EXPECT_TRUE(commits({"HSET results 1 succeeded", "LREM taken 1 1"}));
}

TEST_F(FullStore, RefusesThemAtVersion8) {
  fill(Rules(8));
  EXPECT_EQ(call("BLMOVE jobs taken LEFT RIGHT 0"), "OOM");
  EXPECT_EQ(call(kLockAndPop), "OOM");
  EXPECT_FALSE(commits({"HSET results 1 succeeded", "LPOP jobs"}));
}

TEST_F(FullStore, RefusesProducers) {
  fill();
  call(kLockAndPop);
  EXPECT_EQ(call("RPUSH jobs more"), "OOM");
  EXPECT_EQ(call("EVAL redis.call('lrem','jobs',1,'none')_redis.pcall('rpush','jobs','more') 0"),
            "OOM");
  EXPECT_FALSE(commits({"LTRIM jobs 1 -1", "RPUSH jobs " + Bytes(20, 'x')}));
  EXPECT_EQ(call("LLEN jobs"), "99");
}

constexpr const char* kCleanup = "ZREMRANGEBYSCORE log -inf 1e6";
constexpr const char* kCleanupScript = "EVAL return_redis.call('zremrangebyrank','log',0,-4) 0";

TEST_F(FullStore, TakesACleanupThatRebuildsTheNamesOfASortedSet) {
  fill_log(Rules::newest(), 8000, 3);
  const KvStore full = store_;
  EXPECT_TRUE(commits({kCleanup}));
  EXPECT_EQ(call("ZCARD log"), "3");
  store_ = full;
  EXPECT_EQ(call(kCleanupScript), "8000");
  store_ = full;
  EXPECT_EQ(call(kCleanup), "8000");
  EXPECT_LE(store_.memory().used, store_.memory().limit);
}

TEST_F(FullStore, RefusesThatCleanupAtVersion9) {
  fill_log(Rules(9), 8000, 3);
  EXPECT_FALSE(commits({kCleanup}));
  EXPECT_EQ(call(kCleanupScript), "OOM");
}

TEST_F(FullStore, ACleanupMakesNoRoomThatItHasNotFreed) {
  fill_log(Rules::newest(), 8000, 3);
  EXPECT_FALSE(commits({kCleanup, "SET junk " + Bytes(15'000, 'x')}));
  EXPECT_EQ(call("ZCARD log"), "8003");
}

// The cleanup leaves too much to rebuild, so the removal of one more member does that.
TEST_F(FullStore, TakesAnyRemovalThatRebuildsTheNamesEvenBeyondAllReserves) {
  for (const Rules version : {Rules(9), Rules::newest()}) {
    fill_log(version, 8000, 4);
    store_.set_memory_limit(0);
    call(kCleanup);
    for (int i = 0; i < 20; ++i) call("RPUSH results " + Bytes(500'000, 'x'));
    store_.set_memory_limit(1);
    const KvStore full = store_;
    for (const std::string& removal :
         Lines{"ZPOPMAX log", "ZMPOP 1 log MIN", "BZPOPMIN log 0", "ZREMRANGEBYRANK log 0 0",
               fmt::format("ZREM log {:n>5000}", 0)}) {
      store_ = full;
      EXPECT_EQ(commits({removal}), version.has(Feature::kUnchargedRebuilds))
          << removal.substr(0, 20);
    }
  }
}

// The script spends its work for erasing on "log", so "few" keeps stale names. The next removal
// rebuilds them. With some sizes and hashes, that splits a node between two long members.
TEST_F(FullStore, TakesACleanupThatAddsMoreThanAllGarbage) {
  int grown = 0;
  for (int trial = 0; trial < 20; ++trial) {
    const int members = 32 + trial % 5;
    const int stale = 4 * (members + 3);
    fill_log(Rules::newest(), 3100, 0);
    store_.set_memory_limit(0);
    std::string line = "ZADD few";
    for (int i = 1000; i < 1000 + stale; ++i) line += fmt::format(" {0} m{0}", i);
    for (int i = 0; i < 3; ++i) line += fmt::format(" 0 {:n>4999}{}", trial / 5, i);
    for (int i = 1; i <= members; ++i) line += fmt::format(" {0} {1}{0:02}", i, trial / 5);
    call(line);
    ASSERT_EQ(call("EVAL for_i=1,60_do_redis.call('zremrangebyrank','log',0,49)_end_"
                   "return_redis.call('zremrangebyscore','few',1000,'inf') 0"),
              std::to_string(stale));
    while (store_.has_garbage()) store_.remove_expired();
    store_.set_memory_limit(store_.memory().used);
    EXPECT_TRUE(commits({"ZREMRANGEBYRANK few -3 -1"})) << trial;
    if (store_.memory().used > store_.memory().limit) ++grown;
  }
  EXPECT_GT(grown, 0);
}

TEST_F(FullStore, TakesTheRemovalOfAnyRangeOrKey) {
  fill_log(Rules::newest(), 300, 12, 1300);
  store_.set_memory_limit(0);
  call("EVAL for_i=1,300_do_redis.call('rpush','jobs',i)_redis.call('hset','h',i,i)_end 0");
  store_.set_memory_limit(1);
  const KvStore full = store_;
  for (int i = 0; i < 300; i += 7) {
    for (const char* removal : {"LTRIM jobs {} -1", "LTRIM jobs 0 {}", "LREM jobs 0 {}",
                                "ZREMRANGEBYRANK log 0 {}", "HDEL h {}", "DEL log jobs h {}"}) {
      store_ = full;
      EXPECT_TRUE(commits({fmt::format(fmt::runtime(removal), i)})) << removal << i;
    }
  }
}

TEST_F(FullStore, BoundsEachReserve) {
  fill();
  for (int i = 0; i < 20; ++i) {
    EXPECT_EQ(commits({"LPOP jobs", "RPUSH results " + Bytes(500'000, 'x')}), i < 16) << i;
  }
  store_.set_memory_limit(0);
  for (int i = 0; i < 20; ++i) call("RPUSH results " + Bytes(500'000, 'x'));
  store_.set_memory_limit(store_.memory().used - kReserveForMoves + 10);
  EXPECT_EQ(call("RPOPLPUSH jobs taken"), "100");
  EXPECT_EQ(call("RPOPLPUSH jobs elsewhere"), "OOM");
}

}  // namespace
}  // namespace steward::kv
