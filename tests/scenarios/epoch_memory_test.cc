// What servers have learned about each other outlives a change of the configuration.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "protocol/epochs/testing/changing_cluster.h"
#include "reconfiguration.h"
#include "server/replica/epoch/renumbering.h"
#include "sim/attacks/attacks.h"

namespace steward::sim {
namespace {

class EvidenceAcrossEpochs : public Reconfiguration {
 protected:
  std::vector<wire::Evidence> held_by(const Bytes& key) {
    const wire::StatusReply status = world_->cluster().host(key).server().status();
    return {status.evidence().begin(), status.evidence().end()};
  }
  bool changes_at(const Bytes& key, const Edit& edit) {
    const Machine& host = world_->cluster().host(key);
    return changes(edit) && within(30s, [&] { return host.running() && host.epoch() == epoch(); });
  }
};

TEST_F(EvidenceAcrossEpochs, FollowsAServerUntilItsKeyIsRemoved) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.sites[0] = test_cluster(3, 4).sites[0];
  make(config);
  const Bytes holder = world_->machine({0, 0}).key();
  world_->corrupt({{0, 2}}, poison_shares(ServerId{0, 0}));
  start();
  ASSERT_TRUE(within(30s, [&] { return !held_by(holder).empty(); }));
  world_->inject(Crash{{0, 2}});  // It commits no offence in a later epoch.
  const Bytes proof = held_by(holder).at(0).header();
  ASSERT_FALSE(proof.empty());

  ASSERT_TRUE(changes_at(holder, adding_client("first")));
  ASSERT_TRUE(changes_at(holder, adding_client("second")));
  ASSERT_EQ(held_by(holder).size(), 1U);
  const wire::Evidence evidence = held_by(holder).at(0);
  EXPECT_EQ(evidence.server(), 2U);
  EXPECT_TRUE(evidence.has_epoch());
  EXPECT_EQ(evidence.epoch(), 0U);
  EXPECT_EQ(evidence.header(), proof);
  world_->run_for(3s);
  EXPECT_TRUE(world_->machine({0, 3}).refused().empty()) << "an old proof was sent";

