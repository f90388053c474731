// A run votes only once its peers, and after the restart of its site the other sites, have
// confirmed it in this epoch. Only an operator replaces a silent one, and no timeout does
// (docs/protocols/state-loss.md#confirmation).
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "service/request/kv.pb.h"
#include "state_loss.h"

namespace steward::sim {
namespace {

// --- the peers of a server

class PaxosServerWait : public StateLossCase {
 protected:
  void SetUp() override { start(test_cluster(1, 3, LocalProtocol::kPaxos)); }

  // Server 1 would form a majority with server 2, which has missed its last votes.
  void expect_to_wait_for_server_0() {
    EXPECT_TRUE(stays_stopped({{0, 1}}));
    world_->inject(Restart{{0, 0}});
    ASSERT_TRUE(come_to_vote(everybody()));
    EXPECT_TRUE(has_recovered({0, 1}));
    expect_acknowledged_writes_at(0);
    expect_one_history();
  }
  void roll_back_server_1_after_writes() {
    ASSERT_TRUE(acknowledges(0));
    ASSERT_TRUE(orders(4));
    world_->inject(Crash{{0, 0}});
    world_->inject(Rollback{{0, 1}});
  }
};

TEST_F(PaxosServerWait, AnOldCopyIsNoMajorityWithAServerThatWasAway) {
  world_->inject(Block{{{0, 0}, {0, 1}}, {{0, 2}}});
  world_->inject(Backup{{0, 1}});
  ASSERT_NO_FATAL_FAILURE(roll_back_server_1_after_writes());
  world_->inject(Block{{{0, 0}, {0, 1}}, {{0, 2}}, false});
  world_->inject(Restart{{0, 1}});
  world_->run_for(1s);
  EXPECT_EQ(peers_awaited_by({0, 1}), Numbers{0});
  expect_to_wait_for_server_0();
}

// The link lists the token of the copy, and the run of server 2, which hears no vote of epoch 1.
TEST_F(PaxosServerWait, ACopyFromAnEarlierEpochWithAListedTokenDoesNotVoteTwice) {
  world_->inject(Backup{{0, 1}});
  world_->network().lose([this](ServerId from, ServerId to, const Bytes& /*frame*/) {
    return to.server == 2 && world_->machine(from).epoch() == 1;
  });
  ASSERT_TRUE(begins_next_epoch());
  ASSERT_EQ(world_->chain().current().link.tickets_size(), 3);
  ASSERT_NO_FATAL_FAILURE(roll_back_server_1_after_writes());
  world_->network().lose({});
  world_->machine({0, 1}).take_chain_file(world_->chain());
  world_->inject(Restart{{0, 1}});
  ASSERT_TRUE(come_to_vote({{0, 2}}));
  EXPECT_FALSE(status({0, 1}).has_quarantine());
  expect_to_wait_for_server_0();
}

TEST_F(PaxosServerWait, ADeclaredCopyWaitsEvenIfItIsStartedAgainWithoutTheDeclaration) {
  world_->inject(Crash{{0, 2}});
  world_->inject(Backup{{0, 1}});
  ASSERT_NO_FATAL_FAILURE(roll_back_server_1_after_writes());
  world_->machine({0, 1}).declare_restored();
  strike<Restart>({{0, 1}, {0, 2}});
  world_->run_for(1s);
  cut_power({{0, 1}});
  EXPECT_EQ(status({0, 1}).quarantine().reason(), wire::QUARANTINE_RESTORED);
  EXPECT_TRUE(stays_stopped({{0, 1}, {0, 2}}));

  // The other two have restarted, and a server in quarantine confirms nobody.
  world_->inject(Restart{{0, 0}});
  ASSERT_TRUE(vote_after(DeclareGone{0, 1}, everybody()));
  expect_acknowledged_writes_at(0);
}

TEST_F(PaxosServerWait, EachRestartBesideADeadServerNeedsAStatement) {
  world_->inject(Crash{{0, 2}});
  for (const ServerId id : {ServerId{0, 1}, {0, 1}, {0, 0}}) {
    cut_power({id});
    EXPECT_TRUE(stays_stopped({id}));
    EXPECT_EQ(peers_awaited_by(id), Numbers{2});
    ASSERT_TRUE(vote_after(DeclareGone{0, 2}, {id}));
    ASSERT_TRUE(acknowledges(0));
  }
  expect_one_history();
}

using FivePaxosServers = StateLossCase;

// The other three are a quorum, with which the server recovers.
TEST_F(FivePaxosServers, RestartInTurnBesideADeadOneWithoutAnOperator) {
  ASSERT_NO_FATAL_FAILURE(start(test_cluster(1, 5, LocalProtocol::kPaxos)));
  world_->inject(Crash{{0, 4}});
  for (ServerIndex server = 0; server < 4; ++server) {
    cut_power({{0, server}});
    ASSERT_TRUE(come_to_vote({{0, server}}));
    EXPECT_TRUE(has_recovered({0, server}));
    ASSERT_TRUE(acknowledges(0));
  }
  expect_acknowledged_writes_at(0);
  expect_one_history();
}

// --- epochs

class NextEpoch : public StateLossCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  static bool has_one_site() { return GetParam().config.sites.size() == 1; }
  // The peers are servers in a cluster of one site, and otherwise sites.
  Servers peer(std::uint32_t number) const {
    return has_one_site() ? Servers{{0, number}} : members_of(number);
  }
  void pause(const Servers& servers, bool on) {
    for (const ServerId id : servers) world_->inject(Pause{id, on});
  }
};

INSTANTIATE_TEST_SUITE_P(Confirmation, NextEpoch,
                         testing::Values(NamedCluster{"Servers",
                                                      test_cluster(1, 3, LocalProtocol::kPaxos)},
                                         NamedCluster{"Sites", cluster_around(2)},
                                         NamedCluster{"Steward", three_steward_sites()}),
                         testing::PrintToStringParamName());

// Peer 2 is confirmed in epoch 0, keeps running, and gives no ticket.
TEST_P(NextEpoch, ConfirmsARunAnewUnlessTheLinkListsIt) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  pause(peer(2), true);
  ASSERT_TRUE(begins_next_epoch());
  ASSERT_TRUE(come_to_vote(peer(0)));
  ASSERT_TRUE(acknowledges(0)) << "the listed runs do not wait for peer 2";

