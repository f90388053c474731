// A client signs several updates with one timestamp and sends them to different servers and sites
// (sim/attacks/bad_client.h), in each composition: one of them is executed, once, no leader is
// replaced for it, and the other clients notice nothing.
#include <gtest/gtest.h>

#include "sim/cluster/flat.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

ClusterConfig accountable(ClusterConfig config) {
  config.accountability.enabled = true;
  return config;
}

std::vector<NamedCluster> with_bad_clients() {
  const auto wide = [](WideProtocol protocol, std::size_t sites) {
    return test_cluster(sites, 4, LocalProtocol::kPbft, protocol);
  };
  return {{"Steward", wide(WideProtocol::kSteward, 3)},
          {"WidePaxos", wide(WideProtocol::kPaxos, 3)},
          {"WidePbft", wide(WideProtocol::kPbft, 4)},
          {"FlatPbft", *flat_cluster("pbft/4")},
          {"FlatPaxos", *flat_cluster("paxos/3")},
          {"Accountable", accountable(wide(WideProtocol::kSteward, 3))}};
}

class BadClients : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  // How many updates the others got through in so much time.
  std::uint64_t others_served(std::uint32_t bad_clients) {
    ClusterConfig config = GetParam().config;
    config.timeouts.view_change = 500ms;
    config.timeouts.client_retry = 1s;
    make(config, 2, 100ms, bad_clients);
    world_->run_for(10s);
    std::uint64_t served = 0;
    for (const auto& clients : world_->client_pool().all_clients())
      served += clients->update_latencies().size();
    return served;
  }
};
INSTANTIATE_TEST_SUITE_P(Compositions, BadClients, testing::ValuesIn(with_bad_clients()),
                         [](const auto& one) { return one.param.name; });

TEST_P(BadClients, WithSeveralUpdatesForOneTimestampHarmNobody) {
  const std::uint64_t undisturbed = others_served(0);
  const std::uint64_t served = others_served(2);
  EXPECT_GE(served, undisturbed * 95 / 100);
  for (const auto& client : world_->client_pool().bad_clients()) EXPECT_GT(client->answered(), 20U);
  world_->stop_clients();
  EXPECT_TRUE(world_->settle(10s)) << where_they_are();
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_EQ(status(id).local_view(), 0U) << to_string(id);
    EXPECT_EQ(status(id).wide_view(), 0U) << to_string(id);
  }
}

}  // namespace
}  // namespace steward::sim
