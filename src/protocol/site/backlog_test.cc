#include "protocol/site/backlog.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/site/counters.h"
#include "protocol/site/testing/backlog_case.h"

namespace steward::site {
namespace {

class PaxosBacklog : public BacklogCase {
 protected:
  PaxosBacklog() : BacklogCase(WideProtocol::kPaxos) {}
};
class PbftBacklog : public BacklogCase {
 protected:
  PbftBacklog() : BacklogCase(WideProtocol::kPbft) {}
};
INSTANTIATE_TEST_SUITE_P(Reloads, PaxosBacklog, ::testing::Bool());
INSTANTIATE_TEST_SUITE_P(Reloads, PbftBacklog, ::testing::Bool());

// --- following

TEST_P(PaxosBacklog, KeepsTheBatchesWithoutAVoteAndExecutesThemAfterTheState) {
  EXPECT_EQ(take_questions(), (Questions{{1, kWanted}})) << "the leader site comes last";
  order(kFirst, kWanted + 40);
  EXPECT_EQ(backlog().followed(), kWanted + 40);
  EXPECT_EQ(executed(), 0U);
  EXPECT_TRUE(wide_->is_held());
  EXPECT_EQ(take_questions(), Questions());
  expect_to_execute_up_to(kWanted + 40);
  EXPECT_FALSE(wide_->is_held());
  EXPECT_FALSE(timers_.is_armed(kBacklogTimer));
}

TEST_P(PaxosBacklog, CountsTheProposalAsItsSendersOnlyVote) {
  propose(0, kFirst);
  vote(0, kFirst);
  EXPECT_EQ(backlog().followed(), kWanted);
  vote(1, kFirst);
  EXPECT_EQ(backlog().followed(), kFirst);
}

TEST_P(PaxosBacklog, CountsOnlyVotesOfOneViewForOneBatch) {
  propose(0, kFirst, 0, wire::make_batch({"never chosen"}));
  vote(1, kFirst, 0);
  EXPECT_EQ(backlog().followed(), kWanted);
  propose(0, kFirst, 3);
  EXPECT_EQ(backlog().followed(), kWanted);
  vote(1, kFirst, 3);
  finish_batch();
  expect_to_execute_up_to(kFirst);
}

TEST_P(PaxosBacklog, ALateMessageDoesNotChangeACommittedBatch) {
  order(kFirst, kFirst);
  propose(0, kFirst, 3, wire::make_batch({"other"}));
  vote(1, kFirst, 3, wire::make_batch({"other"}));
  finish_batch();
  expect_to_execute_up_to(kFirst);
}

TEST_P(PaxosBacklog, TakesMessagesInAnyOrderAndWaitsAtAGap) {
  order(kFirst + 2, kFirst + 5);
  vote(1, kFirst);
  propose(0, kFirst);
  finish_batch();
  EXPECT_EQ(backlog().followed(), kFirst);
  show_committed(1, kFirst + 1);
  finish_batch();
  expect_to_execute_up_to(kFirst + 5);
}

TEST_P(PbftBacklog, NeedsAQuorumOfCommitsAndTheBatchThatTheyName) {
  const wire::BatchPtr other = wire::make_batch({"shown to this site alone"});
  propose(0, kFirst, 0, other);
  vote(0, kFirst, 0, other);
  for (const SiteId site : {1U, 2U, self_}) vote(site, kFirst);
  propose(1, kFirst);
  finish_batch();
  EXPECT_EQ(backlog().followed(), kWanted);
  vote(0, kFirst);
  finish_batch();
  expect_to_execute_up_to(kFirst);
}

TEST_P(PbftBacklog, RefusesAFloodButAlwaysTakesTheNextBatch) {
  Snapshot snapshot = save();
  snapshot.machine.mutable_backlog()->set_unproven_bytes(0, Backlog::kMaxUnprovenBytes);
  ASSERT_TRUE(load(snapshot));
  propose(0, 1'000'000);
  finish_batch();
  const std::uint64_t at_the_limit = backlog().bytes();
  EXPECT_GT(at_the_limit, 0U);
  propose(0, 1'000'001);
  EXPECT_EQ(backlog().bytes(), at_the_limit);
  vote(1, kFirst + 1);
  EXPECT_GT(backlog().bytes(), at_the_limit);

  // A committed batch makes room again.
  order(kFirst, kFirst);
  EXPECT_EQ(backlog().followed(), kFirst);
  const std::uint64_t before = backlog().bytes();
  propose(0, 1'000'001);
  EXPECT_GT(backlog().bytes(), before);
}

// --- asking

TEST_P(PaxosBacklog, EndsAlthoughTheLeaderSitesLinkStaysBehindTheVotes) {
  constexpr Sequence kLag = 40;
  for (Sequence n = kFirst; n <= kWanted + kLag; ++n) vote(1, n);
  install();
  Sequence last = kWanted;
  while (backlog().is_active() && last < kWanted + 100) {
    propose(0, ++last);
    vote(1, last + kLag);
    tick();
  }
  EXPECT_GT(last, kFirst) << "it did not wait for the link at all";
  EXPECT_FALSE(backlog().is_active());
  EXPECT_EQ(executed(), last);
}

TEST_P(PbftBacklog, LastsUntilTheVotesOfTheOthersFitIntoTheWindowOfTheCore) {
  ASSERT_GT(config_.ordering.wide_window, kInterval);
  for (const SiteId site : {1U, 2U}) vote(site, kFirst + kInterval + 1);
  install();
  EXPECT_TRUE(backlog().is_active());
  order(kFirst, kFirst);
  EXPECT_TRUE(has_ended_);
}

TEST_P(PbftBacklog, KeepsItsVotesIfTheCoreCouldOnlyAskForANewerState) {
  const Sequence later = kWanted + 3 * kInterval;
  for (const SiteId site : {0U, 1U, 2U}) vote(site, later + 1);
  install();
  show_checkpoint(1, later);
  tick(9);
  ASSERT_TRUE(backlog().is_active());
  propose(0, later + 1);
  expect_to_execute_up_to(later + 1);
}

TEST_P(PaxosBacklog, LeavesTheCoreInTheViewOfItsLastBatch) {
  propose(1, kFirst, 1);
  vote(0, kFirst, 1);
  expect_to_execute_up_to(kFirst);
  EXPECT_EQ(wide_->progress().installed, 1U);
}

TEST_P(PbftBacklog, AsksForTheProofOfALaterViewAsSoonAsItHasTheState) {
  propose(1, kFirst, 1);
  for (const SiteId site : {0U, 1U, 2U}) vote(site, kFirst, 1);
  finish_batch();
  (void)take_questions();
  install();
  ASSERT_EQ(sent_.size(), 1U);
  const wire::Status& question = sent_[0].second.status();
  EXPECT_EQ(question.view(), 0U);
  EXPECT_EQ(question.committed(), kFirst);
  EXPECT_TRUE(question.has_missed());
}

TEST_P(PaxosBacklog, AsksOneSiteAfterTheOtherWhileNoBatchComes) {
  (void)take_questions();
  tick(3);
  order(kFirst, kFirst);
  tick(3);
  EXPECT_EQ(take_questions(), Questions());
  tick(5);
  EXPECT_EQ(take_questions(), (Questions{{0, kFirst}, {1, kFirst}}));
}

TEST_P(PaxosBacklog, AsksForTheRestOfAnAnswerUnlessTheLeaderSiteIsStillSendingIt) {
  (void)take_questions();
  Body more;
  more.mutable_status()->set_committed(kWanted + 100);
  const auto questions_after_status_of = [&](SiteId site) {
    receive(site, more);
    finish_batch();
    return take_questions();
  };
  show_committed(1, kFirst);
  EXPECT_EQ(questions_after_status_of(0), Questions());
  EXPECT_EQ(questions_after_status_of(1), (Questions{{1, kFirst}}));
  vote(1, kFirst + 9);
  propose(0, kFirst);
  EXPECT_EQ(questions_after_status_of(1), Questions());
  propose(0, kFirst + 9);
  EXPECT_EQ(questions_after_status_of(1), (Questions{{1, kFirst}}));
}

TEST_P(PbftBacklog, AsksDespiteATrickleWhenEnoughSitesVoteFarAhead) {
  (void)take_questions();
  for (const SiteId site : {1U, 2U}) {
    vote(site, kFirst + 10 + 2 * Sequence{config_.ordering.wide_window});
    for (int i = 0; i < 4; ++i) {
      order(backlog().followed() + 1, backlog().followed() + 1);
      tick();
    }
    EXPECT_EQ(take_questions().size(), site - 1);
  }
}

TEST_P(PaxosBacklog, TurnsToALaterCheckpointAtAGapAndKeepsTheBatchesAfterIt) {
  const Sequence later = kWanted + kInterval;
  order(later + 1, later + 3);
  show_checkpoint(0, later);
  tick(8);
  EXPECT_EQ(wanted(), kWanted);
  tick();
  EXPECT_EQ(wanted(), later);
  EXPECT_EQ(backlog().followed(), later + 3);

  show_checkpoint(0, later + kInterval);
  tick(16);
  EXPECT_EQ(wanted(), later);
  tick();
  expect_to_execute_up_to(later + kInterval);
}

TEST_P(PbftBacklog, TurnsToALaterCheckpointAsSoonAsAllOthersLackTheBatch) {
  for (int refusals = 0; refusals < 3; ++refusals, tick()) {
    ASSERT_EQ(wanted(), kWanted);
    const SiteId asked = take_questions().at(0).first;
    for (int copy = 0; copy < 3; ++copy) show_checkpoint(asked, kWanted + kInterval);
  }
  EXPECT_EQ(wanted(), kWanted + kInterval);
}

TEST_P(PaxosBacklog, KeepsItsStateWhileTheOthersAreIdle) {
  order(kFirst, kWanted + kInterval);
  show_checkpoint(0, kWanted + kInterval);
  tick(20);
  EXPECT_EQ(wanted(), kWanted);
}

TEST_P(PaxosBacklog, EndsWhenNobodyGivesTheState) {
  order(kFirst, kFirst + 3);
  EXPECT_TRUE(wide_->on_state_vote(SiteVote::kStateGone, out_));
  finish_batch();
  EXPECT_FALSE(wide_->is_held());
  EXPECT_EQ(backlog().bytes(), 0U);
  show_checkpoint(0, kWanted + kInterval);
  expect_to_execute_up_to(kWanted + kInterval);
}

// --- replaying

TEST_P(PaxosBacklog, EachBatchOfEventsExecutesWhatItBringsAndSixtyFourBatchesMore) {
  order(kFirst, kWanted + 200);
  (void)take_questions();
  install();
  EXPECT_EQ(executed(), kWanted + 64);
  EXPECT_TRUE(timers_.is_armed(kReplayTimer));
  order(kWanted + 201, kWanted + 300);
  EXPECT_EQ(executed(), kWanted + 64 + 100 + 64);
  EXPECT_TRUE(wide_->is_held());
  finish_batch();
  finish_batch();
  EXPECT_TRUE(has_ended_);
  EXPECT_EQ(executed(), kWanted + 300);
  EXPECT_FALSE(timers_.is_armed(kReplayTimer));
}

TEST_P(PaxosBacklog, ExecutesFewerBatchesAtOnceIfTheyAreLarge) {
  padding_ = 100 << 10;
  order(kFirst, kWanted + 5);
  install();
  EXPECT_EQ(executed(), kWanted + 3);
}

TEST_P(PbftBacklog, MovesTheWindowOfTheCoreWithTheStoredVotesForCheckpoints) {
  order(kFirst, kWanted + 10 * kInterval);
  expect_to_execute_up_to(kWanted + 10 * kInterval);
  EXPECT_EQ(wide_->progress().stable, kWanted + 10 * kInterval);
}

TEST_P(PbftBacklog, MovesTheWindowWithCertificatesInPlaceOfVotes) {
  order(kFirst, kWanted + 4 * kInterval, /*with_checkpoints=*/false);
  show_checkpoint(1, kWanted + 2 * kInterval);
  expect_to_execute_up_to(kWanted + 4 * kInterval);
}

TEST_P(PbftBacklog, GivesTheCoreVotesForACheckpointThatItHasReplayedAlready) {
  const Sequence checkpoint = kWanted + 64;
  order(kFirst, checkpoint - 1);
  order(checkpoint, checkpoint + kInterval, /*with_checkpoints=*/false);
  install();
  ASSERT_EQ(executed(), checkpoint);
  for (const SiteId site : {0U, 1U}) vote_for_checkpoint(site, checkpoint);
  EXPECT_EQ(wide_->progress().stable, checkpoint);
}

TEST_P(PbftBacklog, EndsAtTheEndOfTheWindowIfNoCheckpointBecomesStable) {
  order(kFirst, kWanted + 4 * kInterval, /*with_checkpoints=*/false);
  expect_to_execute_up_to(kWanted + 2 * kInterval);
}

TEST_P(PaxosBacklog, RefusesASnapshotWithAnotherNumberOfSites) {
  Snapshot snapshot = save();
  snapshot.machine.mutable_backlog()->add_highest_vote(0);
  EXPECT_FALSE(load(snapshot));
}

TEST_P(PaxosBacklog, DoesNotBeginInVersion7) {
  expect_to_execute_up_to(kWanted);
  application_.set_rules(7);
  show_checkpoint(1, 2 * kWanted);
  EXPECT_EQ(wanted(), 2 * kWanted);
  EXPECT_FALSE(backlog().is_active());
}

// --- while another site is silent

// The leader site has shown the checkpoint, and site 1, which is asked first, has not spoken.
template <WideProtocol Wide>
class BacklogAfterSilence : public BacklogCase {
 protected:
  BacklogAfterSilence() : BacklogCase(Wide, false, 0) {
    EXPECT_EQ(take_questions(), (Questions{{1, kWanted}}));
  }
  Questions questions_after_answer_of(SiteId site) {
    show_committed(site, kFirst);
    Body more;
    more.mutable_status()->set_committed(kWanted + 100);
    receive(site, more);
    finish_batch();
    return take_questions();
  }
};
using PaxosSilence = BacklogAfterSilence<WideProtocol::kPaxos>;
using PbftSilence = BacklogAfterSilence<WideProtocol::kPbft>;
INSTANTIATE_TEST_SUITE_P(Reloads, PaxosSilence, ::testing::Bool());
INSTANTIATE_TEST_SUITE_P(Reloads, PbftSilence, ::testing::Bool());

TEST_P(PaxosSilence, TheLeaderSiteIsAskedAtTheNextTickIfNoOtherSpeaks) {
  tick();
  EXPECT_EQ(take_questions(), (Questions{{0, kWanted}}));
  tick(2);
  EXPECT_EQ(take_questions(), Questions());
}

TEST_P(PaxosSilence, TheLeaderSiteIsAskedForTheRestAlthoughItProposes) {
  tick();
  (void)take_questions();
  propose(0, kFirst + 9);
  EXPECT_EQ(questions_after_answer_of(0), (Questions{{0, kFirst}}));
}

TEST_P(PaxosSilence, ASlowSiteGetsItsTurnBack) {
  tick();
  (void)take_questions();
  EXPECT_EQ(questions_after_answer_of(1), (Questions{{1, kFirst}}));
  EXPECT_EQ(questions_after_answer_of(0), Questions());
}

TEST_P(PbftSilence, AnotherSiteIsAskedAtTheNextTick) {
  vote(2, kFirst + 9);
  tick();
  EXPECT_EQ(take_questions(), (Questions{{2, kWanted}}));
  tick(Backlog::kFirstPatience - 1);
  EXPECT_EQ(take_questions(), Questions());
}

TEST_P(PbftSilence, ALaterSiteDoesNotTakeTheTurnFromAnEarlierOne) {
  tick(2);
  EXPECT_EQ(take_questions(), (Questions{{2, kWanted}, {0, kWanted}}));
  EXPECT_EQ(questions_after_answer_of(1), (Questions{{1, kFirst}}));
  EXPECT_EQ(questions_after_answer_of(2), Questions());
}

TEST_P(PbftSilence, ASiteThatWasNotAskedDoesNotTakeTheTurn) {
  EXPECT_EQ(questions_after_answer_of(2), Questions());
}

TEST_P(PbftSilence, CostsTheWholeWaitInVersion8) {
  application_.set_rules(8);
  Snapshot snapshot = save();
  snapshot.machine.mutable_backlog()->clear_heard();
  snapshot.machine.mutable_backlog()->clear_asked_for();
  ASSERT_TRUE(load(snapshot));
  vote(2, kFirst + 9);
  tick(3);
  EXPECT_EQ(take_questions(), Questions());
  EXPECT_EQ(save().machine.backlog().heard_size(), 0);
}

TEST_P(PbftSilence, BeginsToCountWhenTheClusterIsRaisedToVersion9) {
  application_.set_rules(8);
  Snapshot snapshot = save();
  snapshot.machine.mutable_backlog()->clear_heard();
  snapshot.machine.mutable_backlog()->clear_asked_for();
  ASSERT_TRUE(load(snapshot));
  vote(1, kFirst + 9);
  tick(2);
  EXPECT_EQ(take_questions(), Questions());

  application_.set_rules(9);
  vote(2, kFirst + 9);
  tick();
  EXPECT_EQ(take_questions(), (Questions{{2, kWanted}})) << "site 1 spoke only before the raise";
  EXPECT_EQ(questions_after_answer_of(1), (Questions{{1, kFirst}}));
  order(kFirst + 1, kFirst + 9);
  expect_to_execute_up_to(kFirst + 9);
}

// --- in a site with trusted nodes

class BacklogOfNodes : public BacklogCase {
 protected:
  explicit BacklogOfNodes(WideProtocol wide = WideProtocol::kPaxos) : BacklogCase(wide, true) {}

