#include "wire/windows.h"

#include <gtest/gtest.h>

namespace steward::wire {
namespace {

ClusterConfig sites_linked_at(std::uint64_t megabits_per_s) {
  ClusterConfig config;
  config.sites.resize(3);
  config.topology.wide = {.latency = 50ms, .rate_bits_per_s = megabits_per_s * 1'000'000};
  return config;
}

TEST(Windows, FollowRateTimesDelayWithinTheirBounds) {
  EXPECT_EQ(leader_window_bytes(sites_linked_at(1)), 512U << 10);
  EXPECT_EQ(leader_window_bytes(sites_linked_at(40)), 2'000'000U);
  EXPECT_EQ(leader_window_bytes(sites_linked_at(100)), 4U << 20);
  EXPECT_EQ(leader_window_bytes(sites_linked_at(200)), 8U << 20);
  EXPECT_EQ(leader_window_bytes(sites_linked_at(100'000)), 16U << 20);
  EXPECT_EQ(link_window_bytes(sites_linked_at(100)), 8U << 20);
  EXPECT_EQ(link_window_bytes(sites_linked_at(1000)), 16U << 20);
}

TEST(Windows, DoNotGrowWithoutARateOrWithOneSite) {
  EXPECT_EQ(leader_window_bytes(sites_linked_at(0)), 2U << 20);
  EXPECT_EQ(window_scale(sites_linked_at(0)), 1U);
  ClusterConfig config = sites_linked_at(1000);
  config.sites.resize(1);
  EXPECT_EQ(window_scale(config), 1U);
}

TEST(Windows, TheSlowestLinkAndTheQueueOfALinkBoundTheScale) {
  ClusterConfig config = sites_linked_at(1000);
  config.ordering.link_queue_bytes = 32 << 20;
  EXPECT_EQ(window_scale(config), 2U);
  config.topology.overrides.push_back({0, 2, {.latency = 50ms, .rate_bits_per_s = 10'000'000}});
  EXPECT_EQ(window_scale(config), 1U);
}

}  // namespace
}  // namespace steward::wire
