// What a run needs from its site before it votes, for each kind of Confirmation.
#include "server/ordering/recovery/confirmation.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "server/ordering/testing/introduced_site.h"

namespace steward::ordering {
namespace {

using State = Readmission::State;
using Peers = std::vector<ServerIndex>;

void restart(Site& site, ServerIndex server) {
  site.stop(server);
  site.start(server);
  site.run();
}

// --- a run that needs a confirmation

TEST(NeededConfirmation, IsReplacedByAStatementButByNoTimeout) {
  Site site(3, 1, false);
  site.start_all();
  site.stop(0);
  restart(site, 2);
  for (int times = 0; times < 100; ++times) site.lose_patience(2);
  EXPECT_EQ(site.state(2), State::kAsking);
  EXPECT_EQ(site.at(2).awaited_peers(), Peers{0});
  site.declare_gone(2, 1);
  EXPECT_EQ(site.state(2), State::kAsking);
  site.declare_gone(2, 0);
  EXPECT_EQ(site.state(2), State::kVoting);
}

TEST(NeededConfirmation, TakesAQuorumWhateverAnOperatorStates) {
  Site site(3, 1, false);
  site.start_all();
  for (const ServerIndex server : {0U, 1U}) site.stop(server);
  restart(site, 2);
  site.declare_awaited_gone(2);
  site.lose_patience(2);
  EXPECT_EQ(site.state(2), State::kAsking);
}

TEST(NeededConfirmation, TakesOnlyAQuorumUnderPbft) {
  Site site(4, 1, true);
  site.start_all();
  for (const ServerIndex server : {0U, 1U}) site.stop(server);
  restart(site, 3);
  EXPECT_EQ(site.state(3), State::kAsking);
  EXPECT_EQ(site.at(3).awaited_peers(), Peers());
  site.start(1);
  site.tick(3);
  EXPECT_EQ(site.state(3), State::kVoting);
}

TEST(NeededConfirmation, ComesOnlyFromAdmittedPeers) {
  for (const bool has_begun_to_recover : {false, true}) {
    Site site(4, 1, true);
    site.start_all();
    site.wipe(1);
    if (!has_begun_to_recover) site.stop(0);
    restart(site, 1);
    ASSERT_EQ(site.state(1), has_begun_to_recover ? State::kLearning : State::kAsking);
    site.stop(0);
    restart(site, 3);
    site.lose_patience(3);
    EXPECT_EQ(site.state(3), State::kAsking);
  }
}

TEST(NeededConfirmation, IsReplacedByARecoveryIfAQuorumVotes) {
  Site site(5, 2, false);
  site.start_all();
  site.stop(0);
  restart(site, 4);
  for (int ticks = 1; ticks < kPatienceTicks; ++ticks) site.tick(4);
  EXPECT_EQ(site.state(4), State::kAsking);
  site.tick(4);
  site.tick(4);
  EXPECT_EQ(site.state(4), State::kLearning);
  site.stand(4, 0, Readmission::kIntervals * kInterval);
  EXPECT_EQ(site.state(4), State::kVoting);
}

// A recovery would take away a vote that the site needs for its quorum.
TEST(NeededConfirmation, IsNotReplacedByARecoveryWhileFewerVote) {
  Site site(5, 2, false);
  site.start_all();
  site.stop(0);
  for (const ServerIndex server : {3U, 4U}) restart(site, server);
  site.lose_patience(4);
  site.lose_patience(4);
  EXPECT_EQ(site.state(4), State::kAsking);
  site.declare_gone(3, 0);
  site.tick(4);
  EXPECT_EQ(site.state(4), State::kAsking) << "it has not yet waited beside a quorum";
  site.lose_patience(4);
  site.tick(4);
  EXPECT_EQ(site.state(4), State::kLearning);
}

TEST(NeededConfirmation, IsNotReplacedByARecoveryWithPeersThatHaveStoppedVoting) {
  Site site(5, 2, false);
  site.start_all();
  site.stop(0);
  restart(site, 4);
  restart(site, 3);
  site.lose_patience(4);
  site.lose_patience(4);
  EXPECT_EQ(site.state(4), State::kAsking);
}

// They could then withhold their answers, and the site would have lost a correct server for good.
TEST(NeededConfirmation, IsNotReplacedByARecoveryAtTheWishOfByzantinePeers) {
  for (const bool refuses : {true, false}) {
    Site site(7, 2, true);
    site.start_all();
    site.liars = {0, 1};
    site.lie = [refuses](const wire::Hello& hello) {
      wire::HelloAnswer answer;
      answer.set_nonce(hello.life().nonce());
      answer.set_votes(true);
      answer.set_refused(refuses);
      answer.set_learns(!refuses);
      return answer;
    };
    site.cut = {{2, 6}};  // It is slow.
    restart(site, 6);
    site.lose_patience(6);
    site.lose_patience(6);
    site.cut.clear();
    site.tick(6);
    EXPECT_EQ(site.state(6), State::kVoting) << refuses;
  }
}

// --- a run that a founding or a chain link lists

TEST(GivenConfirmation, NeedsOnlyAQuorumThatHasTheRunOnRecord) {
  Site site(5, 2, false);
  for (const ServerIndex server : {0U, 1U}) site.start(server);
  site.lose_patience(0);
  EXPECT_EQ(site.state(0), State::kAsking);
  EXPECT_EQ(site.at(0).awaited_peers(), Peers());
  site.start(2);
  site.tick(0);
  EXPECT_EQ(site.state(0), State::kVoting);
}

// --- a store that has left its quarantine

class AfterQuarantine : public ::testing::TestWithParam<Quorums> {
 protected:
  // It cuts the last server off from so many others that one fewer than a quorum remain.
  void leave_too_few_peers() {
    for (ServerIndex peer = site_.quorums().quorum() - 1; peer < last_; ++peer) {
      site_.cut.insert({peer, last_});
    }
  }

