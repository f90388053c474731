// An outage that has ended must not make the next failure cost more. The cluster is the one that
// `steward init` makes, whose file says nothing about the links.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "service/kv/kv.pb.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class BadDay : public WorldCase, public testing::WithParamInterface<WideProtocol> {
 protected:
  void SetUp() override {
    config_ = test_cluster(3, 4, LocalProtocol::kPbft, GetParam());
    config_.epoch_recovery = true;
    config_.topology.wide = {};
    WorldOptions options;
    options.workload.users = 1;
    options.workload.other_requests = 100;
    options.testbed = make_testbed("pairs", 3, {25ms, 100'000'000, 0}).value();
    world_ = World::make(config_, options).value();
    world_->run_for(3s);
    ASSERT_LT(time_of_write(0), 1s);
  }

  // The result becomes true when the write is answered.
  std::shared_ptr<bool> begin_write(SiteId site) {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const char* word : {"SET", "day", "bad"}) command.add_args(word);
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

  // It is a little more than the first failure of a leader site costs.
  static Duration usual_failover() { return GetParam() == WideProtocol::kSteward ? 32s : 9s; }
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
  inject_in<Crash>(2);
  // The links drop so long a queue, and pace does not judge them afterwards.
  for (int i = 0; i < 320; ++i) {
    begin_write(0);
    world_->run_for(5s);
  }
  // The worst moment is just after the other sites have chosen the server that stays dead.
  const ServerIndex earlier_peer = chosen_peer_in(2);
  while (GetParam() != WideProtocol::kSteward && chosen_peer_in(2) == earlier_peer) {
    world_->run_for(100ms);
  }
  world_->run_for(1s);
  inject_in<Restart>(2);
  world_->inject(Crash{{2, chosen_peer_in(2)}});
  EXPECT_LT(time_of_write(2), 15s);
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

}  // namespace
}  // namespace steward::sim