  strike<Crash>(peer(0));
  pause(peer(2), false);
  const ServerId unlisted = peer(2).back();
  ASSERT_TRUE(within(30s, [&] { return status(unlisted).epoch() == 1; }));
  EXPECT_TRUE(stays_stopped(peer(2)));
  EXPECT_EQ(has_one_site() ? peers_awaited_by(unlisted) : sites_awaited_by(unlisted), Numbers{0});
  ASSERT_TRUE(vote_after(has_one_site() ? DeclareGone{0, 0} : DeclareGone{0}, peer(2)));
  ASSERT_TRUE(acknowledges(unlisted.site));
  expect_acknowledged_writes_at(unlisted.site);
}

// --- the other sites

class SiteWait : public StateLossCase {
 protected:
  void expect_one_readmission(SiteId lost, SiteId knowing) {
    EXPECT_TRUE(stays_stopped(members_of(lost)));
    EXPECT_EQ(sites_awaited_by({lost, 0}), Numbers{knowing});
    readmit_after_return_of(knowing, lost);
  }
  // The site that returns has restarted, so it may need a statement about the contradicted one.
  void readmit_after_return_of(SiteId knowing, SiteId lost) {
    strike<Restart>(members_of(knowing));
    ASSERT_TRUE(is_contradicted(lost));
    ASSERT_TRUE(vote_after(DeclareGone{lost}, members_of(knowing)));
    ASSERT_TRUE(acknowledges(2));
    EXPECT_FALSE(vote({{lost, 0}}));
    ASSERT_TRUE(readmits(lost));
    expect_to_stand_in_for(knowing, lost);
  }
  void separate(SiteId one, SiteId other, bool on) {
    world_->inject(Block{members_of(one), members_of(other), on});
    world_->inject(Block{members_of(other), members_of(one), on});
  }
};

class StartWait : public SiteWait, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Compositions, StartWait,
    testing::Values(NamedCluster{"PaxosOverPbft", cluster_around(1)},
                    NamedCluster{"PaxosOverPaxos", cluster_around(1, LocalProtocol::kPaxos)},
                    NamedCluster{"Trusted", cluster_around(1, LocalProtocol::kTrusted)},
                    NamedCluster{"Steward", three_steward_sites()}),
    testing::PrintToStringParamName());

