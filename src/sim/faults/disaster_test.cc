#include "sim/faults/disaster.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "common/probe.h"
#include "sim/faults/lost_site.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

TEST(Disaster, SomeClustersReturnAndSomeStayStopped) {
  (void)take_probe_counts();
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    WorldOptions options;
    options.workload.users = 1;
    options.workload.think = 100ms;
    const auto world = *World::make(test_cluster(1, 3, LocalProtocol::kPaxos), options);
    const Readmitter readmitter(*world);
    demand_true_state(*world, Random(seed), 60s);
    EXPECT_FALSE(world->phases().back().has_missed_premise) << seed;
  }
  ProbeCounts probes = take_probe_counts();
  EXPECT_GT(probes["lost disks come back to a stopped cluster"], 0U);
  EXPECT_GT(probes["cluster stays stopped after a loss"], 0U);
}

}  // namespace
}  // namespace steward::sim
