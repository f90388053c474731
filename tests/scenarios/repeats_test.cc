// What servers repeat must not use up their processors (docs/protocols/clients.md#slow-servers),
// and what sites acknowledge must not use up their links (docs/protocols/sites.md#links).
#include <gtest/gtest.h>

#include "sim/measurement.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

using RepeatedProposals = WorldCase;

TEST_F(RepeatedProposals, CostTheLeaderNoSignature) {
  ClusterConfig config = test_cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kPaxos);
  config.timeouts.view_change = 8s;
  make(config, 1);
  world_->run_for(1s);
  int proposals = 0;
  world_->network().lose([&proposals](ServerId /*from*/, ServerId /*to*/, const Bytes& frame) {
    wire::Envelope envelope;
    wire::AgreementMessage body;
    const bool proposes = envelope.ParseFromString(frame) &&
                          envelope.kind() == wire::KIND_AGREEMENT &&
                          body.ParseFromString(envelope.body()) && body.has_pre_prepare();
    proposals += proposes ? 1 : 0;
    return proposes;
  });
  world_->run_for(100ms);
  const std::uint64_t signatures = world_->machine({0, 0}).usage().signatures;
  proposals = 0;
  world_->run_for(2s);
  EXPECT_GE(proposals, 6);
  EXPECT_EQ(world_->machine({0, 0}).usage().signatures, signatures);
  world_->network().lose({});
  expect_live(2s, 10);
}

// The run is long enough for pace to replace a leader site whose uplink has a queue.
TEST(SharedUplinks, SixteenSitesWithASmallWindowServeThirtyClients) {
  ClusterConfig config = test_cluster(16, 1, LocalProtocol::kSingle, WideProtocol::kPbft);
  config.topology.wide = {.latency = 50ms, .rate_bits_per_s = 10'000'000};
  config.ordering.wide_window = 4;
  MeasureOptions options;
  options.duration = 5s;
  options.world.testbed = make_testbed("uplinks", 5, config.topology.wide).value();
  options.world.workload.total_users = 30;
  options.world.workload.read_percent = 0;
  options.world.workload.think = 0ms;
  const Measurement result = measure(config, options).value();
  EXPECT_GE(result.updates_per_s, 80);
  EXPECT_EQ(result.view_changes, 0U);
  EXPECT_TRUE(result.violations.empty());
}

}  // namespace
}  // namespace steward::sim