TEST_P(StartWait, AnOldCopyWaitsForTheSiteThatKnowsBetterAndNeedsOneReadmission) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  ASSERT_NO_FATAL_FAILURE(lose_writes(1, 0, Disks::kBackups));
  expect_one_readmission(1, 0);
}

TEST_P(StartWait, NoRestartOfAnOldCopyEndsItsWait) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  ASSERT_NO_FATAL_FAILURE(lose_writes(1, 0, Disks::kBackups));
  for (int starts = 0; starts < 3; ++starts) {
    world_->run_for(2s);
    cut_power(members_of(1));
  }
  for (const ServerId id : members_of(1)) {
    world_->run_for(1s);
    cut_power({id});
  }
  expect_one_readmission(1, 0);
}

TEST_P(StartWait, AllSitesRestartAtOnceButOneBesideADeadSiteNeedsAStatementEachTime) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  cut_power(everybody());
  ASSERT_TRUE(come_to_vote(everybody()));
  strike<Crash>(members_of(2));
  for (int starts = 0; starts < 2; ++starts) {
    cut_power(members_of(1));
    EXPECT_TRUE(stays_stopped(members_of(1)));
    EXPECT_EQ(sites_awaited_by({1, 0}), Numbers{2});
    ASSERT_TRUE(vote_after(DeclareGone{2}, members_of(1)));
    ASSERT_TRUE(acknowledges(1));
  }
  expect_one_history();
}

TEST_P(StartWait, TwoSitesThatRestartReadmitAnEmptyOneAfterAStatement) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  strike<Wipe>(members_of(2));
  cut_power(everybody());
  strike<Restart>(members_of(2));
  EXPECT_TRUE(stays_stopped(everybody()));
  EXPECT_EQ(sites_awaited_by({1, 0}), Numbers{2});
  ASSERT_TRUE(vote_after(DeclareGone{2}, members_of(0)));
  ASSERT_TRUE(vote_after(DeclareGone{2}, members_of(1)));
  ASSERT_TRUE(ask_for_readmission(members_of(2), wire::QUARANTINE_EMPTY));
  ASSERT_TRUE(readmits(2));
  expect_to_stand_in_for(0, 2);
}

// In a site of three, the other two need a statement about the empty one.
TEST_P(StartWait, OneEmptyServerDoesNotHoldUpTheRestartOfAllOthers) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  world_->inject(Wipe{{1, 2}});
  cut_power(everybody());
  world_->inject(Restart{{1, 2}});
  const bool is_pbft = GetParam().config.sites[1].protocol == LocalProtocol::kPbft;
  ASSERT_TRUE(is_pbft ? come_to_vote(everybody()) : vote_after(DeclareGone{1, 2}, everybody()));
  expect_to_stand_in_for(2, 1);
}

TEST_P(StartWait, ALostSiteAnswersNoReadBeforeItsReadmission) {
  for (const Disks disks : {Disks::kEmpty, Disks::kBackups}) {
    ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
    world_->inject(BackUpSite{1});
    ASSERT_TRUE(orders(10));
    const Sequence forgotten = world_->checker().agreed();
    world_->disk_faults().lose_site(1, disks);
    ASSERT_TRUE(disks == Disks::kEmpty ? ask_for_readmission(members_of(1), wire::QUARANTINE_EMPTY)
                                       : is_contradicted(1));
    const auto answered_at = std::make_shared<Sequence>(0);
    world_->clients(1).query(request_of({"DBSIZE"}, false), [this, answered_at](const auto&) {
      *answered_at = 1 + status(members_of(1).back()).sequence();
    });
    world_->run_for(2s);
    ASSERT_TRUE(readmits(1));
    EXPECT_TRUE(within(30s, [&] { return *answered_at > 0; }));
    EXPECT_GT(*answered_at, forgotten);
  }
}

TEST_F(SiteWait, AnOldCopyOfTheStewardLeaderSiteNeedsOneReadmission) {
  ASSERT_NO_FATAL_FAILURE(start(three_steward_sites()));
  ASSERT_NO_FATAL_FAILURE(lose_writes(0, 1, Disks::kBackups));
  expect_one_readmission(0, 1);
}

