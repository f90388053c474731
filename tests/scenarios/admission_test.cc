// One client key cannot starve another (docs/protocols/clients.md#admission-control).
#include <gtest/gtest.h>

#include <algorithm>

#include "service/request/kv.pb.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

// The key of site 0 is greedy. The one user of site 1 writes small values, one at a time.
class GreedyKey : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  void write_large_values() {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const Bytes& word : {Bytes("SET"), Bytes("large"), Bytes(500'000, 'x')}) {
      command.add_args(word);
    }
    command.mutable_args(2)->append(std::to_string(++begun_));
    world_->clients(0).submit(request.SerializeAsString(), [this](const auto& result) {
      EXPECT_TRUE(result.ok());
      write_large_values();
    });
  }

  // Returns the sorted latencies of the light user during the next period.
  std::vector<Duration> light_latencies(Duration period) {
    const auto before = std::ssize(world_->clients(1).update_latencies());
    world_->run_for(period);
    const auto& all = world_->clients(1).update_latencies();
    std::vector<Duration> latencies(all.begin() + before, all.end());
    std::ranges::sort(latencies);
    return latencies;
  }

  std::size_t begun_ = 0;
};

TEST_P(GreedyKey, AtMostQuadruplesTheMedianOfAnotherAndIsServedItself) {
  config_ = GetParam().config;
  WorldOptions options;
  options.workload.users = 1;
  options.workload.read_percent = 0;
  options.throttles = true;
  world_ = *World::make(config_, options);
  world_->start_clients();
  const std::vector<Duration> alone = light_latencies(2s);
  for (int i = 0; i < 6; ++i) write_large_values();
  const std::vector<Duration> beside = light_latencies(12s);
  EXPECT_LE(beside.at(beside.size() / 2) / 1ms, 4 * alone.at(alone.size() / 2) / 1ms);
  EXPECT_LE(beside.back() / 1ms, 2000);
  EXPECT_GE(begun_, 6U + 10U) << "a third of what the links carry";
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_EQ(status(id).local_view() + status(id).wide_view(), 0U);
  }
}

INSTANTIATE_TEST_SUITE_P(Compositions, GreedyKey,
                         testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                                         NamedCluster{"Steward",
                                                      test_cluster(3, 4, LocalProtocol::kPbft,
                                                                   WideProtocol::kSteward)}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