  void confirm(Sequence checkpoint) {
    wire::TimerExpired said;
    said.set_digest(state_at(checkpoint).checkpoint().str());
    wire::SignedHeader proof;
    proof.set_body(said.SerializeAsString());
    wire::LmTimeout vote;
    vote.set_generation(checkpoint);
    vote.add_proofs(proof.SerializeAsString());
    ASSERT_TRUE(wide_->awaits_digest(checkpoint));
    wide_->on_digest_vote(vote, out_);
    finish_batch();
  }
  void expect_replay_to_follow_the_executors() {
    order(kFirst, kWanted + 5 * kInterval - 1);
    install();
    for (Sequence n = kWanted + kInterval; n <= kWanted + 3 * kInterval; n += kInterval) {
      finish_batch();
      ASSERT_TRUE(backlog().is_active());
      EXPECT_EQ(executed(), n + kInterval);
      EXPECT_FALSE(timers_.is_armed(kReplayTimer));
      confirm(n);
    }
    EXPECT_TRUE(has_ended_);
    EXPECT_EQ(application_.executed(), state_at(kWanted + 5 * kInterval - 1).executed());
    EXPECT_FALSE(timers_.is_armed(kExecutorsTimer));
  }
};
class PbftBacklogOfNodes : public BacklogOfNodes {
 protected:
  PbftBacklogOfNodes() : BacklogOfNodes(WideProtocol::kPbft) {}
};
INSTANTIATE_TEST_SUITE_P(Reloads, BacklogOfNodes, ::testing::Bool());
INSTANTIATE_TEST_SUITE_P(Reloads, PbftBacklogOfNodes, ::testing::Bool());

TEST_P(BacklogOfNodes, WaitsForTheExecutors) { expect_replay_to_follow_the_executors(); }
TEST_P(PbftBacklogOfNodes, WaitsForTheExecutors) { expect_replay_to_follow_the_executors(); }

TEST_P(BacklogOfNodes, EndsOnlyIfTheExecutorsConfirmNothingForAWholeTimeout) {
  order(kFirst, kWanted + 5 * kInterval);
  install();
  const auto generation = std::ranges::find(out_.timers, kExecutorsTimer, &LmTimerArm::timer);
  ASSERT_NE(generation, out_.timers.end());
  const std::uint64_t first = generation->generation;
  tick();
  EXPECT_TRUE(timers_.is_armed(kExecutorsTimer, first));
  confirm(kWanted + kInterval);
  EXPECT_FALSE(timers_.is_armed(kExecutorsTimer, first));
  ASSERT_TRUE(timers_.is_armed(kExecutorsTimer));
  EXPECT_TRUE(wide_->on_executors_timer());
  EXPECT_FALSE(wide_->is_held());
  EXPECT_EQ(backlog().bytes(), 0U);
}

TEST_P(BacklogOfNodes, BeginsAgainWhenItIsFullAndTurnsToANewerState) {
  order(kFirst, kWanted + kInterval);
  application_.records.other_bytes = Backlog::kMaxBytesInMemory;
  finish_batch();
  EXPECT_EQ(backlog().bytes(), 0U);
  EXPECT_EQ(backlog().followed(), kWanted);
  order(kFirst + kInterval, kFirst + 2 * kInterval);
  show_checkpoint(1, kWanted + 2 * kInterval);
  for (int i = 0; i < 200 && wanted() == kWanted; ++i) tick();
  expect_to_execute_up_to(kFirst + 2 * kInterval);
}

}  // namespace
}  // namespace steward::site
