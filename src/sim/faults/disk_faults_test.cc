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
  const auto world = *World::make(test_cluster(3, 3, LocalProtocol::kPaxos), {});
  const auto declare_restored = [&world](ServerId server) {
    world->inject(Crash{server});
    world->machine(server).declare_restored();
    world->inject(Restart{server});
  };
  declare_restored({0, 2});
  EXPECT_FALSE(world->disk_faults().is_site_in_quarantine(0));
  world->inject(LoseDisk{{0, 1}});
  EXPECT_EQ(world->disk_faults().lost_disks().wiped, 0U);
  world->inject(LoseDisk{{1, 1}});
  EXPECT_EQ(world->disk_faults().lost_disks().wiped, 1U);
  declare_restored({0, 0});
  EXPECT_TRUE(world->disk_faults().is_site_in_quarantine(0));
}

TEST(DiskFaults, CopiesAreUnexposedOnlyIfAQuorumKnowsNoBetter) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->start_clients();
  world->run_for(100ms);
  for (const auto& [id, machine] : world->machines()) world->inject(Backup{id});
  world->run_for(200ms);
  using enum DiskFaults::Fate;
  DiskFaults::Fates fates{{{0, 0}, kRolledBack}, {{0, 1}, kRolledBack}, {{0, 2}, kWiped}};
  EXPECT_TRUE(world->disk_faults().unexposed_copies(0, fates).empty());
  fates[{0, 2}] = kRolledBack;
  EXPECT_EQ(world->disk_faults().unexposed_copies(0, fates).size(), 3U);
}

}  // namespace
}  // namespace steward::sim
