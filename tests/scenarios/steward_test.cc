// Clusters that run Steward, the integrated protocol: what it costs, what it survives.
#include <gtest/gtest.h>

#include <sstream>

#include "sim/run.h"
#include "sim/seeds.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

constexpr Duration kCrossing = 50ms;
constexpr Duration kOwnTime = 20ms;

ClusterConfig steward_sites(std::size_t sites, std::size_t servers) {
  ClusterConfig config = test_cluster(sites, servers, LocalProtocol::kPbft, WideProtocol::kSteward);
  config.timeouts.view_change = 500ms;
  config.timeouts.client_retry = 1s;
  return config;
}

class Steward : public WorldCase {
 protected:
  void make(std::uint32_t checkpoint_interval = 16, std::uint32_t users = 2) {
    ClusterConfig config = steward_sites(3, 4);
    config.ordering.checkpoint_interval = checkpoint_interval;
    WorldCase::make(config, users, 20ms);
  }
  void restart_all() {
    for (const auto& [id, machine] : world_->machines()) world_->inject(Crash{id});
    for (const auto& [id, machine] : world_->machines()) world_->inject(Restart{id});
  }
  // Nothing was executed for so long after something was broken.
  Duration pause(Duration limit) {
    const Duration begun = world_->now();
    const std::uint64_t before = updates();
    while (updates() < before + 20 && world_->now() < begun + limit) world_->run_for(20ms);
    return world_->now() - begun;
  }
  // That it has forgotten what it promised; and again, within a minute.
  bool finds_out_and_votes(ServerId id) {
    const Duration end = world_->now() + 60s;
    bool forgot = false;
    const auto votes = [&] { return world_->machine(id).running() && server(id).voting(); };
    while ((!forgot || !votes()) && world_->now() < end) {
      world_->run_for(1ms);
      if (!world_->machine(id).running()) continue;  // It leaves its quarantine.
      forgot = forgot || status(id).silent().find("forgotten") != std::string::npos;
    }
    return forgot && votes();
  }
  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(60s)) << where_they_are();
    EXPECT_GT(world_->checker().digests_compared(), 0U);
  }
};

// Of five sites three order a batch.
TEST_F(Steward, TwoCrossingsInTheLeaderSiteAndThreeElsewhere) {
  for (const auto& [site, crossings] : {std::pair{SiteId{0}, 2}, std::pair{SiteId{3}, 3}}) {
    WorldOptions options;
    options.workload.users = 1;
    options.workload.read_percent = 0;
    options.workload.think = 73ms;  // not in step with any timer
    auto world = *World::make(steward_sites(5, 4), options);
    world->clients(site).start();
    world->run_for(10s);
    world->stop_clients();
    EXPECT_TRUE(world->settle(10s));
    const Latency latency = summarize(world->clients(site).update_latencies());
    EXPECT_GT(latency.count, 30U);
    EXPECT_GE(latency.median, crossings * kCrossing);
    EXPECT_LE(latency.median, crossings * kCrossing + kOwnTime);
    // One Proposal to each other site, and one Accept from each of them to each.
    EXPECT_EQ(world->checker().wide_proposals(), 4 * world->checker().agreed());
    EXPECT_EQ(world->checker().wide_accepts(), 4 * 4 * world->checker().agreed());
    // What `status` calls local ordering has no crossing in it.
    const Span& ordering = world->machine({0, 0}).ordering();
    EXPECT_GT(ordering.count, 30U);
    EXPECT_LT(ordering.total, kOwnTime * static_cast<std::int64_t>(ordering.count));
  }
}

TEST_F(Steward, ADeadRepresentativeIsReplaced) {
  for (SiteId site = 0; site < 3; ++site) {
    make();
    world_->run_for(2s);
    world_->inject(Crash{{site, 0}});
    EXPECT_LT(pause(60s), 8s) << where_they_are();
    expect_live(0s, 50);
    world_->inject(Restart{{site, 0}});
    finish();
  }
}

TEST_F(Steward, ALeaderSiteThatIsCutOffIsReplacedAndComesBack) {
  make();
  world_->run_for(2s);
  world_->inject(CutSite{0, true});
  EXPECT_LT(pause(60s), 30s) << where_they_are();
  expect_live(0s, 50);
  EXPECT_GE(status({1, 0}).wide_view(), 1U);
  world_->inject(CutSite{0, false});
  expect_live(5s, 50);
  finish();
}

TEST_F(Steward, AllComeBackFromTheirDisks) {
  make();
  world_->run_for(2s);
  restart_all();
  expect_live(10s, 50);
  restart_all();
  restart_all();
  expect_live(10s, 50);
  finish();
}

TEST_F(Steward, ASiteThatWasAwayForLongTakesTheStateOfAnother) {
  make(64, 4);
  world_->run_for(1s);
  world_->inject(CutSite{2, true});
  world_->run_for(20s);
  EXPECT_GT(status({0, 0}).sequence(), status({2, 0}).sequence() + 4 * 64);
  world_->inject(CutSite{2, false});
  world_->run_for(10s);
  for (ServerIndex server = 0; server < 4; ++server) {
    EXPECT_GT(status({2, server}).transfer().fetched_bytes(), 0U);
    EXPECT_GT(status({2, server}).sequence() + 32, status({0, 0}).sequence());
  }
  finish();
}

