// Workers can drain a store that producers have filled.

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