TEST_F(SiteWait, UnderWidePbftARestartBesideADeadSiteNeedsNoStatement) {
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(1, LocalProtocol::kPbft, WideProtocol::kPbft)));
  strike<Crash>(members_of(2));
  cut_power(members_of(1));
  EXPECT_TRUE(acknowledges(1));
  expect_one_history();
}

// Site 2 has no link to site 1 after the backup, so it knows at most what has come by a detour.
TEST_F(SiteWait, ACopyFromBelowVersion2WaitsInARaisedCluster) {
  WorldOptions options;
  options.rules = Rules::oldest().number();
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(1, LocalProtocol::kPaxos), options));
  separate(1, 2, true);
  world_->run_for(500ms);
  world_->inject(BackUpSite{1});
  world_->inject(Upgrade{});
  ASSERT_TRUE(within(30s, [this] { return Rules(status({2, 0}).rules()).is(Rules::newest()); }));
  ASSERT_TRUE(vote_after(DeclareGone{2}, members_of(1)));
  ASSERT_TRUE(vote_after(DeclareGone{1}, members_of(2)));
  world_->inject(CutSite{2, true});
  ASSERT_TRUE(acknowledges(0));
  ASSERT_TRUE(orders(12));
  strike<Crash>(members_of(0));
  world_->disk_faults().lose_site(1, Disks::kBackups);
  world_->inject(CutSite{2, false});
  separate(1, 2, false);
  EXPECT_TRUE(stays_stopped(members_of(1)));
  EXPECT_TRUE(sites_awaited_by({1, 0}) == Numbers{0} || status({1, 0}).has_quarantine())
      << describe();
  readmit_after_return_of(0, 1);
}

TEST_F(SiteWait, AServerThatCatchesUpThroughAnEarlierStartDoesNotReleaseItsRestoredSite) {
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(1, LocalProtocol::kPaxos)));
  world_->inject(Crash{{1, 2}});
  cut_power({{1, 0}, {1, 1}});
  ASSERT_TRUE(vote_after(DeclareGone{1, 2}, {{1, 0}, {1, 1}}));
  ASSERT_TRUE(acknowledges(1));
  ASSERT_NO_FATAL_FAILURE(lose_writes(1, 0, Disks::kBackups));
  world_->inject(Restart{{1, 2}});
  expect_one_readmission(1, 0);
}

class InflatesItsStartAnswers final : public Strategy {
 public:
  std::string name() const override { return "inflates its start answers"; }
  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    wire::Introduction body;
    if (parcel.message.kind == wire::KIND_INTRODUCTION &&
        body.ParseFromString(parcel.message.body) && body.has_start_answer()) {
      body.mutable_start_answer()->set_waits(false);
      body.mutable_start_answer()->set_executed(1ULL << 40);
      parcel.message.body = body.SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }
};

using StewardWait = StateLossCase;

TEST_F(StewardWait, AByzantinePeerDoesNotKeepLateServersWaiting) {
  ASSERT_NO_FATAL_FAILURE(start(three_steward_sites()));
  strike<Crash>(members_of(1));
  world_->corrupt({{1, 3}}, std::make_unique<InflatesItsStartAnswers>());
  strike<Restart>({{1, 0}, {1, 3}});
  world_->run_for(3s);
  strike<Restart>({{1, 1}, {1, 2}});
  ASSERT_TRUE(come_to_vote(members_of(1)));
  world_->inject(CutSite{2, true});
  EXPECT_TRUE(acknowledges(1));
}

TEST_F(StewardWait, ASiteThatAnswersTooLittleAndThenDiesCanBeDeclaredGone) {
  ASSERT_NO_FATAL_FAILURE(start(three_steward_sites()));
  world_->corrupt({{2, 0}}, std::make_unique<InflatesItsStartAnswers>());
  world_->inject(Crash{{2, 3}});
  cut_power(members_of(1));
  world_->run_for(3s);
  ASSERT_FALSE(vote({{1, 0}}));
  strike<Crash>(members_of(2));
  ASSERT_TRUE(vote_after(DeclareGone{2}, members_of(1)));
  EXPECT_TRUE(acknowledges(1));
}

}  // namespace
}  // namespace steward::sim
