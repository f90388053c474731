#include "sim/cluster/supervisor.h"

#include <gtest/gtest.h>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(Supervisor, AServerStaysDownUntilItsHoldsAreReleasedOrForgotten) {
  const auto world = *World::make(test_cluster(1, 4), {});
  Supervisor& supervisor = world->supervisor();
  const Machine& host = world->machine({0, 3});
  for (int i = 0; i < 3; ++i) supervisor.hold({0, 3});
  supervisor.release({0, 3});
  EXPECT_FALSE(host.running());
  supervisor.forget_holds({0, 3});
  EXPECT_FALSE(host.running());
  supervisor.release({0, 3});
  EXPECT_TRUE(host.running());
}

TEST(Supervisor, AServerThatEndsItsRunStartsAgainUnlessItIsHeld) {
  const auto world = *World::make(test_cluster(1, 4), {});
  Supervisor& supervisor = world->supervisor();
  supervisor.on_end(world->machine({0, 2}), step::Then::kReopen);
  supervisor.on_end(world->machine({0, 3}), step::Then::kReopen);
  supervisor.hold({0, 3});
  world->run_for(1s);
  EXPECT_TRUE(world->machine({0, 2}).running());
  EXPECT_EQ(world->machine({0, 2}).runs(), 2U);
  EXPECT_FALSE(world->machine({0, 3}).running());
}

TEST(Supervisor, AClusterIsNotAtRestWhileAServerOpensItsStoreAgain) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->supervisor().on_end(world->machine({0, 2}), step::Then::kReopen);
  world->run_for(1ms);
  ASSERT_TRUE(world->settle(10s));
  EXPECT_TRUE(world->machine({0, 2}).running());
}

TEST(Supervisor, ARetiredOrDismissedServerNeverStartsAgain) {
  const auto world = *World::make(test_cluster(1, 4), {});
  Supervisor& supervisor = world->supervisor();
  supervisor.on_end(world->machine({0, 2}), step::Then::kRetire);
  supervisor.dismiss(world->machine({0, 3}).key());
  world->run_for(1s);
  for (Machine* host : {&world->machine({0, 2}), &world->machine({0, 3})}) {
    supervisor.start(*host);
    EXPECT_TRUE(supervisor.is_gone(host->key()));
    EXPECT_FALSE(host->running());
  }
}

}  // namespace
}  // namespace steward::sim
