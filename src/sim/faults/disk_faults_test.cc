#include "sim/faults/disk_faults.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(DiskFaults, ASecondDiskIsSparedWhileTheFirstServerHasNotRecovered) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->start_clients();
  world->run_for(200ms);
  DiskFaults& disks = world->disk_faults();
  disks.apply(LoseDisk{{0, 3}});
  disks.apply(LoseDisk{{0, 2}});
  EXPECT_EQ(disks.lost_disks().wiped, 1U);
  EXPECT_EQ(disks.lost_of(0), (std::set<ServerId>{{0, 3}}));
  EXPECT_TRUE(disks.tolerable({{0, 1}}).empty());
  const std::set<ServerId> whole_site{{0, 0}, {0, 1}, {0, 2}, {0, 3}};
  EXPECT_EQ(disks.tolerable(whole_site), whole_site);
}

TEST(DiskFaults, ADoomedSiteKeepsItsDisksIfTheClusterToleratesNoFaultySite) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->start_clients();
  world->run_for(200ms);
  DiskFaults& disks = world->disk_faults();
  disks.doom(0);
  disks.apply(LoseSite{0});
  disks.apply(LoseSite{0, false, false});
  EXPECT_EQ(disks.lost_site(), std::nullopt);
  disks.apply(LoseDisk{{0, 3}});
  EXPECT_FALSE(disks.is_marked_lost({0, 3}));
  EXPECT_GT(world->machine({0, 3}).disk_bytes(), 0U);
}

TEST(DiskFaults, AServerInQuarantineCountsAsFaulty) {
  ClusterConfig config = test_cluster(3, 3, LocalProtocol::kPaxos);
  config.epoch_recovery = true;
  const auto world = *World::make(config, {});
  world->inject(Crash{{0, 2}});
  EXPECT_TRUE(world->disk_faults().is_site_in_quarantine(1));
  world->run_for(1s);
  EXPECT_FALSE(world->disk_faults().is_site_in_quarantine(1));
  world->inject(LoseDisk{{0, 1}});
  EXPECT_EQ(world->disk_faults().lost_disks().wiped, 0U);
  world->inject(LoseDisk{{1, 1}});
  EXPECT_EQ(world->disk_faults().lost_disks().wiped, 1U);
}

}  // namespace
}  // namespace steward::sim