  Site site_{GetParam().peers, GetParam().faults, GetParam().byzantine};
  const ServerIndex last_ = GetParam().peers - 1;
};

TEST_P(AfterQuarantine, AServerRecoversEvenIfNobodyHasHeardOfIt) {
  for (ServerIndex server = 0; server < last_; ++server) site_.start(server);
  site_.run();
  site_.wipe(last_);
  restart(site_, last_);
  EXPECT_EQ(site_.state(last_), State::kLearning);
}

TEST_P(AfterQuarantine, NeitherTimeNorAStatementReplacesAQuorumThatVotes) {
  site_.start_all();
  leave_too_few_peers();
  site_.declare_copy(last_);
  restart(site_, last_);
  site_.lose_patience(last_);
  for (const ServerIndex peer : site_.all_but(last_)) site_.declare_gone(last_, peer);
  EXPECT_EQ(site_.state(last_), State::kAsking);
  site_.cut.erase(site_.cut.begin());
  site_.tick(last_);
  EXPECT_EQ(site_.state(last_), State::kLearning);
}

TEST_P(AfterQuarantine, TheBoundsNeedAQuorumOfWitnesses) {
  site_.start_all();
  site_.wipe(last_);
  site_.start(last_);
  while (site_.state(last_) != State::kLearning) ASSERT_TRUE(site_.step());
  leave_too_few_peers();
  site_.lose_patience(last_);
  site_.stand(last_, 0, 100 * kInterval);
  EXPECT_FALSE(site_.own(last_).bounded());
  EXPECT_EQ(site_.state(last_), State::kLearning);
  site_.cut.erase(site_.cut.begin());
  site_.tick(last_);
  EXPECT_EQ(site_.state(last_), State::kVoting);
}

// The first peers that answer have missed the last runs.
TEST_P(AfterQuarantine, TheNewMemoryBeginsAboveEveryIncarnationThatHasVoted) {
  site_.start_all();
  for (ServerIndex peer = 0; peer + site_.quorums().quorum() <= last_; ++peer) {
    site_.cut.insert({peer, last_});
  }
  for (int runs = 0; runs < 5; ++runs) {
    restart(site_, last_);
    site_.declare_awaited_gone(last_);
    ASSERT_EQ(site_.state(last_), State::kVoting);
  }
  const std::uint64_t voted = site_.own(last_).life().incarnation();
  site_.cut.clear();
  site_.wipe(last_);
  site_.start(last_);
  while (site_.state(last_) != State::kLearning) ASSERT_TRUE(site_.step());
  EXPECT_GT(site_.own(last_).life().since(), voted);
}

// Nobody refuses this copy, because nobody has received the votes that it lacks.
TEST_P(AfterQuarantine, ACopyFromAnEarlierRecoveryGetsNewBounds) {
  site_.start_all();
  site_.wipe(last_);
  restart(site_, last_);
  ASSERT_TRUE(site_.own(last_).bounded());
  const std::uint64_t since = site_.own(last_).life().since();
  site_.stop(last_);
  for (const ServerIndex server : site_.all_but(last_)) site_.stand(server, 0, 20 * kInterval);
  site_.stand(last_, 0, 20 * kInterval);
  site_.declare_copy(last_);
  restart(site_, last_);
  EXPECT_EQ(site_.state(last_), State::kLearning);
  EXPECT_GT(site_.own(last_).life().since(), since);
  EXPECT_EQ(site_.own(last_).stable_bound(), 24 * kInterval);
}

INSTANTIATE_TEST_SUITE_P(Sites, AfterQuarantine,
                         ::testing::Values(Quorums{4, 1, true}, Quorums{7, 2, true},
                                           Quorums{3, 1, false}, Quorums{5, 2, false}),
                         [](const auto& one) {
                           return (one.param.byzantine ? "Pbft" : "Paxos") +
                                  std::to_string(one.param.peers);
                         });

// --- peers that have confirmed each other on old copies

// Three servers of four go back together, while server 3 is cut off.
class Outvoted : public ::testing::Test {
 protected:
  Outvoted() {
    site_.start_all();
    const std::vector<Disk> copies = {site_.disk(0), site_.disk(1), site_.disk(2)};
    for (ServerIndex server = 0; server < 3; ++server) {
      for (int votes = 0; votes < 20; ++votes) site_.vote(server, site_.all_but(server));
    }
    site_.cut = {{0, 3}, {1, 3}, {2, 3}};
    for (ServerIndex server = 0; server < 3; ++server) site_.put_disk(server, copies[server]);
    for (ServerIndex server = 0; server < 3; ++server) site_.start(server);
    site_.run();
  }

