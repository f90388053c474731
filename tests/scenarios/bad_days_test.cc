// An outage that has ended must not make the next failure cost more. The cluster is the one that
// `steward init` makes, whose file says nothing about the links.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "service/request/kv.pb.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class BadDay : public WorldCase, public testing::WithParamInterface<WideProtocol> {
 protected:
  virtual Rules first_version() const { return Rules::newest(); }

  void SetUp() override {
    config_ = test_cluster(3, 4, LocalProtocol::kPbft, GetParam());
    config_.topology.wide = {};
    WorldOptions options;
    options.rules = first_version().number();
    options.workload.users = 1;
    options.workload.other_requests = 100;
    options.testbed = make_testbed("pairs", 3, {25ms, 100'000'000, 0}).value();
    world_ = World::make(config_, options).value();
    world_->run_for(3s);
    ASSERT_LT(time_of_write(0), 1s);
  }

  // The result becomes true when the write is answered.
  std::shared_ptr<bool> begin_write(SiteId site, const std::string& value = "bad") {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const char* word : {"SET", "day"}) command.add_args(word);
    command.add_args(value);
    auto is_done = std::make_shared<bool>(false);
    world_->clients(site).submit(
        request.SerializeAsString(),
        [is_done](const Result<Bytes>& result) { *is_done = result.ok(); });
    return is_done;
  }

  Duration time_of_write(SiteId site) {
    const Duration begun = world_->now();
    const auto is_done = begin_write(site);
    while (!*is_done && world_->now() < begun + 120s) world_->run_for(10ms);
    return world_->now() - begun;
  }

  template <class Fault>
  void inject_in(SiteId site) {
    for (ServerIndex server = 0; server < 4; ++server) world_->inject(Fault{{site, server}});
  }

  void unplug(ServerId server, bool on) {
    std::vector<ServerId> others;
    for (const auto& [id, machine] : world_->machines()) {
      if (id != server) others.push_back(id);
    }
    world_->inject(Block{{server}, others, on});
    world_->inject(Block{others, {server}, on});
  }

  // The leader site sends to this server. The Steward protocol has no links, and begins with server
  // 0.
  ServerIndex chosen_peer_in(SiteId site) {
    const wire::StatusReply sender = status({0, 0});
    for (const auto& link : sender.links()) {
      if (link.site() == site) return link.peer();
    }
    return 0;
  }

  // The links drop so long a queue, and pace does not judge them afterwards. It ends at the worst
  // moment, just after the leader site has chosen another peer.
  void keep_away_for_long(SiteId site) {
    inject_in<Crash>(site);
    for (int i = 0; i < 320; ++i) {
      begin_write(0);
      world_->run_for(5s);
    }
    const ServerIndex earlier_peer = chosen_peer_in(site);
    while (GetParam() != WideProtocol::kSteward && chosen_peer_in(site) == earlier_peer) {
      world_->run_for(100ms);
    }
  }

  Duration time_of_write_after_return_with_dead_peer(SiteId site) {
    world_->run_for(1s);
    inject_in<Restart>(site);
    world_->inject(Crash{{site, chosen_peer_in(site)}});
    return time_of_write(site);
  }

  void block(SiteId from, SiteId to, bool on = true) {
    Block link{{}, {}, on};
    for (ServerIndex server = 0; server < 4; ++server) {
      link.from.push_back({from, server});
      link.to.push_back({to, server});
    }
    world_->inject(link);
  }

  void slow_disks(SiteId site, std::uint32_t times = 1000) {
    for (ServerIndex server = 0; server < 4; ++server)
      world_->inject(SlowDisk{{site, server}, times});
  }

  // The sites write in turns for so long.
  Duration slowest_write_in(Duration time, Duration pause = 500ms) {
    Duration slowest{0};
    for (const Duration end = world_->now() + time; world_->now() < end; world_->run_for(pause)) {
      for (SiteId site = 0; site < 3; ++site) slowest = std::max(slowest, time_of_write(site));
    }
    return slowest;
  }

  void keep_writing(SiteId site, Duration time) {
    for (const Duration end = world_->now() + time; world_->now() < end; world_->run_for(500ms)) {
      time_of_write(site);
    }
  }

  // The timers that repeat a message then run over four seconds longer.
  void extend_timers_by_large_write() {
    const auto is_done = begin_write(0, std::string(600'000, 'x'));
    world_->run_for(2s);
    ASSERT_TRUE(*is_done);
  }

  void expect_detour_and_better_leader() {
    EXPECT_LT(slowest_write_in(3s), 3500ms);
    EXPECT_EQ(status({1, 0}).wide_view(), 0U);
    EXPECT_LT(slowest_write_in(6s, 0s), 400ms);
    EXPECT_LT(slowest_write_in(10s), 150ms);
    EXPECT_EQ(status({1, 0}).wide_view(), 1U);
  }

  void expect_nobody_counted_as_slow() {
    for (const auto& [id, machine] : world_->machines()) {
      EXPECT_EQ(status(id).pace().replaced_size(), 0) << to_string(id);
    }
  }

  // It is a little more than the first failure of a leader site costs.
  static Duration usual_failover() { return 9s; }
};

INSTANTIATE_TEST_SUITE_P(Architectures, BadDay,
                         testing::Values(WideProtocol::kPaxos, WideProtocol::kSteward),
                         [](const auto& wide) {
                           return wide.param == WideProtocol::kPaxos ? "Composable" : "Steward";
                         });

TEST_P(BadDay, AHealedCutDoesNotSlowTheNextFailover) {
  world_->inject(CutSite{2, true});
  begin_write(2);
  world_->run_for(150s);
  world_->inject(CutSite{2, false});
  world_->run_for(30s);
  inject_in<Crash>(0);
  EXPECT_LT(time_of_write(1), usual_failover());
}

// These cuts raise the observed delay of the links of site 1.
TEST_P(BadDay, RepeatedCutsDoNotSlowTheNextFailover) {
  for (int round = 0; round < 3; ++round) {
    world_->inject(CutSite{1, true});
    begin_write(1);
    world_->run_for(8s);
    world_->inject(CutSite{1, false});
    world_->run_for(10s);
  }
  inject_in<Crash>(0);
  EXPECT_LT(time_of_write(1), usual_failover());
}

TEST_P(BadDay, EarlierFailoversDoNotSlowTheNext) {
  for (SiteId round = 0; round < 4; ++round) {
    const SiteId leader = round % 3;
    ASSERT_EQ(status({leader, 0}).leader_site(), leader);
    inject_in<Crash>(leader);
    EXPECT_LT(time_of_write((leader + 1) % 3), usual_failover()) << "round " << round;
    inject_in<Restart>(leader);
    world_->run_for(30s);
    for (SiteId site = 0; site < 3; ++site) EXPECT_LT(time_of_write(site), 3s);
  }
}

TEST_P(BadDay, ASiteThatReturnsWithADeadServerSoonWrites) {
  keep_away_for_long(2);
  EXPECT_LT(time_of_write_after_return_with_dead_peer(2), 15s);
}

class BadDayAtVersion8 : public BadDay {
  Rules first_version() const override { return Rules(8); }
};

INSTANTIATE_TEST_SUITE_P(Composable, BadDayAtVersion8, testing::Values(WideProtocol::kPaxos));

TEST_P(BadDayAtVersion8, TheRaiseEndsTheLongTimeoutOfALink) {
  keep_away_for_long(2);
  world_->inject(Upgrade{});
  EXPECT_LT(time_of_write_after_return_with_dead_peer(2), 15s);
}

TEST_P(BadDay, AFollowerThatWasUnpluggedVotesAgain) {
  unplug({0, 2}, true);
  give({0, 2}, *world_->keys().clients[0], 1, {});
  world_->run_for(8s);
  unplug({0, 2}, false);
  world_->run_for(5s);
  EXPECT_FALSE(status({0, 2}).local_changing());
  world_->inject(Crash{{0, 3}});
  EXPECT_LT(time_of_write(0), 3s);
  EXPECT_EQ(status({0, 2}).local_view(), 0U);
}

TEST_P(BadDay, TheLinkFromTheLeaderSiteIsBroken) {
  block(0, 2);
  expect_detour_and_better_leader();
}

TEST_P(BadDay, TheLinkToTheLeaderSiteIsBroken) {
  block(2, 0);
  expect_detour_and_better_leader();
}

TEST_P(BadDay, ALinkIsBrokenInBothDirections) {
  block(0, 2);
  block(2, 0);
  expect_detour_and_better_leader();
}

TEST_P(BadDay, TheDetourCarriesWhatWasLostBeforeItOpened) {
  extend_timers_by_large_write();
  block(0, 2);
  EXPECT_LT(time_of_write(2), 3s);
}

// The Steward protocol repeats no ordered batch, and a site waits before it asks for a large one.
class BadDayOfALink : public BadDay {};

INSTANTIATE_TEST_SUITE_P(Composable, BadDayOfALink, testing::Values(WideProtocol::kPaxos));

TEST_P(BadDayOfALink, TheDetourCarriesALargeMessageThatSeemedToBeInFlight) {
  extend_timers_by_large_write();
  block(0, 2);
  begin_write(2);
  world_->run_for(800ms);
  begin_write(0, std::string(1'000'000, 'y'));
  world_->run_for(100ms);
  EXPECT_LT(time_of_write(2), 3s);
}

TEST_P(BadDay, OneServerThatStillAnswersPreventsNoDetour) {
  world_->inject(Block{{{0, 0}, {0, 1}, {0, 2}}, {{2, 0}, {2, 1}, {2, 2}, {2, 3}}, true});
  slowest_write_in(4s);
  EXPECT_LT(slowest_write_in(3s), 700ms);
}

TEST_P(BadDay, ASiteThatWasSlowKeepsTheLeadThatItIsGiven) {
  slow_disks(1);
  keep_writing(0, 15s);
  world_->run_for(30s);
  slow_disks(1, 1);
  world_->run_for(30s);
  world_->inject(MoveLead{1, std::nullopt});
  slowest_write_in(5s);
  EXPECT_EQ(status({2, 0}).wide_view(), 1U);
}

TEST_P(BadDay, TheLeadPassesASiteThatIsNoBetter) {
  block(0, 1);
  slowest_write_in(15s);
  EXPECT_EQ(status({2, 0}).wide_view(), 2U);
}

TEST_P(BadDay, ALinkThatBreaksBrieflyMovesNoLead) {
  for (int i = 0; i < 3; ++i) {
    block(0, 2);
    slowest_write_in(2s);
    block(0, 2, false);
    slowest_write_in(5s);
  }
  EXPECT_EQ(status({1, 0}).wide_view(), 0U);
}

TEST_P(BadDay, ASiteThatIsDownMovesNoLeadAndGetsNoDetour) {
  inject_in<Crash>(2);
  keep_writing(1, 15s);
  EXPECT_EQ(status({0, 0}).wide_view(), 0U);
  EXPECT_EQ(status({0, 0}).pace().detoured_sites_size(), 0);
}

TEST_P(BadDay, TheLeadLeavesASiteWithSlowDisks) {
  slow_disks(0);
  slowest_write_in(30s);
  EXPECT_EQ(status({1, 0}).wide_view(), 1U);
  EXPECT_LT(time_of_write(1), 150ms);
  EXPECT_LT(time_of_write(2), 150ms);
}

TEST_P(BadDay, TheLeadStaysIfEveryQuorumIsSlow) {
  slow_disks(0);
  slow_disks(1);
  keep_writing(0, 40s);
  EXPECT_EQ(status({0, 0}).wide_view(), 0U);
}

TEST_P(BadDay, AnOperatorMovesTheLeadWithAndWithoutLoad) {
  world_->inject(MoveLead{2, std::nullopt});
  world_->inject(MoveLead{1, 3});
  world_->run_for(3s);
  EXPECT_EQ(status({1, 0}).wide_view(), 2U);
  EXPECT_EQ(status({1, 0}).local_view(), 3U);
  slowest_write_in(4s);
  world_->inject(MoveLead{1, 2});
  EXPECT_LT(slowest_write_in(1s, 0s), 400ms);
  world_->inject(MoveLead{0, std::nullopt});
  EXPECT_LT(slowest_write_in(2s, 0s), 700ms);
  EXPECT_EQ(status({1, 0}).wide_view(), 3U);
  EXPECT_EQ(status({1, 0}).local_view(), 6U);
  expect_nobody_counted_as_slow();
}

TEST_P(BadDay, MovesInAnIdleClusterDoNotSlowTheNextFailover) {
  for (const SiteId site : {2U, 1U, 0U}) {
    world_->inject(MoveLead{site, std::nullopt});
    world_->run_for(10s);
  }
  ASSERT_EQ(status({1, 0}).wide_view(), 6U);
  inject_in<Crash>(0);
  EXPECT_LT(time_of_write(1), usual_failover());
}

TEST_P(BadDay, ARollingRestartMeetsNoTimeout) {
  for (const auto& [id, machine] : world_->machines()) {
    world_->inject(Terminate{id});
    // The clients of the server's own site would wait for it, because no connection closes here.
    for (const Duration end = world_->now() + 700ms; world_->now() < end;) {
      EXPECT_LT(time_of_write((id.site + 1) % 3), 300ms) << to_string(id);
    }
    ASSERT_FALSE(machine->running()) << to_string(id);
    world_->inject(Restart{id});
    world_->run_for(1s);
  }
  EXPECT_EQ(status({0, 0}).wide_view(), 0U);
  expect_nobody_counted_as_slow();
}

TEST_P(BadDay, ALeaderSiteThatIsStoppedResigns) {
  inject_in<Terminate>(0);
  world_->run_for(500ms);
  EXPECT_LT(time_of_write(2), 300ms);
}

}  // namespace
}  // namespace steward::sim
