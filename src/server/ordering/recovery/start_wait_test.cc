#include "server/ordering/recovery/start_wait.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

constexpr std::uint64_t kWaitNonce = 77;

// A restarted server of site 0 under the Steward protocol, whose disk holds votes up to 10.
class StartWaitTest : public ::testing::Test {
 protected:
  static ClusterConfig steward_config() {
    ClusterConfig config;
    config.wide = WideProtocol::kSteward;
    config.site_faults = 1;
    config.ordering.wide_window = 2;
    config.sites.resize(3);
    for (SiteConfig& site : config.sites) {
      site.protocol = LocalProtocol::kPbft;
      site.faults = 1;
      site.servers.resize(4);
    }
    return config;
  }

  StartWaitTest() { wait_.start({0, 10}); }

  static wire::StartAnswer answer(Sequence executed, Sequence vote) {
    wire::StartAnswer answer;
    answer.set_nonce(kWaitNonce);
    answer.set_executed(executed);
    answer.set_vote_sequence(vote);
    return answer;
  }
  void quorum_answers(SiteId site, const wire::StartAnswer& said) {
    for (ServerIndex server = 1; server < 4; ++server) wait_.on_answer({site, server}, said);
  }
  bool ends_at(Sequence executed, View view = 0) { return wait_.follow({view, executed}); }
  void wait_long() {
    for (int round = 0; round < 1000; ++round) wait_.on_timer();
  }

  const ClusterConfig config_ = steward_config();
  step::Outbox box_{{0, 0}, 4};
  StartWait wait_{config_, kWaitNonce, Confirmation::kNeeded, {}, box_};
};

TEST_F(StartWaitTest, AServerThatForgotNothingOnlyCatchesUpWhateverOneLiarSays) {
  wait_.on_answer({1, 0}, answer(~0ULL, ~0ULL));
  quorum_answers(1, answer(12, 10));
  EXPECT_FALSE(ends_at(12)) << "site 2 has not answered";
  quorum_answers(2, answer(15, 9));
  EXPECT_FALSE(wait_.is_contradicted());
  EXPECT_FALSE(ends_at(14));
  EXPECT_TRUE(ends_at(15));
}

TEST_F(StartWaitTest, ALaterAnswerCanLowerThePositionButNotRaiseIt) {
  quorum_answers(1, answer(11, 10));
  quorum_answers(2, answer(10, 10));
  EXPECT_FALSE(ends_at(10));
  quorum_answers(1, answer(10, 10));
  quorum_answers(2, answer(20, 10));
  EXPECT_TRUE(ends_at(10));
}

TEST_F(StartWaitTest, ALaterAnswerCanLowerTheView) {
  wire::StartAnswer unsynced = answer(10, 10);
  unsynced.set_view(1);
  quorum_answers(1, unsynced);
  quorum_answers(2, answer(10, 10));
  EXPECT_FALSE(ends_at(10));
  quorum_answers(1, answer(10, 10));
  EXPECT_TRUE(ends_at(10));
}

TEST_F(StartWaitTest, ALaterViewHasToBeEntered) {
  wire::StartAnswer later = answer(10, 10);
  later.set_view(1);
  quorum_answers(1, later);
  quorum_answers(2, answer(5, 5));
  EXPECT_FALSE(ends_at(10, 0));
  EXPECT_TRUE(ends_at(10, 1));
}

TEST_F(StartWaitTest, AForgottenVoteKeepsTheSiteWaitingHoweverFarItCatchesUp) {
  quorum_answers(1, answer(12, 11));
  quorum_answers(2, answer(5, 5));
  EXPECT_TRUE(wait_.is_contradicted());
  EXPECT_TRUE(wait_.is_outdated(11));
  EXPECT_FALSE(wait_.is_outdated(12));
  wait_.declare_gone(1);
  EXPECT_FALSE(ends_at(1'000'000));
}

TEST_F(StartWaitTest, OnlyAStatementEndsTheWaitForASilentSite) {
  quorum_answers(1, answer(10, 10));
  wait_long();
  EXPECT_FALSE(ends_at(10));
  EXPECT_TRUE(wait_.insists_on(2) && wait_.is_silent(2));
  wait_.declare_gone(2);
  EXPECT_TRUE(ends_at(10));
}

