// Many requests under one signature, and reads that go to a few servers
// (docs/protocols/clients.md#client-side-batching).
#include <gtest/gtest.h>

#include "service/store/kv_store.h"
#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"
#include "wire/pack.h"

namespace steward::sim {
namespace {

class Packs : public WorldCase {
 protected:
  using Numbers = std::vector<std::int64_t>;

  void begin(std::uint32_t rules) {
    WorldOptions options;
    options.rules = rules;
    options.workload.users = 0;
    world_ = *World::make(test_cluster(1, 4), options);
    world_->run_for(1s);
  }

  static Bytes command(std::initializer_list<Bytes> words) {
    kv::Request request;
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
    return request.SerializeAsString();
  }

  // Of the parts that were executed; 0 for what is no number.
  Numbers order(const Bytes& pack) {
    std::optional<Bytes> results;
    world_->clients(0).submit(
        pack, [&](const Result<Bytes>& result) { results = *result; }, true);
    world_->run_for(1s);
    Numbers numbers;
    for (const BytesView result : wire::parts_of(results.value())) {
      kv::Response response;
      EXPECT_TRUE(response.ParseFromString(Bytes(result)));
      numbers.push_back(response.values(0).integer());
    }
    return numbers;
  }

  const Bytes count_ = command({"INCR", "n"});
};

TEST_F(Packs, AnUnluckyPartSpoilsNoNeighbour) {
  begin(kNewestRules);
  EXPECT_EQ(order(wire::pack_of({count_, "\xff", command({"INCR"}), count_})),
            (Numbers{1, 0, 0, 2}));
  EXPECT_EQ(status({0, 1}).updates_executed(), 4U);
}

TEST_F(Packs, EndAfterASearchOrALongResultAndLeaveTheRestUndone) {
  begin(kNewestRules);
  const Bytes large = command({"SET", "large", Bytes(wire::kEnoughResultBytes, 'x')});
  EXPECT_EQ(order(wire::pack_of({count_, command({"KEYS", "*"}), count_})), (Numbers{1, 0}));
  EXPECT_EQ(order(wire::pack_of({large, count_, command({"GET", "large"}), count_})),
            (Numbers{0, 2, 0}));
  EXPECT_EQ(order(wire::pack_of({count_})), Numbers{3});
}

TEST_F(Packs, OneThatIsCutOffOrTooLongDoesNothing) {
  begin(kNewestRules);
  EXPECT_EQ(order(wire::pack_of({count_}) + "x"), Numbers{});
  EXPECT_EQ(order(wire::pack_of(std::vector<BytesView>(wire::kMaxParts + 1, count_))), Numbers{});
  EXPECT_EQ(status({0, 1}).keys(), 0U);
}

TEST_F(Packs, DoNothingUnderOlderRules) {
  begin(4);
  EXPECT_EQ(order(wire::pack_of({count_, count_})), Numbers{});
  EXPECT_EQ(status({0, 1}).keys(), 0U);
}

// Each in turn, so that it is the one asked for the result, for its word, and not at all.
TEST_F(Packs, AndReadsOfAFewStayRightWhenAServerBeginsToLieOrCrashes) {
  for (ServerIndex turn = 0; turn < 8; ++turn) {
    WorldOptions options;
    options.workload = {.users = 2, .think = 5ms, .read_percent = 90, .as_gateway = true};
    world_ = *World::make(test_cluster(1, 4), options);
    world_->start_clients();
    world_->run_for(1s);
    if (turn < 4) {
      world_->corrupt({{0, turn}}, lie_to_clients());
    } else {
      world_->inject(Crash{{0, turn % 4}});
      world_->inject(Restart{{0, turn % 4}});
    }
    expect_live(1s, 50);
  }
}

}  // namespace
}  // namespace steward::sim
