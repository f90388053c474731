// What collections do that a comparison with Redis cannot show.

#include "service/request/reply.h"
#include "service/testing/guarded_store_case.h"

namespace steward::kv {
namespace {

class Collections : public GuardedStoreTest {
 protected:
  std::string call(const std::string& line) { return run("gateway", line); }

  // It adds a thousand members with each command.
  void fill(const std::string& start, int members, const std::string& before_each = "member:") {
    std::string line = start;
    for (int i = 1; i <= members; ++i) {
      line.append(" ").append(before_each).append(std::to_string(i));
      if (i % 1000 != 0 && i < members) continue;
      ASSERT_NE(call(std::exchange(line, start)), "ERR");
    }
  }

  int batches_until_freed() {
    int batches = 0;
    for (; store_.has_garbage(); ++batches) {
      EXPECT_TRUE(store_.has_deadlines());
      store_.remove_expired();
      restart();
    }
    return batches;
  }

  SavedState state() {
    saved_.save(store_);
    return saved_;
  }
};

TEST_F(Collections, ASmallOneIsOneRecord) {
  call("HSET h a 1 b 2");
  EXPECT_EQ(store_.keys().nodes().records().size(), 0U);
  EXPECT_LT(store_.memory().used, 32U);
  restart();
  EXPECT_EQ(call("TYPE h"), "hash");
}

TEST_F(Collections, EachWayToDeleteOneReturnsItsSpaceInSteps) {
  for (const char* line : {"DEL z", "SET z 1", "RENAME s z", "COPY s z REPLACE", "SUNIONSTORE z s",
                           "SUNIONSTORE z none", "ZREMRANGEBYRANK z 0 -1", "PEXPIREAT z 1"}) {
    call("SADD s a");
    fill("ZADD z", 1000, "1 " + Bytes(200, 'm'));
    call(line);
    EXPECT_NE(call("TYPE z"), "zset") << line;
    EXPECT_GT(batches_until_freed(), 1) << line;
    call("DEL z s");
    EXPECT_EQ(store_.memory().used, 0U) << line;
  }
}

TEST_F(Collections, AWriteToAnExpiredOneBeginsAnew) {
  fill("SADD k", 1000);
  call("PEXPIRE k 10");
  store_.advance_time({2000});
  EXPECT_EQ(call("LPUSH k a"), "1");
  EXPECT_EQ(call("TTL k"), "-1");
  EXPECT_EQ(batches_until_freed(), 1);
  EXPECT_EQ(store_.keys().nodes().records().size(), 0U);
}

TEST_F(Collections, GarbageDoesNotGrowWithinABatch) {
  fill("SADD s", 1000);
  const std::uint64_t one = store_.memory().used;
  for (int i = 0; i < 50; ++i) EXPECT_EQ(call("COPY s copy REPLACE"), "1");
  EXPECT_LT(store_.memory().used, 4 * one);
}

TEST_F(Collections, TooMuchWorkUndoesACommandATransactionAndAScript) {
  fill("SADD s", 100'000);
  const std::string heavy = "ZUNIONSTORE z 1 s";
  const SavedState before = state();
  EXPECT_EQ(send("gateway", request_of_lines({heavy})).values(0).error(), kTooManyMembers);
  for (const std::string& last : {heavy, std::string("SUNION s s s s s s")}) {
    Request transaction = request_of_lines({"SREM s member:1", last});
    transaction.set_atomic(true);
    EXPECT_TRUE(send("gateway", transaction).discarded());
  }
  EXPECT_TRUE(state() == before);
  EXPECT_EQ(call("EVAL redis.call('spop','s')_redis.pcall('zunionstore','z',1,'s') 0"), "ERR");
  EXPECT_EQ(call("SRANDMEMBER s -9000000000000000000"), "ERR");
  EXPECT_EQ(call("SCARD s"), "100000");
}

TEST_F(Collections, WholeCollectionsDrawOnTheBudgetAndSingleMembersDoNot) {
  fill("ZADD z", 20'000, "1 ");
  fill("SADD s", 60);
  for (const char* line : {"COPY s t REPLACE", "SINTERCARD 2 s s"}) {
    EXPECT_LT(send("gateway", request_of_lines(Lines(2000, line))).values_size(), 200) << line;
    EXPECT_TRUE(store_.took_long());
  }
  store_.begin_batch();
  Lines lines = {"ZPOPMIN z 5000"};
  for (int i = 0; i < 3000; ++i) lines.push_back("ZADD z 2 " + std::to_string(i));
  Request transaction = request_of_lines(lines);
  transaction.set_atomic(true);
  EXPECT_FALSE(send("gateway", transaction).discarded());

  Request later = request_of_lines({"HSET h a b", "ZREM z 7", "SMEMBERS s"});
  later.set_reserved_bytes(1 << 20);
  const Response response = send("gateway", later);
  EXPECT_EQ(response.values_size(), 2);
  EXPECT_EQ(response.stop(), STOP_BUDGET_SPENT);
}

TEST_F(Collections, APopWhoseReplyDoesNotFitTakesNothing) {
  call("RPUSH l " + Bytes(5000, 'x'));
  for (const char* line : {"LPOP l", "RPOP l 2", "BLPOP l 0", "RPOPLPUSH l m", "LMPOP 1 l LEFT"}) {
    Request request = request_of_lines({line});
    request.set_reserved_bytes(1000);
    const Response response = send("gateway", request);
    EXPECT_EQ(response.stop(), STOP_NEEDS_ROOM) << line;
    EXPECT_GT(response.needed_bytes(), 5000U) << line;
    EXPECT_EQ(call("LLEN l"), "1") << line;
  }
}

TEST_F(Collections, MaxmemoryRefusesOnlyWhatGrows) {
  fill("SADD s", 1000);
  store_.set_memory_limit(store_.memory().used + 4);
  const SavedState before = state();
  for (const char* line : {"SADD s new", "COPY s t", "SUNIONSTORE t s", "LPUSH l element"}) {
    EXPECT_EQ(call(line), "OOM") << line;
  }
  EXPECT_TRUE(state() == before);
  EXPECT_EQ(call("SREM s member:1 member:2"), "2");
  EXPECT_EQ(call("SADD s member:1"), "1");
}

TEST_F(Collections, ReturnedElementsHaveABoundedReserveFromVersion9On) {
  Request request = request_of_lines({"RPUSH l " + Bytes(500'000, 'x')});
  request.set_returns_elements(true);
  store_.set_memory_limit(1);
  for (int i = 0; i < 70; ++i) send("gateway", request);
  EXPECT_EQ(call("LLEN l"), "67");
  store_ = new_store(Rules(8));
  store_.set_memory_limit(1);
  EXPECT_EQ(in_brief(send("gateway", request).values(0)), "OOM");
}

TEST_F(Collections, AWaiterHearsOnlyWhenItsKeyComesIntoBeing) {
  TestFollower waiter;
  const Follower::Handle handle = waiter.subscribe(Topic::KEY, "q");
  waiter.run(store_);
  for (const char* line :
       {"LPUSH q a", "LPUSH q b", "DEL q", "SADD q a", "ZADD z 1 a", "RENAME z q"}) {
    call(line);
  }
  waiter.run(store_);
  EXPECT_EQ(waiter.seen[handle], (Lines{"q=list", "q=zset"}));
}

TEST_F(Collections, ARuleForStringsGrantsNeitherSnapshotsNorWaiting) {
  set_rule(true, "gateway", "-@all ~* +@string");
  EXPECT_FALSE(store_.may_read_everything("gateway"));
  EXPECT_FALSE(store_.permit_of_key("gateway").may_write_everything(Rules::newest()));
  TestFollower waiter;
  const Follower::Handle handle = waiter.subscribe(Topic::KEY, "q");
  waiter.run(store_);
  EXPECT_EQ(waiter.seen[handle], Lines{"NOPERM"});
}

TEST_F(Collections, ARangeOfNamesSpansScoresFromVersion9On) {
  for (const auto& [version, removed] : {std::pair(9U, "1"), std::pair(8U, "3")}) {
    store_ = new_store(Rules(version));
    call("ZADD z 1 a 2 b 3 c 4 d");
    EXPECT_EQ(call("ZRANGEBYLEX z (a [c"), version == 9 ? "b c" : "");
    EXPECT_EQ(call("ZREMRANGEBYLEX z [d +"), removed);
  }
}

TEST_F(Collections, Version7DoesNotKnowThem) {
  call("SADD s a");
  KvStore older = new_store(Rules(7));
  EXPECT_FALSE(state().load_into(older));
  store_ = new_store(Rules(7));
  const Request request = request_of_lines({"HSET h a 1"});
  EXPECT_TRUE(send("gateway", request).values(0).error().starts_with("ERR unknown command"));
  EXPECT_TRUE(store_.footprint(ParsedRequest(request.SerializeAsString()), Rules(7)).reads.empty());
}

}  // namespace
}  // namespace steward::kv
