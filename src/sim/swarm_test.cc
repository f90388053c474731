#include "sim/swarm.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "server/verify/chain_offer.h"
#include "sim/testing/clusters.h"
#include "sim/workloads/bulk_writers.h"

namespace steward::sim {
namespace {

constexpr std::uint64_t kSeedsToDraw = 1000;

RunOptions changing_run(std::uint64_t seed) {
  RunOptions options;
  options.world.seed = seed;
  options.duration = 10s;
  options.vary_load = options.reconfigure = true;
  return options;
}

TEST(DrawRun, RaisesFromEveryOlderVersionAndRestoresOnlyWhereItCan) {
  std::set<std::uint32_t> versions;
  for (std::uint64_t seed = 1; seed <= kSeedsToDraw; ++seed) {
    const DrawnRun drawn = draw_run(test_cluster(3, 4), changing_run(seed));
    versions.insert(drawn.world.rules);
    EXPECT_TRUE(!drawn.restorer || Rules(drawn.world.rules).has(Feature::kRestore)) << seed;
  }
  EXPECT_EQ(versions.size(), kNewestRules + 1);
}

TEST(DrawRun, NoOtherCutEndsALongOne) {
  const ClusterConfig config = test_cluster(3, 4);
  Duration longest{0};
  for (std::uint64_t seed = 1; seed <= kSeedsToDraw; ++seed) {
    const DrawnRun drawn = draw_run(config, changing_run(seed));
    if (drawn.outages.empty()) continue;
    const Episode& outage = drawn.outages.back();
    const auto* cut = std::get_if<CutSite>(&outage.fault);
    if (cut == nullptr) continue;
    longest = std::max(longest, outage.until - outage.from);
    for (const Episode& other : plan_of(config, changing_run(seed)).episodes) {
      const auto* same = std::get_if<CutSite>(&other.fault);
      if (same == nullptr || same->site != cut->site || other.kept) continue;
      EXPECT_TRUE(other.until < outage.from || other.until >= outage.until) << seed;
    }
  }
  EXPECT_GT(longest, 45s);
}

TEST(DrawRun, ASiteThatLosesItsChainHasRoomForAnOffer) {
  int checked = 0;
  for (std::uint64_t seed = 1; seed <= kSeedsToDraw; ++seed) {
    const DrawnRun drawn = draw_run(test_cluster(1, 4), changing_run(seed));
    const auto& loss = drawn.first_site_loss;
    if (!drawn.world.admission || !loss || loss->key_folders_have_chain) continue;
    replica::Admission admission(*drawn.world.admission);
    EXPECT_TRUE(admission.admit("guest", verify::kMaxOfferBytes)) << seed;
    ++checked;
  }
  EXPECT_GT(checked, 0);
}

TEST(DrawRun, SmallLimitsOfAdmissionMeetBurstsAndHaveRoomForOneUpdate) {
  RunOptions options = changing_run(1);
  options.forced_draws = {"fast links", "a burst fills the window", "small limits of admission"};
  const DrawnRun drawn = draw_run(test_cluster(3, 4), options);
  ASSERT_TRUE(drawn.burst);
  replica::Admission admission(drawn.world.admission.value_or(replica::Admission::Limits()));
  EXPECT_TRUE(admission.admit("writer", BulkWriters::kBurstUpdateBytes + 512));
  EXPECT_FALSE(admission.admit("writer", BulkWriters::kBurstUpdateBytes));
}

TEST(DrawRun, LinksThatAreUnstatedAndChangeEndAsTheyTrulyAre) {
  RunOptions options = changing_run(1);
  options.forced_draws = {"the file states no links", "the links change"};
  const DrawnRun drawn = draw_run(test_cluster(3, 4), options);
  EXPECT_EQ(drawn.config.topology.wide.rate_bits_per_s, 0U);
  EXPECT_EQ(longest_latency(drawn.config), 0ms);
  const auto world = World::make(drawn.config, drawn.world).value();
  deploy(*world, drawn.deployment);
  const auto latency = [&] { return world->network().wide_links().value_or(LinkConfig()).latency; };
  EXPECT_EQ(latency(), 50ms);
  world->run_for(options.duration + 1ms);
  EXPECT_EQ(latency(), 50ms);
}

TEST(DrawRun, TheModelOfAccountabilityAgreesOnLeasesAndReservations) {
  ClusterConfig config = test_cluster(1, 3, LocalProtocol::kPaxos);
  config.accountability.enabled = true;
  WorldOptions options;
  options.workload.think = 100ms;
  options.workload.reserves = options.workload.as_gateway = true;
  options.lease_users = 3;
  const auto world = World::make(config, options).value();
  world->start_clients();
  world->run_for(10s);
  world->stop_clients();
  EXPECT_TRUE(world->settle(60s));
  EXPECT_GT(world->client_pool().lease_users().taken_after_expiry(), 0U);
}

}  // namespace
}  // namespace steward::sim
