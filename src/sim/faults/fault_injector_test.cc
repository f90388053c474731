#include "sim/faults/fault_injector.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "server/step/store_layout.h"
#include "sim/checks/liveness.h"
#include "sim/faults/lost_site.h"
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

TEST(FaultInjector, ATerminatedServerStopsInTimeEvenIfNobodyTakesOver) {
  const auto world = *World::make(test_cluster(1, 4), {});
  world->run_for(1s);
  world->network().cut_server({0, 0}, true);
  world->inject(Terminate{{0, 0}});
  EXPECT_TRUE(world->machine({0, 0}).running());
  world->run_for(world->config().timeouts.view_change + 1ms);
  EXPECT_FALSE(world->machine({0, 0}).running());
  const auto runs_before = world->machine({0, 0}).runs();
  world->inject(Restart{{0, 0}});
  const auto runs_of_start = world->machine({0, 0}).runs() - runs_before;
  world->inject(Terminate{{0, 0}});
  world->inject(Restart{{0, 0}});
  world->run_for(5s);
  EXPECT_TRUE(world->machine({0, 0}).running());
  EXPECT_EQ(world->machine({0, 0}).runs(), runs_before + 2 * runs_of_start);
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

TEST(FaultInjector, ARestoredSiteIsToldThatAnotherIsGoneOnlyAfterItHasRecovered) {
  ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  config.ordering.wide_window = 4;
  WorldOptions options;
  options.workload.users = 1;
  options.workload.think = 200ms;
  const auto world = *World::make(config, options);
  world->start_clients();
  const Readmitter readmitter(*world);
  world->disk_faults().doom(1);
  world->run_for(1s);
  world->inject(BackUpSite{1});
  world->run_for(2s);
  world->inject(LoseSite{1, true, true, false});
  world->inject(CutSite{2, true});
  world->run_for(1s);
  world->inject(LoseSite{1, true, false, false});
  ASSERT_EQ(world->disk_faults().lost_site(), 1U);
  world->run_for(3s);
  world->inject(DeclareGone{2});
  world->run_for(100ms);
  EXPECT_EQ(world->machine({1, 1}).server().status().wait().sites_size(), 1);
  world->heal();
  ASSERT_TRUE(demand_votes_in(*world, 1, 60s));
  EXPECT_EQ(world->chain().current().number, 1U);

  // Server 1.3 misses votes, so site 0 contradicts it, and only its two peers can end its wait.
  world->inject(Crash{{1, 3}});
  world->run_for(1s);
  const std::set<ServerId> down{{1, 0}, {2, 0}, {2, 1}, {2, 2}, {2, 3}};
  for (const ServerId id : down) world->inject(Crash{id});
  for (const ServerIndex server : {1U, 2U}) world->inject(Crash{{1, server}});
  for (const ServerIndex server : {1U, 2U, 3U}) world->inject(Restart{{1, server}});
  world->run_for(1s);
  EXPECT_EQ(world->machine({1, 3}).server().status().site_silence(), wire::SITE_LEARNS);
  EXPECT_TRUE(demand_progress(*world, down, {1s, 30s, 30s}));
}

TEST(FaultInjector, AnUpgradeLeavesNoTokenOnTheDiskOfAServerThatIsDown) {
  WorldOptions options;
  options.rules = kNewestRules - 1;
  const auto world = *World::make(test_cluster(1, 4), options);
  world->run_for(100ms);
  world->inject(Crash{{0, 3}});
  const auto token = [&] {
    return step::layout::load_quarantine(world->machine({0, 3}).disk()).value().token();
  };
  EXPECT_NE(token(), 0U);
  world->inject(Upgrade{});
  EXPECT_EQ(token(), 0U);
  world->heal();
  EXPECT_TRUE(demand_votes_in(*world, 0, 10s));
}

}  // namespace
}  // namespace steward::sim
