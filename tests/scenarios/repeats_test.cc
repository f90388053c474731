// What servers repeat must not use up their processors (docs/protocols/repeats.md),
// and what sites acknowledge must not use up their links (docs/protocols/sites.md#links).
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "sim/measurement.h"
#include "sim/testing/world_case.h"
#include "sim/workloads/overload.h"
#include "wire/schema.h"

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

using Names = WorldCase;

TEST_F(Names, AServerThatMissesBatchesGetsEachOnceFromAPeer) {
  constexpr ServerId kDeaf{0, 3};
  make(test_cluster(1, 4), 1);
  world_->network().cut_server(kDeaf, true);
  world_->run_for(500ms);
  world_->stop_clients();
  world_->run_for(100ms);
  std::map<std::pair<ServerId, Sequence>, int> copies;
  world_->network().lose([&copies](ServerId from, ServerId /*to*/, const Bytes& frame) {
    wire::Envelope envelope;
    wire::AgreementMessage body;
    if (envelope.ParseFromString(frame) && envelope.kind() == wire::KIND_AGREEMENT &&
        body.ParseFromString(envelope.body()) && body.has_committed()) {
      ++copies[{from, body.committed().sequence()}];
    }
    return false;
  });
  world_->heal();
  // Its timer keeps asking while the answers wait for its processor.
  world_->machine(kDeaf).slow_cpu(1000);
  world_->run_for(30s);
  EXPECT_EQ(status(kDeaf).sequence(), status({0, 0}).sequence());
  EXPECT_FALSE(copies.empty());
  for (const auto& [copy, count] : copies) EXPECT_EQ(count, 1) << copy.second;
  world_->network().lose({});
}

TEST_F(Names, AnEntryServerThatClaimsWhatItDropsDelaysAWriteByOneTimeout) {
  class DropUpdates final : public Strategy {
    std::string name() const override { return "drop updates"; }
    Frame receive_from_client(const Scene& /*scene*/, const Bytes& /*key*/, Frame frame) override {
      const bool is_update = wire::first_field(*frame) == wire::ClientMessage::kUpdateFieldNumber;
      return is_update ? nullptr : frame;
    }
  };
  make(test_cluster(3, 4), 8);
  std::vector<StrategyPtr> strategies;
  strategies.push_back(std::make_unique<DropUpdates>());
  world_->corrupt({{1, 1}}, std::move(strategies));
  world_->clients(1).watch_waits();
  world_->run_for(8s);
  const Duration longest = std::ranges::max(world_->clients(1).longest_waits());
  EXPECT_GT(longest, config_.timeouts.client_retry);
  EXPECT_LT(longest, config_.timeouts.client_retry + 500ms);
}

// With timers that repeat updates, the links carry 27 bytes for each, and 55 writes fail.
TEST_F(Names, AnOverloadOfSmallUpdatesEndsWithItsLoad) {
  ClusterConfig config = test_cluster(3, 4);
  config.topology.wide = {};
  MeasureOptions options;
  options.true_links = LinkConfig{25ms, 500'000, 0};
  const HeavyLoad load{.writers = 240, .value_bytes = 1500, .duration = 10s};
  const OverloadReport report = measure_overload(config, options, load).value().report;
  EXPECT_LE(report.recovery, 15s);
  EXPECT_EQ(report.failed_writes, 0U);
  EXPECT_LE(report.link_bytes_per_acknowledged_byte(), 13.5);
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
