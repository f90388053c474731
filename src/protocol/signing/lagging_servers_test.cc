#include "protocol/signing/lagging_servers.h"

#include <gtest/gtest.h>

namespace steward::site {
namespace {

TEST(LaggingServers, AServerLagsFromTheFirstEpochThatItMissed) {
  LaggingServers lagging;
  lagging.on_left_behind(2, 5);
  lagging.on_left_behind(2, 6);
  lagging.on_request(2, 7);
  EXPECT_FALSE(lagging.waits_before(5));
  EXPECT_TRUE(lagging.waits_before(6));
  lagging.on_confirmed(2);
  EXPECT_FALSE(lagging.waits_before(100));
}

TEST(LaggingServers, AWaiverLastsThroughSnapshotsUntilTheServerAsks) {
  LaggingServers before;
  before.on_left_behind(1, 3);
  before.on_left_behind(2, 9);
  before.waive_before(5);
  wire::RefreshPage page;
  before.collect(page);
  LaggingServers lagging;
  lagging.load(page);
  lagging.on_left_behind(1, 10);
  EXPECT_FALSE(lagging.waits_before(9));
  EXPECT_TRUE(lagging.waits_before(10));
  lagging.on_confirmed(2);
  EXPECT_FALSE(lagging.waits_before(100));
  lagging.on_request(1, 20);
  EXPECT_FALSE(lagging.waits_before(20));
  EXPECT_TRUE(lagging.waits_before(21));
}

}  // namespace
}  // namespace steward::site