  ASSERT_TRUE(changes_at(holder, replacing({0, 2})));
  EXPECT_TRUE(held_by(holder).empty());
}

TEST_F(EvidenceAcrossEpochs, FollowsAnExecutorThatHasReportedAWrongState) {
  make(test_cluster(1, 3, LocalProtocol::kTrusted));
  const Bytes holder = world_->machine({0, 0}).key();
  world_->corrupt({{0, 4}}, lie_in_reports());
  start();
  ASSERT_TRUE(within(30s, [&] { return !held_by(holder).empty(); }));
  ASSERT_TRUE(changes_at(holder, adding_client("first")));
  ASSERT_EQ(held_by(holder).size(), 1U);
  EXPECT_EQ(held_by(holder).at(0).server(), 4U);
  EXPECT_TRUE(held_by(holder).at(0).has_epoch());
  ASSERT_TRUE(changes_at(holder, replacing({0, 4})));
  EXPECT_TRUE(held_by(holder).empty());
}

TEST(Renumbering, EvidenceAndTheLeaderFollowAServerWhoseNumberChanges) {
  epochs::ChangingCluster cluster(1);
  const Bytes holder = cluster.now().member({0, 3}).key;
  epochs::Draft draft(cluster.now());
  draft.remove_server({0, 0});
  draft.add_server(0, cluster.new_key(), cluster.new_address());
  ASSERT_TRUE(cluster.bring_into_force(draft.finish(epochs::ChangingCluster::site_key).value()));
  std::vector<wire::Evidence> held(2);
  held[1].set_server(2);
  held = replica::renumber_evidence(held, cluster.chain(), 0, holder);
  ASSERT_EQ(held.size(), 1U);
  EXPECT_EQ(held[0].server(), 1U);
  EXPECT_EQ(replica::renumber_leaders({2, 0}, cluster.chain(), 0, holder).server, 1U);
}

TEST(Renumbering, EvidenceFollowsASiteUntilAllItsServersAreReplaced) {
  epochs::ChangingCluster cluster(4);
  const Bytes holder = cluster.now().member({0, 0}).key;
  std::vector<wire::Evidence> held(2);
  held[0].set_site(1);
  held[1].set_site(2);
  const auto change = [&](const wire::Configuration& next) {
    const std::uint32_t from = cluster.now().number;
    ASSERT_TRUE(cluster.bring_into_force(next));
    held = replica::renumber_evidence(held, cluster.chain(), from, holder);
  };
  epochs::Draft draft(cluster.now());
  draft.remove_site(1);
  change(draft.finish(epochs::ChangingCluster::site_key).value());
  for (ServerIndex server = 0; server < 4; ++server) {
    ASSERT_EQ(held.size(), 1U);
    EXPECT_EQ(held[0].site(), 1U);
    EXPECT_EQ(held[0].epoch(), 0U);
    change(cluster.with_replaced({1, server}));
  }
  EXPECT_TRUE(held.empty());
}

using SkippedLeaders = Reconfiguration;

TEST_F(SkippedLeaders, DoNotSlowTheNextFailoverOfTheirSite) {
  make(test_cluster(1, 7));
  start();
  for (ServerIndex leader = 0; leader < 5; ++leader) {
    world_->inject(Crash{{0, leader}});
    ASSERT_TRUE(serves(0));
    world_->inject(Restart{{0, leader}});
    world_->run_for(3s);
  }
  ASSERT_TRUE(changes(adding_client("first")) && serves(0));
  ASSERT_EQ(world_->machine({0, 6}).server().status().local_leader(), 5U);
  world_->inject(Crash{{0, 5}});
  const Duration crashed_at = world_->now();
  ASSERT_TRUE(serves(0));
  EXPECT_LT(world_->now() - crashed_at, 2 * world_->config().timeouts.view_change);
}

class LeadersAcrossEpochs : public Reconfiguration,
                            public testing::WithParamInterface<NamedCluster> {
 protected:
  wire::StatusReply status(ServerId id) { return world_->machine(id).server().status(); }

  // Runs until these servers, and their sites, vote in the next epoch.
  bool vote_after_a_change(const std::vector<ServerId>& servers) {
    world_->reconfigurer().change(adding_client("first"));
    const auto votes = [this](ServerId id) {
      if (!world_->machine(id).running() || world_->machine(id).epoch() == 0) return false;
      const wire::StatusReply now = status(id);
      return now.silent().empty() && (id.site == 0 || now.site_silence() == wire::SITE_VOTES);
    };
    return within(120s, [&] { return std::ranges::all_of(servers, votes); });
  }
  Duration before_any_timeout() const { return world_->config().timeouts.view_change * 3 / 4; }
};

INSTANTIATE_TEST_SUITE_P(
    Changes, LeadersAcrossEpochs,
    testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PbftOverPaxos",
                                 test_cluster(4, 3, LocalProtocol::kPaxos, WideProtocol::kPbft)},
                    NamedCluster{"Trusted", test_cluster(3, 3, LocalProtocol::kTrusted)},
                    NamedCluster{"Steward",
                                 test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

TEST_P(LeadersAcrossEpochs, AReplacedServerDoesNotLeadAgain) {
  make(GetParam().config);
  start();
  world_->inject(Crash{{0, 0}});
  ASSERT_TRUE(within(60s, [this] { return status({0, 1}).local_view() == 1; }) && serves(0));
  world_->inject(Restart{{0, 0}});
  ASSERT_TRUE(within(60s, [this] { return status({0, 0}).local_view() == 1; }));
  const ServerIndex elsewhere = status({1, 2}).local_leader();
  for (const char* name : {"first", "second"}) {
    ASSERT_TRUE(changes(adding_client(name)) && serves(0));
    EXPECT_EQ(status({0, 2}).local_leader(), 1U);
    EXPECT_EQ(status({1, 2}).local_leader(), elsewhere);
  }
}

TEST_P(LeadersAcrossEpochs, ADeadServerIsSkippedWithoutATimeout) {
  make(GetParam().config);
  start();
  world_->inject(Crash{{0, 0}});
  ASSERT_TRUE(vote_after_a_change({{0, 1}, {0, 2}}));
  EXPECT_TRUE(within(before_any_timeout(), [this] { return status({0, 2}).local_view() == 1; }));
  EXPECT_TRUE(serves(0));
}

TEST_P(LeadersAcrossEpochs, ADeadSiteIsSkippedWithoutATimeout) {
  make(GetParam().config);
  start();
  strike<Crash>(0);
  ASSERT_TRUE(vote_after_a_change({{1, 0}, {2, 0}}));
  EXPECT_TRUE(within(before_any_timeout(), [this] { return status({2, 0}).wide_view() == 1; }));
  EXPECT_TRUE(serves(1));
}

}  // namespace
}  // namespace steward::sim