  Site site_{4, 1, true};
};

TEST_F(Outvoted, IsAServerWhoseSiteHasNoQuorumWithoutTheCopies) {
  (void)site_.heard_by(0, {3});
  EXPECT_FALSE(site_.at(3).is_outvoted()) << "one peer may lie";
  (void)site_.heard_by(1, {3});
  EXPECT_TRUE(site_.at(3).is_outvoted());
}

TEST_F(Outvoted, IsNoServerWhosePeersOnlyAsk) {
  site_.cut.clear();
  for (ServerIndex server = 0; server < 3; ++server) site_.tick(server);
  EXPECT_FALSE(site_.at(3).is_outvoted());
}

TEST_F(Outvoted, IsAServerThatMeetsTheCopiesHoweverLongTheyHaveRun) {
  for (ServerIndex server = 0; server < 3; ++server) {
    for (int votes = 0; votes < 200; ++votes) site_.vote(server, {(server + 1) % 3});
  }
  site_.cut.clear();
  for (ServerIndex server = 0; server < 3; ++server) site_.vote(server, {3});
  site_.run();
  EXPECT_TRUE(site_.at(3).is_outvoted());
}

TEST(NotOutvoted, IsAServerWhosePeersHaveRestartedWithoutIt) {
  Site site(4, 1, true);
  site.start_all();
  for (ServerIndex server = 0; server < 3; ++server) site.vote(server, site.all_but(server));
  site.cut = {{0, 3}, {1, 3}, {2, 3}};
  for (ServerIndex runs = 0; runs < 6; ++runs) restart(site, runs % 3);
  site.cut.clear();
  for (ServerIndex server = 0; server < 3; ++server) site.vote(server, {3});
  site.run();
  EXPECT_TRUE(site.at(3).peers().outdated_voters().empty());
}

}  // namespace
}  // namespace steward::ordering
