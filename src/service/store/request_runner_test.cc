#include "service/store/request_runner.h"

#include <gtest/gtest.h>

#include "service/request/reply.h"
#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"
#include "wire/limits.h"

namespace steward::kv {
namespace {

class RequestLimits : public testing::Test {
 protected:
  using Commands = std::vector<std::vector<Bytes>>;

  Response apply(const Commands& commands, std::uint32_t reserved = 0, bool atomic = false) {
    Request request = request_of_words(commands);
    request.set_atomic(atomic);
    request.set_reserved_bytes(reserved);
    return decoded_as<Response>(store_.apply_from({client_, {}}, request.SerializeAsString()));
  }

  Bytes get(const Bytes& key) { return apply({{"get", key}}).values(0).bulk(); }

  // Each such search costs about a third of a batch's budget.
  std::vector<Bytes> costly_search() {
    for (int i = 0; i < 600; ++i) apply({{"set", Bytes(1000, 'a') + std::to_string(i), ""}});
    return {"keys", "*" + Bytes(500, 'a') + "b"};
  }

  KvStore store_ = new_store();
  Bytes client_ = "alice";
  const Bytes large_ = Bytes(limits::kMaxValueBytes, 'v');
};

TEST_F(RequestLimits, APipelineStopsBeforeAWriteWhoseReplyHasNoRoom) {
  apply({{"set", "job", large_}});
  const Response stopped = apply({{"incr", "n"}, {"getdel", "job"}, {"incr", "n"}}, 1000);
  EXPECT_EQ(stopped.stop(), STOP_NEEDS_ROOM);
  EXPECT_EQ(stopped.values_size(), 1);
  EXPECT_EQ(get("n"), "1");

  const Response again = apply({{"getdel", "job"}}, stopped.needed_bytes());
  EXPECT_EQ(again.values(0).bulk(), large_);
  EXPECT_LE(again.ByteSizeLong(), stopped.needed_bytes());
  EXPECT_EQ(store_.size(), 1U);
}

TEST_F(RequestLimits, ATransactionThatOutgrowsItsReservationIsUndoneAndSaysWhatItNeeds) {
  const Commands commands = {{"set", "a", large_}, {"get", "a"}, {"incr", "n"}, {"mget", "a", "a"}};
  const Response undone = apply(commands, 1000, true);
  EXPECT_TRUE(undone.discarded());
  EXPECT_EQ(undone.stop(), STOP_NEEDS_ROOM);
  EXPECT_EQ(store_.size(), 0U);
  EXPECT_EQ(apply(commands, undone.needed_bytes(), true).values_size(), 4);
}

TEST_F(RequestLimits, ATransactionThatOutgrowsTheLargestResultLeavesNothing) {
  apply({{"mset", "doc", large_, "a", "100", "b", "0"}});
  std::vector<Bytes> read(16, "doc");
  read[0] = "mget";
  for (const std::uint32_t reserved : {0U, 8U << 20}) {
    const Response response =
        apply({{"decrby", "a", "7"}, read, {"incrby", "b", "7"}}, reserved, true);
    EXPECT_TRUE(response.discarded());
    EXPECT_EQ(response.values(0).error(), kReplyTooLarge);
    EXPECT_EQ(get("a") + " " + get("b"), "100 0");
  }
}

TEST_F(RequestLimits, ATransactionThatMakesAValueTooLargeLeavesNothing) {
  apply({{"mset", "log", large_, "a", "100"}});
  EXPECT_EQ(apply({{"decrby", "a", "7"}, {"append", "log", "x"}}, 0, true).values(0).error(),
            kValueTooLarge);
  EXPECT_EQ(get("a"), "100");
}

TEST_F(RequestLimits, ATransactionThatRunsOutOfWorkLeavesNothing) {
  Commands commands(5, costly_search());
  commands[0] = {"set", "first", "1"};
  EXPECT_TRUE(apply(commands, 0, true).discarded());
  EXPECT_EQ(get("first"), "");
}

TEST_F(RequestLimits, EachKeyHasABudgetOfWorkInEachBatch) {
  const Commands search = {costly_search()};
  store_.begin_batch();
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(apply(search, 1000).values(0).has_array());
  EXPECT_EQ(apply(search, 1000).stop(), STOP_BUDGET_SPENT);
  EXPECT_TRUE(apply(search).values(0).error().starts_with("ERR too much work"));
  EXPECT_FALSE(store_.took_long());
  EXPECT_EQ(apply({{"incr", "n"}}, 1000).values(0).integer(), 1);

  client_ = "bob";
  EXPECT_TRUE(apply(search, 1000).values(0).has_array());
  client_ = "alice";
  store_.begin_batch();
  EXPECT_TRUE(apply(search, 1000).values(0).has_array());
}

TEST_F(RequestLimits, KeysBeyondTheBudgetIsLeftToScanIfTheClientKnowsHow) {
  for (int i = 0; i < 1000; ++i) apply({{"set", Bytes(1000, 'a') + std::to_string(i), ""}});
  const Commands commands = {{"incr", "n"}, {"keys", "*" + Bytes(1000, 'a') + "b"}};
  const Response stopped = apply(commands, 1000);
  EXPECT_EQ(stopped.stop(), STOP_NEEDS_SCAN);
  EXPECT_EQ(stopped.values_size(), 1);
  EXPECT_EQ(apply(commands, 1000, true).values(0).error(), kSearchTooLong);
  EXPECT_EQ(get("n"), "1");
  EXPECT_TRUE(apply(commands).values(1).has_array());
}

TEST_F(RequestLimits, OlderRulesIgnoreAReservation) {
  store_ = new_store(Rules(6));
  apply({{"set", "job", large_}});
  EXPECT_EQ(apply({{"getdel", "job"}}, 1000).values(0).bulk(), large_);
}

}  // namespace
}  // namespace steward::kv
