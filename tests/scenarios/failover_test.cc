// How long clients wait when a leader is lost: the time-out of view changes, and little more, also
// where a single server knows of the only work there is.
#include <gtest/gtest.h>

#include <algorithm>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

constexpr Duration kBeyondTimeout = 300ms;
constexpr Duration kStep = 10ms;

class Failover : public testing::TestWithParam<std::uint32_t> {
 protected:
  void SetUp() override {
    WorldOptions options;
    options.workload.users = GetParam();
    options.workload.read_percent = 0;
    options.workload.think = 20ms;
    world_ = *World::make(config_, options);
    world_->start_clients();
  }

  ServerId leader() const {
    View view = 0;
    for (const auto& [id, machine] : world_->machines()) {
      if (machine->running()) {
        view = std::max(view, View{machine->server().status().local_view()});
      }
    }
    return {0, static_cast<ServerIndex>(view % 4)};
  }

  // The longest time in which nothing is executed, within the next 5 s.
  Duration longest_pause() {
    Duration longest{0};
    Duration pause{0};
    std::uint64_t before = world_->checker().updates_executed();
    for (Duration passed{0}; passed < 5s; passed += kStep) {
      world_->run_for(kStep);
      const std::uint64_t now = world_->checker().updates_executed();
      pause = now == before ? pause + kStep : Duration{0};
      longest = std::max(longest, pause);
      before = now;
    }
    return longest;
  }

  const ClusterConfig config_ = test_cluster(1, 4);
  std::unique_ptr<World> world_;
};

TEST_P(Failover, TakesTheTimeOutAndLittleMore) {
  for (int round = 0; round < 5; ++round) {
    // Not always at the same moment of an update's walk.
    world_->run_for(3s + round * 1ms);
    const ServerId down = leader();
    world_->inject(Crash{down});
    EXPECT_LE(longest_pause(), config_.timeouts.view_change + kBeyondTimeout) << "round " << round;
    EXPECT_NE(leader(), down);
    world_->inject(Restart{down});
  }
  world_->stop_clients();
  EXPECT_TRUE(world_->settle(60s));
}

class AfterFailover : public testing::TestWithParam<bool> {};

// The sites replace the leader site too. No client may keep paying a timeout, because its server
// forwards to one that is down, or a detour, because it blames its own site.
TEST_P(AfterFailover, ACrashedServerInEachSiteCostsNothing) {
  ClusterConfig config = test_cluster(4, 3, LocalProtocol::kPaxos, WideProtocol::kPbft);
  config.cross_site_answers = GetParam();
  WorldOptions options;
  options.workload.users = 1;
  options.workload.read_percent = 0;
  const auto world = *World::make(config, options);
  const auto updates_in = [&world](Duration time) {
    const std::uint64_t before = world->checker().updates_executed();
    world->run_for(time);
    return world->checker().updates_executed() - before;
  };
  world->start_clients();
  world->run_for(1s);
  const std::uint64_t usual = updates_in(3s);
  for (SiteId site = 0; site < 4; ++site) world->inject(Crash{{site, 0}});
  world->run_for(20s);
  EXPECT_GE(updates_in(3s), usual * 9 / 10);
}

TEST(Forwarding, AFaultyClientDoesNotSteerOthersToACrashedServer) {
  WorldOptions options;
  options.workload.users = 1;
  options.workload.read_percent = 0;
  options.bad_clients = 2;
  options.bad_client_pause = 200ms;
  const auto world = *World::make(test_cluster(3, 4), options);
  world->inject(Crash{{0, 2}});
  world->clients(1).start();
  for (const auto& client : world->client_pool().bad_clients()) client->start();
  world->run_for(25s);
  const std::vector<Duration>& latencies = world->clients(1).update_latencies();
  EXPECT_GT(latencies.size(), 100U);
  EXPECT_LE(std::ranges::count_if(latencies, [](Duration one) { return one > 1s; }), 1);
}

TEST(Forwarding, LateUpdatesOfStewardReachALargerSite) {
  ClusterConfig config = test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
  config.sites[2].servers.resize(10);
  config.sites[2].faults = 3;
  WorldOptions options;
  options.workload.users = 1;
  options.workload.read_percent = 0;
  const auto world = *World::make(config, options);
  world->run_for(1s);
  world->inject(Crash{{1, 3}});
  for (ServerIndex server = 0; server < 3; ++server) world->inject(Crash{{2, server}});
  for (ServerIndex server = 0; server < 4; ++server) world->inject(Crash{{0, server}});
  world->clients(1).start();
  for (int second = 0; second < 200 && world->checker().updates_executed() == 0; ++second) {
    world->run_for(1s);
  }
  EXPECT_GT(world->checker().updates_executed(), 0U);
}

INSTANTIATE_TEST_SUITE_P(CrossSiteAnswers, AfterFailover, testing::Bool());
INSTANTIATE_TEST_SUITE_P(Users, Failover, testing::Values(1, 2, 8));

}  // namespace
}  // namespace steward::sim
