// A state moves to records while servers fail (docs/protocols/storage.md#records). The checker
// holds all answers against a store that never moves, and the digests of all servers against each
// other.
#include <gtest/gtest.h>

#include "service/request/kv.pb.h"
#include "sim/attacks/attacks.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class Move : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  static constexpr std::uint64_t kKeys = 6000;

  void SetUp() override {
    config_ = GetParam().config;
    config_.ordering.checkpoint_interval = config_.ordering.wide_checkpoint_interval = 16;
    WorldOptions options;
    options.rules = 0;
    options.workload = {.users = 1, .think = 100ms};
    world_ = *World::make(config_, options);
    world_->start_clients();
    world_->run_for(1s);
  }

  void fill() {
    for (std::uint64_t key = 0; key < kKeys;) {
      kv::Request request;
      kv::Command& command = *request.add_commands();
      command.add_args("MSET");
      for (int i = 0; i < 500; ++i, ++key) {
        command.add_args("filled" + std::to_string(key));
        command.add_args(Bytes(i == 0 ? 20'000 : key % 1000, 'x'));
      }
      world_->clients(0).submit(request.SerializeAsString(), [](const auto&) {});
      world_->run_for(400ms);
    }
    world_->run_for(1s);
  }

  void raise() {
    wire::Update update;
    update.set_raise_rules(kNewestRules);
    give({0, 0}, *make_keys(config_, Crypto::kIdeal, 1, 0, 0)->clients[0], 0, update);
    for (int i = 0; i < 1000 && !Rules(status({0, 0}).rules()).has(Feature::kRecords); ++i)
      world_->run_for(5ms);
  }
};

TEST_P(Move, FromOlderRulesEndsAlikeForThoseThatRestartOrTakeTheStateOnItsWay) {
  const bool plain =
      !config_.accountability.enabled;  // else the checker knows users' commands only
  plain ? fill() : world_->run_for(3s);
  world_->corrupt({{0, 3}}, lie_in_transfer());
  world_->inject(Crash{{2, 3}});  // misses all of it
  raise();
  EXPECT_GT(status({0, 0}).unmoved_bytes(), 0U);
  for (int round = 0; round < 8; ++round) {
    world_->inject(round == 3 ? Fault(Wipe{{1, 1}}) : Crash{{1, 1}});
    world_->inject(Restart{{1, 1}});
    world_->run_for(300ms);
  }
  world_->run_for(6s);
  world_->inject(Restart{{2, 3}});
  world_->run_for(2s);
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(60s)) << where_they_are();
  EXPECT_GT(status({2, 3}).transfer().fetched_bytes(), 0U);
  for (const ServerId id : {ServerId{1, 1}, ServerId{2, 3}}) {
    EXPECT_EQ(status(id).rules(), kNewestRules);
    EXPECT_EQ(status(id).unmoved_bytes(), 0U);
    EXPECT_GT(status(id).keys(), plain ? kKeys : 0);
    EXPECT_EQ(server(id).state_digest(), server({0, 0}).state_digest());
  }
}

ClusterConfig with_a_short_history() {
  ClusterConfig config = test_cluster(3, 4);
  config.accountability = {.enabled = true, .history = 10};
  return config;
}

INSTANTIATE_TEST_SUITE_P(Compositions, Move,
                         testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                                         NamedCluster{"Accountable", with_a_short_history()},
                                         NamedCluster{"Steward",
                                                      test_cluster(3, 4, LocalProtocol::kPbft,
                                                                   WideProtocol::kSteward)}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
