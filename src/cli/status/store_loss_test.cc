#include "cli/status/store_loss.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

TEST(StoreLoss, IsAProblemForADayOrUntilItIsRepaired) {
  ConnectedSites cluster;
  wire::StoreLoss& loss = *cluster.statuses[{1, 2}].mutable_store_loss();
  loss.add_files("000004.log");
  loss.set_since_us(12'000'000);
  loss.set_is_repaired(true);
  EXPECT_TRUE(cluster.says("such as 000004.log, 12 seconds ago, and has written them again"));
  loss.set_since_us(UINT64_MAX);
  EXPECT_TRUE(cluster.health().problems.empty());
  loss.set_is_repaired(false);
  loss.set_files(0, "\x1b[2J");
  EXPECT_TRUE(cluster.says("has not written them again: do not stop or kill it"));
  EXPECT_FALSE(cluster.says("\x1b"));
}

}  // namespace
}  // namespace steward::cli
