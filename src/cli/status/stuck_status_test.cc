#include "cli/status/stuck_status.h"

#include <gtest/gtest.h>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

void make_stuck(wire::StatusReply& status, std::uint64_t stuck_us) {
  status.set_stuck_us(stuck_us);
  status.set_silent("is stuck in one step");
  status.set_state_digest("an old one");
}

TEST(StuckStatus, OneServerIsNamedOnceAndLeavesTheClusterHealthy) {
  ConnectedSites cluster;
  make_stuck(cluster.statuses[{1, 2}], UINT64_MAX);
  EXPECT_TRUE(cluster.says("server <1.2> has been stuck in one step"));
  EXPECT_EQ(cluster.health().problems.size(), 1U);
  EXPECT_TRUE(cluster.health().healthy);
}

TEST(StuckStatus, TheClusterIsUnhealthyOnceStuckServersLeaveNoQuorum) {
  ConnectedSites cluster;
  make_stuck(cluster.statuses[{1, 2}], 12'000'000);
  make_stuck(cluster.statuses[{1, 3}], 99'000'000);
  EXPECT_TRUE(cluster.says("<1.2> and <1.3> have been stuck in one step for 12 seconds"));
  EXPECT_TRUE(cluster.says("docs/recovery.md#servers-are-stuck-in-one-step"));
  EXPECT_TRUE(cluster.health().healthy);
  make_stuck(cluster.statuses[{2, 0}], 12'000'000);
  make_stuck(cluster.statuses[{2, 1}], 12'000'000);
  EXPECT_FALSE(cluster.health().healthy);
}

}  // namespace
}  // namespace steward::cli
