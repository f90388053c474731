// What servers repeat must not use up their processors (docs/protocols/repeats.md),
// and what sites acknowledge must not use up their links (docs/protocols/sites.md#links).
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "sim/attacks/adversary.h"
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
  config_ = test_cluster(1, 4);
  WorldOptions options;
  options.workload = {.users = 1, .payload_bytes = 20'000};
  options.skips_spare_votes = true;  // An offer must not overtake batches as a vote does.
  world_ = *World::make(config_, options);
  world_->start_clients();
  world_->network().cut_server(kDeaf, true);
  world_->run_for(400ms);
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

// The second holder forwards to server 0 of the leader site.
TEST_F(Names, ASecondFaultyServerInTheLeaderSiteAddsOnlyARoundTrip) {
  class DropUpdatesAndForwards final : public Strategy {
    std::string name() const override { return "drop updates and forwards"; }
    Frame receive_from_client(const Scene& scene, const Bytes& /*key*/, Frame frame) override {
      const bool is_update = wire::first_field(*frame) == wire::ClientMessage::kUpdateFieldNumber;
      return is_update && scene.self.site == 1 ? nullptr : frame;
    }
    Frame receive(const Scene& scene, ServerId from, Frame frame) override {
      if (scene.self.site != 0 || from.site == 0) return frame;
      return thinned<wire::Forward>(frame, wire::KIND_FORWARD,
                                    [](wire::Forward& one) { return one.updates().empty(); });
    }
  };
  make(test_cluster(3, 4), 2, 400ms);
  std::vector<StrategyPtr> strategies;
  strategies.push_back(std::make_unique<DropUpdatesAndForwards>());
  world_->corrupt({{0, 0}, {1, 1}}, std::move(strategies));
  world_->clients(1).watch_waits();
  world_->run_for(9s);
  const Duration longest = std::ranges::max(world_->clients(1).longest_waits());
  EXPECT_GT(longest, config_.timeouts.client_retry);
  EXPECT_LT(longest, config_.timeouts.client_retry + 500ms);
}

// Outside the supported range, about one run in three replaces its leader site by chance, and then
// takes twice as long. This returns the run with the median recovery among three similar loads.
// No write may fail in any of them.
OverloadReport typical_overload(const ClusterConfig& config, const MeasureOptions& options,
                                HeavyLoad load, std::uint32_t step) {
  std::vector<OverloadReport> reports;
  for (load.writers -= step; reports.size() < 3; load.writers += step) {
    reports.push_back(measure_overload(config, options, load).value().report);
    EXPECT_EQ(reports.back().failed_writes, 0U) << load.writers << " writers";
  }
  std::ranges::sort(reports, {}, &OverloadReport::recovery);
  return reports[1];
}

// With timers that repeat updates, the links carry 27 bytes for each, and 55 writes fail. The
// bounds are twice what the run needs without any repeat.
TEST_F(Names, AnOverloadOfSmallUpdatesEndsWithItsLoad) {
  ClusterConfig config = test_cluster(3, 4);
  config.topology.wide = {};
  MeasureOptions options;
  options.true_links = LinkConfig{25ms, 500'000, 0};
  options.world.skips_spare_votes = options.world.workload.has_windows = true;  // like real servers
  const HeavyLoad load{.writers = 240, .value_bytes = 1500, .duration = 10s};
  const OverloadReport report = typical_overload(config, options, load, 6);
  EXPECT_LE(report.recovery, 14s);
  EXPECT_LE(report.link_bytes_per_acknowledged_byte(), 9.4);
}

// With timers that repeat updates, the writers get 42 kB/s, and 13 writes fail.
TEST_F(Names, AnOverloadOfSlowProcessorsEndsWithItsLoad) {
  ClusterConfig config = test_cluster(3, 4);
  config.topology.wide = {50ms, 100'000'000, 0};
  MeasureOptions options;
  options.processor_slowdown = 200;
  options.world.skips_spare_votes = options.world.workload.has_windows = true;
  const OverloadReport report = typical_overload(config, options, {.duration = 30s}, 2);
  EXPECT_GE(report.goodput_bytes_per_s, 104'000);
  EXPECT_LE(report.recovery, 30s);
}

// Equal shares of the leader site's links would allow 375 kB/s.
TEST_F(Names, WaitingUpdatesUseTheLinksBetweenTheOtherSites) {
  ClusterConfig config = test_cluster(3, 4);
  config.topology.wide = {};
  MeasureOptions options;
  options.true_links = LinkConfig{25ms, 2'000'000, 0};
  const HeavyLoad load{.writers = 72, .offered_bits_per_s = 6'000'000, .duration = 30s};
  const OverloadReport report = measure_overload(config, options, load).value().report;
  EXPECT_GE(report.goodput_bytes_per_s, 400'000);
  EXPECT_LE(report.link_bytes_per_acknowledged_byte(), 2.7);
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