TEST_F(Steward, AServerThatForgotIsReadmittedAndNeeded) {
  make();
  world_->run_for(3s);
  world_->inject(Wipe{{0, 2}});
  world_->run_for(1s);
  world_->inject(Restart{{0, 2}});
  EXPECT_TRUE(finds_out_and_votes({0, 2})) << where_they_are();
  world_->inject(Crash{{0, 3}});  // without its vote there is no quorum
  expect_live(5s, 50);
  world_->inject(Restart{{0, 3}});
  finish();
}

// Others bring the sites to where it may vote again, though nobody asks for anything.
TEST_F(Steward, AServerThatForgotIsReadmittedWhereNothingGoesOn) {
  for (const ServerId forgetful : {ServerId{0, 2}, ServerId{1, 0}}) {
    make();
    world_->run_for(2s);
    world_->stop_clients();
    ASSERT_TRUE(world_->settle(60s)) << where_they_are();
    world_->inject(Wipe{forgetful});
    world_->inject(Restart{forgetful});
    EXPECT_TRUE(finds_out_and_votes(forgetful)) << where_they_are();
    finish();
  }
}

// It has voted for a sequence that is still under way when it comes back, since two others of its
// site stand still, and that it is asked to vote for again: it keeps out of it.
TEST_F(Steward, AServerThatForgotKeepsOutOfWhatIsUnderWay) {
  make(64, 4);  // it is level at once, without a snapshot
  world_->run_for(300ms);
  for (const ServerIndex other : {1U, 3U}) world_->inject(Pause{{0, other}, true});
  world_->run_for(200ms);
  world_->inject(Wipe{{0, 2}});
  world_->inject(Restart{{0, 2}});
  world_->run_for(1s);
  EXPECT_FALSE(server({0, 2}).voting());
  for (const ServerIndex other : {1U, 3U}) world_->inject(Pause{{0, other}, false});
  expect_live(10s, 50);
  finish();
}

// Reads that a client may have from its own site: it is cut off, writes nothing and is read from.
// Those that have to be linearizable are ordered, and wait.
TEST_F(Steward, ASiteThatIsCutOffIsReadFrom) {
  WorldOptions options;
  options.workload.users = 20;
  options.workload.think = 50ms;
  options.workload.read_percent = 98;  // who writes in vain reads no more
  config_ = steward_sites(3, 4);
  world_ = *World::make(config_, options);
  world_->start_clients();
  world_->run_for(2s);
  world_->inject(CutSite{2, true});
  world_->run_for(200ms);  // what was decided before
  const std::size_t written = world_->clients(2).update_latencies().size();
  const std::size_t read = world_->clients(2).read_latencies().size();
  world_->run_for(2s);
  EXPECT_GT(world_->clients(2).read_latencies().size(), read + 100);
  EXPECT_EQ(world_->clients(2).update_latencies().size(), written);
  world_->inject(CutSite{2, false});
  world_->run_for(10s);
  EXPECT_GT(world_->clients(2).update_latencies().size(), written);
  finish();
}

// Many clients at one site other than the leader site: all that they wait for is known to the new
// representative at once, and nobody has to ask again for it.
TEST_F(Steward, ABusySiteIsServedLikeTheOthers) {
  config_ = steward_sites(3, 4);
  WorldOptions options;
  options.workload.users = 600;
  options.workload.read_percent = 0;
  options.workload.spread = 200ms;
  world_ = *World::make(config_, options);
  world_->clients(2).start();
  world_->run_for(1s);
  world_->inject(Crash{{0, 0}});
  world_->run_for(3s);
  for (const auto& [id, machine] : world_->machines()) {
    if (!machine->running()) continue;
    const wire::StatusReply one = status(id);
    for (const wire::Counter& counter : one.counters()) {
      EXPECT_NE(counter.name(), "server.update: too many waiting") << to_string(id);
    }
  }
  world_->inject(Restart{{0, 0}});
  finish();
}

// One update in a Proposal, one signature for each word.
TEST_F(Steward, TheFormOfThePapersWorks) {
  ClusterConfig config = steward_sites(3, 4);
  config.ordering.optimised = false;
  WorldCase::make(config, 8, 20ms);
  expect_live(1s, 100);
  EXPECT_LE(updates(), world_->checker().agreed());
  finish();
}

void seeds(std::size_t sites, std::size_t servers, std::uint64_t last, bool byzantine) {
  Sweep sweep;
  sweep.compositions.push_back({"steward", steward_sites(sites, servers)});
  sweep.options.vary_load = true;
  sweep.options.profile = Profile::kSmall;
  sweep.options.byzantine = byzantine;
  sweep.options.duration = 10s;
  sweep.last = last;
  sweep.replay = [](const Composition& /*composition*/, std::uint64_t seed) {
    return "seed " + std::to_string(seed);
  };
  std::ostringstream out;
  EXPECT_TRUE(run_seeds(sweep, out)) << out.str();
}

TEST(StewardSeeds, ThreeSitesOfFour) { seeds(3, 4, 6, false); }
TEST(StewardSeeds, ThreeSitesOfFourWithLiars) { seeds(3, 4, 6, true); }

}  // namespace
}  // namespace steward::sim
