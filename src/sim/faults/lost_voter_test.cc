#include "sim/faults/lost_voter.h"

#include <gtest/gtest.h>

#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

TEST(LostVoterPhase, MissesItsPremiseSoonIfAVoterCannotReachTheCheckpoint) {
  WorldOptions options;
  options.workload.users = 1;
  options.workload.think = 200ms;
  const auto world = World::make(test_cluster(1, 4), options).value();
  LostVoter roles;
  roles.interval = 4;
  roles.absent = {ServerId{0, 3}};
  roles.voters = {{ServerId{0, 2}}, roles.absent};
  EXPECT_TRUE(demand_stable_checkpoint(*world, roles, 600s));
  EXPECT_TRUE(world->phases().back().has_missed_premise);
  EXPECT_LT(world->now(), 60s);
}

}  // namespace
}  // namespace steward::sim