TEST_F(StartWaitTest, AStatementDoesNotOverrideACorrectServerThatHasShownALoss) {
  quorum_answers(1, answer(10, 10));
  wait_.on_answer({2, 0}, answer(10, 11));
  EXPECT_TRUE(wait_.is_silent(2)) << "one server may lie";
  wait_.on_answer({2, 1}, answer(10, 11));
  wait_long();
  wait_.declare_gone(2);
  EXPECT_FALSE(ends_at(10));
}

TEST_F(StartWaitTest, OnlyAConfirmedRunOrTheOnlySiteDoesNotWait) {
  const auto waits = [this](const ClusterConfig& config, Confirmation confirmation) {
    return StartWait(config, kWaitNonce, confirmation, {}, box_).waits();
  };
  EXPECT_TRUE(waits(config_, Confirmation::kByRecovery));
  EXPECT_FALSE(waits(config_, Confirmation::kGiven));
  ClusterConfig alone = config_;
  alone.sites.resize(1);
  EXPECT_FALSE(waits(alone, Confirmation::kNeeded));
}

// The server learns while it waits, and would then seem to remember the votes that it has lost.
TEST_F(StartWaitTest, ARestartDuringTheWaitComparesWhatTheDiskHeldAtFirst) {
  EXPECT_TRUE(box_.output().sync);
  wire::StartRecord stored;
  ASSERT_TRUE(stored.ParseFromString(box_.output().write.puts.at(0).second.value()));
  box_.output() = {};
  StartWait again(config_, kWaitNonce + 1, Confirmation::kNeeded, stored, box_);
  again.start({0, 50});
  EXPECT_EQ(again.remembered().sequence, 10U);

  wait_.erase_record_if_ended();
  EXPECT_TRUE(box_.output().write.empty());
  for (const SiteId site : {1U, 2U}) quorum_answers(site, answer(10, 10));
  EXPECT_TRUE(ends_at(10));
  wait_.erase_record_if_ended();
  EXPECT_EQ(box_.output().write.erase_ranges.size(), 1U);
}

TEST_F(StartWaitTest, AnswersToAnEarlierRunDoNotCount) {
  wire::StartAnswer old = answer(0, 0);
  old.set_nonce(kWaitNonce - 1);
  for (SiteId site = 0; site < 3; ++site) quorum_answers(site, old);
  EXPECT_FALSE(ends_at(10));
}

TEST_F(StartWaitTest, AStatementReplacesNeitherAQuorumNorAnAnswer) {
  wait_.declare_gone(1);
  wait_.declare_gone(2);
  EXPECT_FALSE(ends_at(10));
  quorum_answers(1, answer(10, 10));
  quorum_answers(2, answer(11, 11));
  EXPECT_FALSE(ends_at(11));
}

TEST_F(StartWaitTest, ItsOwnSiteReleasesAServerOnlyWhenItHasCaughtUpWithACorrectOneThatVotes) {
  wire::StartAnswer waiting = answer(10, 0);
  waiting.set_waits(true);
  wait_.on_answer({0, 1}, answer(0, 0));
  wait_.on_answer({0, 2}, waiting);
  EXPECT_FALSE(ends_at(10));
  wait_.on_answer({0, 2}, answer(50, 50));
  EXPECT_FALSE(ends_at(49));
  EXPECT_TRUE(ends_at(50));
}

TEST_F(StartWaitTest, AComposedServerLearnsItsStartOnlyFromEnoughPeersThatKnowTheirs) {
  ClusterConfig config = steward_config();
  config.wide = WideProtocol::kPaxos;
  StartWait wait(config, kWaitNonce, Confirmation::kNeeded, {}, box_);
  wait.start({});
  const auto waits_after = [&wait](ServerIndex peer, std::uint64_t its_start,
                                   std::uint64_t starts) {
    wire::StartAnswer waiting = answer(its_start, 0);
    waiting.set_waits(true);
    wait.on_answer({0, peer}, waiting);
    wait.follow({0, starts});
    wait.on_site_sure();
    return wait.waits();
  };
  EXPECT_TRUE(waits_after(1, 1, 1)) << "one peer may lie";
  EXPECT_TRUE(waits_after(2, 0, 1)) << "this peer does not know its start";
  EXPECT_TRUE(waits_after(2, 2, 1)) << "the server lags";
  EXPECT_FALSE(waits_after(2, 2, 2));
}

}  // namespace
}  // namespace steward::ordering
