#include "sim/faults/fault_injector.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(FaultInjector, AnEpisodeEndsOnTimeUnlessItIsKept) {
  const auto world = *World::make(test_cluster(1, 4), {});
  FaultPlan plan;
  plan.episodes = {{100ms, 300ms, false, Crash{{0, 2}}}, {100ms, 300ms, true, Crash{{0, 3}}}};
  world->faults().schedule(plan);
  EXPECT_TRUE(world->machine({0, 2}).running());
  world->run_for(200ms);
  EXPECT_FALSE(world->machine({0, 2}).running());
  world->run_for(200ms);
  EXPECT_TRUE(world->machine({0, 2}).running());
  EXPECT_FALSE(world->machine({0, 3}).running());
  world->faults().heal();
  EXPECT_TRUE(world->machine({0, 3}).running());
}

TEST(FaultInjector, AFaultIsToldAndEntersTheTrace) {
  std::vector<std::string> told;
  WorldOptions options;
  options.tell = [&told](Duration /*at*/, const std::string& what) { told.push_back(what); };
  const auto world = *World::make(test_cluster(1, 4), options);
  told.clear();
  const auto before = world->trace_hash();
  const Fault fault = SlowCpu{{0, 1}, 3};
  world->faults().inject(fault);
  EXPECT_EQ(told, std::vector<std::string>{"FAULT " + to_string(fault)});
  EXPECT_NE(world->trace_hash(), before);
}

}  // namespace
}  // namespace steward::sim
