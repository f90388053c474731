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

TEST(StuckStatus, AHungDiskIsNamedOnceAndCountsAsLost) {
  ConnectedSites cluster;
  wire::StatusReply& status = cluster.statuses[{1, 2}];
  status.set_silent("is stuck in a write to its disk");
  status.mutable_stuck_work()->set_kind(wire::WORK_DISK);
  status.mutable_stuck_work()->set_lasted_us(12'000'000);
  EXPECT_TRUE(cluster.says("server <1.2> has been stuck in a write to its disk for 12 seconds"));
  EXPECT_EQ(cluster.health().problems.size(), 1U);
  EXPECT_NE(cluster.health().can_lose.find("(none of b)"), std::string::npos);
}

void miss_votes(ConnectedSites& cluster, ServerId witness, ServerId of,
                std::uint64_t time_us = 12'000'000) {
  wire::PeerStatus& peer = *cluster.statuses[witness].add_peers();
  peer.set_site(of.site);
  peer.set_server(of.server);
  peer.set_hears(true);
  peer.set_votes_missing_us(time_us);
}

TEST(MissingVotes, OnlyEnoughWitnessesOfTheSameSiteAreBelieved) {
  ConnectedSites cluster;
  const std::string before = cluster.health().can_lose;
  for (const ServerId witness : {ServerId{1, 0}, ServerId{1, 0}, ServerId{0, 1}, ServerId{2, 1}}) {
    miss_votes(cluster, witness, {1, 2}, UINT64_MAX);
  }
  EXPECT_TRUE(cluster.health().problems.empty());
  EXPECT_EQ(cluster.health().can_lose, before);
  miss_votes(cluster, {1, 1}, {1, 2});
  EXPECT_TRUE(cluster.says("server <1.2> answers, but its votes have not arrived for 12 seconds"));
  EXPECT_EQ(cluster.health().can_lose,
            "It can still lose servers: 1 more of a, 1 more of c (none of b), and 1 whole site.");
  cluster.statuses.erase({1, 3});
  EXPECT_EQ(cluster.health().can_lose,
            "It can still lose servers: 1 more of a, 1 more of c (none of b), and no site.");
}

TEST(MissingVotes, ALeaderCannotMakeAServerLookBrokenByLeavingItOut) {
  ConnectedSites cluster;
  for (const ServerIndex witness : {0U, 1U, 3U}) miss_votes(cluster, {1, witness}, {1, 2});
  cluster.statuses[{1, 2}].set_is_passed_over(true);
  EXPECT_TRUE(cluster.health().problems.empty());
  EXPECT_EQ(cluster.health().can_lose, ConnectedSites().health().can_lose);
}

}  // namespace
}  // namespace steward::cli
