#include "sim/workloads/founding.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "sim/cluster/stores.h"
#include "sim/faults/lost_site.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

TEST(FoundingCommand, WaitsForTheLastVoterAndResumesAfterAnInterruption) {
  WorldOptions options;
  options.is_founded = false;
  const auto world = *World::make(test_cluster(1, 4), options);
  world->inject(Crash{{0, 3}});
  FoundingCommand command(*world, 0);
  world->run_for(1s);
  EXPECT_FALSE(is_admitted(world->machine({0, 0}).disk().image()));
  world->inject(Restart{{0, 3}});
  while (founding_in(world->machine({0, 0}).disk().image()).tickets().empty()) world->run_for(10ms);
  command.interrupt();
  EXPECT_TRUE(demand_votes_in(*world, 0, 5s));
  EXPECT_FALSE(command.has_split());
}

TEST(Founders, FoundAClusterWhateverDisturbsThem) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    WorldOptions options;
    options.is_founded = false;
    const auto world = *World::make(test_cluster(1, 3, LocalProtocol::kPaxos), options);
    const Readmitter readmitter(*world);
    Founders founders(*world, Random(seed));
    founders.found();
    for (const auto& [id, machine] : world->machines()) {
      EXPECT_TRUE(machine->running() && machine->server().voting()) << seed;
    }
  }
}

}  // namespace
}  // namespace steward::sim
