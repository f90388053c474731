#include "sim/supported_range.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "sim/budget.h"
#include "sim/checks/failover_bound.h"
#include "sim/checks/liveness.h"
#include "sim/seeds.h"
#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"

namespace steward::sim {
namespace {

using testing::ElementsAre;
using testing::Field;
using testing::HasSubstr;

DrawnRun run_of(const ClusterConfig& config) { return draw_run(config, {}); }

TEST(SupportedRange, HoldsWhatInitWrites) {
  ClusterConfig config = test_cluster(3, 4);
  EXPECT_THAT(why_outside_range(run_of(config)), ElementsAre());
  config.topology.wide = {};
  EXPECT_THAT(why_outside_range(run_of(config)), ElementsAre());
  EXPECT_THAT(why_outside_range(run_of(test_cluster(1, 7))), ElementsAre());
}

TEST(SupportedRange, NamesOtherProtocolsAndSettings) {
  ClusterConfig config = test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft);
  config.sites[2].protocol = config.sites[3].protocol = LocalProtocol::kPaxos;
  config.timeouts.view_change = 3s;
  config.ordering.optimised = false;
  EXPECT_THAT(why_outside_range(run_of(config)),
              ElementsAre("wide = \"pbft\"", "protocol = \"paxos\"", "view_change = \"3s\"",
                          "optimised = false"));
}

TEST(SupportedRange, JudgesTheTrueLinksButNotTheLoad) {
  DrawnRun drawn = run_of(test_cluster(3, 4));
  drawn.config.topology.wide.rate_bits_per_s = 1'000'000;
  EXPECT_THAT(why_outside_range(drawn), ElementsAre("links of 1Mbit/s"));
  const LinkConfig least{50ms, 2'000'000, 0};
  drawn.deployment.true_links = least;
  drawn.deployment.overrun = Overrun{least, {.value_bytes = 500}};
  drawn.world.workload.payload_bytes = 10;
  EXPECT_THAT(why_outside_range(drawn), ElementsAre());
  drawn.deployment.overrun = Overrun{{50ms, 1'999'000, 0}, {}};
  drawn.deployment.link_changes = {{1s, {50ms, 500'000, 0}}};
  EXPECT_THAT(why_outside_range(drawn), ElementsAre("links of 500kbit/s", "links of 1999kbit/s"));
}

TEST(SupportedRange, AChangeCanLeaveIt) {
  const DrawnRun drawn = run_of(test_cluster(1, 4));
  const auto world = World::make(drawn.config, {}).value();
  EXPECT_THAT(why_outside_range(drawn, world->chain()), ElementsAre());
  world->reconfigurer().change([](epochs::Draft& draft, const Reconfigurer::NewKey&) {
    draft.config().ordering.checkpoint_interval = 16;
  });
  ASSERT_TRUE(world->settle(60s));
  EXPECT_THAT(why_outside_range(drawn, world->chain()), ElementsAre("checkpoint_interval = 16"));
}

TEST(SupportedRange, SeedsCanStayInsideAndStillOverloadTheLinks) {
  RunOptions options;
  options.vary_load = options.draws_in_range = true;
  int overloads = 0;
  for (const Profile profile : {Profile::kDense, Profile::kSmall, Profile::kBulk}) {
    options.profile = profile;
    for (std::uint64_t seed = 1; seed <= 500; ++seed) {
      options.world.seed = seed;
      options.byzantine = seed % 2 == 0;
      const DrawnRun drawn = draw_run(test_cluster(3, 4), options);
      ASSERT_THAT(why_outside_range(drawn), ElementsAre()) << seed;
      overloads += drawn.deployment.overrun ? 1 : 0;
    }
  }
  EXPECT_GT(overloads, 50);
}

// No client is answered in no time, so each of these runs misses the bound of progress.
RunOptions lenient_run_without_time() {
  RunOptions options;
  options.duration = options.load = 100ms;
  options.bound = Duration(0);
  options.settle = 60s;
  options.world.workload.users = 1;
  options.is_strict = false;
  return options;
}

TEST(MissedBound, FailsARunInsideTheRange) {
  expect_violation("progress: a client has waited");
  const Report report = run(test_cluster(1, 4), lenient_run_without_time(), {}).value();
  EXPECT_FALSE(report.passed());
  EXPECT_THAT(report.misses, ElementsAre());
}

TEST(MissedBound, IsReportedOutsideTheRangeAndTheRunGoesOn) {
  const ClusterConfig config = test_cluster(1, 3, LocalProtocol::kPaxos);
  const Report report = run(config, lenient_run_without_time(), {}).value();
  EXPECT_TRUE(report.passed());
  EXPECT_THAT(report.misses, ElementsAre(Field(&Miss::bound, Bound::kProgress)));
  EXPECT_THAT(report.phases, testing::Contains(Field(&Phase::name, "rest")));
  std::ostringstream out;
  print(report, out);
  EXPECT_THAT(out.str(), HasSubstr("range: protocol = \"paxos\"\nMISSED progress: a client"));
}

TEST(MissedBound, IsCountedByASweep) {
  Sweep sweep{.compositions = {{"", test_cluster(1, 3, LocalProtocol::kPaxos)}},
              .options = lenient_run_without_time(),
              .replay = [](const Composition&, std::uint64_t) { return std::string(); }};
  sweep.options.faults = kNoFaults;
  std::ostringstream out;
  EXPECT_TRUE(run_seeds(sweep, out));
  EXPECT_THAT(out.str(), HasSubstr("seed 1 missed a bound outside the supported range: progress:"));
  EXPECT_THAT(out.str(), HasSubstr("1 runs lay outside the supported range, and 1 of them passed"));
}

TEST(MissedBound, DoesNotExcuseAClusterThatNeverRecovers) {
  expect_violation("recovery: a client still waits");
  RunOptions options = lenient_run_without_time();
  options.probe = [](World& world) {
    world.network().lose([](ServerId, ServerId, const Bytes&) { return true; });
  };
  EXPECT_FALSE(run(test_cluster(1, 3, LocalProtocol::kPaxos), options, {}).value().passed());
}

TEST(MissedBound, NoClientGivesUpInTheTimeForRecovery) {
  const ClusterConfig config = test_cluster(3, 7);
  ASSERT_GT(progress_bound(config, 3600s), Workload().deadline);
  EXPECT_LT(time_for_recovery(*World::make(config, {}).value()), Workload().deadline);
}

std::unique_ptr<World> world_that_excuses_misses() {
  auto world = World::make(test_cluster(3, 1, LocalProtocol::kSingle), {}).value();
  world->checker().excuse_misses_if([] { return true; });
  world->run_for(1s);
  return world;
}

TEST(MissedBound, LateWritesAndVotesMustStillCome) {
  expect_violation("recovery: the cluster never gets the vote of server 0.0");
  expect_violation("recovery: cut off, a write of site 0");
  const auto world = world_that_excuses_misses();
  world->inject(CutSite{0, true});
  world->after(2 * failover_bound(*world), [&] { world->heal(); });
  EXPECT_GT(demand_writes(*world, {0}, "cut off for a while"), failover_bound(*world));
  EXPECT_THAT(world->checker().misses(), ElementsAre(Field(&Miss::bound, Bound::kFailover)));
  EXPECT_THAT(world->checker().violations(), ElementsAre());
  world->inject(CutSite{0, true});
  EXPECT_FALSE(demand_writes(*world, {0, 1, 2}, "cut off"));
  EXPECT_FALSE(demand_all_votes(*world));
}

TEST(MissedBound, ASpentBudgetEndsTheLoadAndIsExtendedOnce) {
  expect_violation("budget: the run has spent its 3000 events");
  const auto world = world_that_excuses_misses();
  world->start_clients();
  run_within({.events = 2000, .bytes = 1 << 30, .is_firm = false}, *world,
             [&] { world->run_for(3600s); });
  EXPECT_THAT(world->checker().misses(), ElementsAre(Field(&Miss::bound, Bound::kBudget)));
  EXPECT_FALSE(world->clients(0).are_asking());
}

}  // namespace
}  // namespace steward::sim
