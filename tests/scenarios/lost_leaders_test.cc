// How long writes pause after one failure, now that servers act on closed connections and on the
// silence of a site, and what must not move the lead.

#include <algorithm>

#include "sim/testing/world_case.h"
#include "sim/workloads/overload.h"

namespace steward::sim {
namespace {

// A common client library sends its command again after 5 s.
constexpr Duration kLongestPause = 4s;

class LostLeaders : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  void start(Duration think = 50ms, std::uint32_t payload_bytes = 200) {
    config_ = GetParam().config;
    WorldOptions options;
    options.workload = {.users = 1,
                        .think = think,
                        .payload_bytes = payload_bytes,
                        .read_percent = 0,
                        .other_requests = 1,
                        .has_windows = true};
    options.closes_connections = true;
    world_ = *World::make(config_, options);
    world_->start_clients();
    world_->run_for(4s);
  }

  // It returns the longest wait of a user outside that site, within the next 8 s.
  Duration longest_wait(std::optional<SiteId> but = {}) {
    Duration longest{0};
    for (int step = 0; step < 800; ++step) {
      world_->run_for(10ms);
      for (SiteId site = 0; site < config_.sites.size(); ++site) {
        const auto since = world_->clients(site).waiting_since();
        if (since && site != but) longest = std::max(longest, world_->now() - *since);
      }
    }
    return longest;
  }
  void silence(SiteId site) {
    for (const ServerId id : world_->cluster().servers_of(site)) world_->inject(Pause{id});
  }
};

TEST_P(LostLeaders, NoServerThatCrashesPausesWritesForLong) {
  for (const ServerId id : {ServerId{0, 0}, {0, 1}, {1, 0}, {1, 1}}) {
    start();
    world_->inject(Crash{id});
    EXPECT_LT(longest_wait(), kLongestPause) << to_string(id);
  }
}

// The silent leader may be the only server that knows of any work, and a client's next write must
// not go to it again.
TEST_P(LostLeaders, NeitherDoesOneThatFallsSilent) {
  for (const ServerId id : {ServerId{0, 0}, {0, 1}, {1, 0}, {1, 1}}) {
    for (const Duration phase : {0ms, 350ms, 700ms}) {
      start(phase == 0ms ? 50ms : 2 * phase);
      world_->run_for(phase);
      world_->inject(Pause{id});
      EXPECT_LT(longest_wait(), kLongestPause) << to_string(id) << " at " << phase / 1ms;
    }
  }
}

// Outside the leader site, the leader may also be the only server that hears from other sites.
TEST_P(LostLeaders, FollowersThatKnowOfNoWorkReplaceASilentLeaderInAboutThreeSeconds) {
  for (const Duration think : {50ms, 1400ms}) {
    for (Duration phase = 0ms; phase < 1s; phase += 230ms) {
      start(think);
      world_->run_for(phase);
      world_->inject(Pause{{1, 0}});
      EXPECT_LT(longest_wait(), 3200ms) << think / 1ms << " at " << phase / 1ms;
    }
  }
}

TEST_P(LostLeaders, NorDoesItPauseLargeWritesForLong) {
  for (const Duration phase : {0ms, 100ms, 200ms}) {
    start(50ms, 70'000);
    world_->run_for(phase);
    world_->inject(Pause{{0, 0}});
    EXPECT_LT(longest_wait(), kLongestPause) << phase / 1ms;
  }
}

// The servers extend their timeouts by over 4 s after such an update.
TEST_P(LostLeaders, ALargeUpdateDoesNotDelayTheNextFailover) {
  for (const bool is_whole_site : {false, true}) {
    start();
    start_heavy_load(*world_, {.writers = 1, .value_bytes = 600'000, .duration = 1ms});
    world_->run_for(2s);
    is_whole_site ? silence(0) : world_->inject(Pause{{0, 0}});
    EXPECT_LT(longest_wait(0), kLongestPause) << is_whole_site;
  }
}

TEST_P(LostLeaders, ASilentLeaderSiteIsReplacedBeforeAnyTimeout) {
  for (const Duration think : {Duration(50ms), Duration(4s)}) {
    start(think);
    silence(0);
    EXPECT_LT(longest_wait(0), 3s) << think / 1ms << " ms between writes";
    EXPECT_EQ(status({1, 0}).leader_site(), 1U);
  }
}

// Each would otherwise come back with a lasting suspicion, and together they are a quorum.
TEST_P(LostLeaders, SitesThatAreCutOffInTurnSuspectNobody) {
  start();
  for (const SiteId site : {1U, 2U}) {
    world_->inject(CutSite{site, true});
    world_->run_for(3s);
    world_->heal();
    world_->run_for(5s);
  }
  EXPECT_EQ(status({1, 0}).wide_view(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Architectures, LostLeaders,
                         testing::Values(NamedCluster{"composed", test_cluster(3, 4)},
                                         NamedCluster{"steward",
                                                      test_cluster(3, 4, LocalProtocol::kPbft,
                                                                   WideProtocol::kSteward)}),
                         testing::PrintToStringParamName());

class LostLeader : public WorldCase {
 protected:
  LostLeader() {
    make(test_cluster(1, 4));
    world_->run_for(1s);
  }
};

TEST_F(LostLeader, IsReplacedOnceTwoServersHaveLostTheirConnections) {
  world_->machine({0, 3}).lose_peer({0, 0}, true);
  world_->run_for(3s);
  EXPECT_EQ(status({0, 1}).local_view(), 0U) << "that server may be faulty";
  world_->machine({0, 2}).lose_peer({0, 0}, true);
  world_->run_for(100ms);
  EXPECT_EQ(status({0, 1}).local_view(), 1U);
}

class QuietSite : public WorldCase {
 protected:
  void start(std::uint32_t payload_bytes) {
    config_ = test_cluster(1, 4);
    WorldOptions options;
    options.workload = {.users = 1,
                        .think = 1s,
                        .payload_bytes = payload_bytes,
                        .read_percent = 0,
                        .has_windows = true};
    world_ = *World::make(config_, options);
    world_->start_clients();
    world_->run_for(2500ms);
  }
};

TEST_F(QuietSite, KeepsALeaderThatStallsForLessThanItsBudget) {
  for (Duration phase = 0ms; phase < 1s; phase += 150ms) {
    start(200);
    world_->stop_clients();
    world_->run_for(phase);
    world_->inject(Pause{{0, 0}});
    world_->run_for(1900ms);
    world_->heal();
    world_->run_for(2s);
    EXPECT_EQ(status({0, 1}).local_view(), 0U) << phase / 1ms;
  }
}

TEST_F(QuietSite, ReplacesEachOfManySilentLeadersAsSoonAsTheFirst) {
  start(200);
  for (View view = 0; view < 6; ++view) {
    world_->inject(Pause{{0, static_cast<ServerIndex>(view % 4)}});
    world_->run_for(3200ms);
    EXPECT_EQ(status({0, static_cast<ServerIndex>((view + 1) % 4)}).local_view(), view + 1);
    world_->heal();
    world_->run_for(1100ms);
  }
}

TEST_F(QuietSite, RepeatsAVeryLargeWriteThatASilentServerHolds) {
  start(600'000);
  world_->inject(Pause{{0, 0}});
  world_->clients(0).watch_waits();
  world_->run_for(12s);
  EXPECT_LT(world_->clients(0).longest_waits().at(0), kLongestPause);
}

// The new leader's status would otherwise come only after a second.
TEST_F(LostLeader, LearnsOfItsSuccessorWhenItsPeersHaveConnectedAgain) {
  world_->stop_clients();  // Any message of the new view would tell it too.
  world_->run_for(100ms);
  for (const ServerIndex peer : {1U, 2U, 3U}) world_->machine({0, peer}).lose_peer({0, 0}, true);
  world_->network().cut_server({0, 0}, true);
  world_->run_for(1330ms);
  world_->heal();
  world_->run_for(20ms);
  ASSERT_EQ(status({0, 0}).local_view(), 0U) << "A periodic status has come at this moment.";
  for (const ServerIndex peer : {1U, 2U, 3U}) world_->machine({0, peer}).lose_peer({0, 0}, false);
  world_->run_for(20ms);
  EXPECT_EQ(status({0, 0}).local_view(), 1U);
}

TEST_F(LostLeader, StaysIfTheFirstConnectionIsBack) {
  world_->machine({0, 3}).lose_peer({0, 0}, true);
  world_->machine({0, 3}).lose_peer({0, 0}, false);
  world_->run_for(2s);
  world_->machine({0, 2}).lose_peer({0, 0}, true);
  world_->run_for(2s);
  EXPECT_EQ(status({0, 1}).local_view(), 0U);
}

}  // namespace
}  // namespace steward::sim
