#include "protocol/site/backlog.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "protocol/site/counters.h"
#include "protocol/site/testing/sites.h"
#include "protocol/site/wide_agreement.h"

namespace steward::site {
namespace {

class MapOfRecords final : public BacklogStore {
 public:
  std::optional<Bytes> get(BytesView name) const override {
    const auto found = records_.find(Bytes(name));
    return found == records_.end() ? std::nullopt : std::optional(found->second);
  }
  void put(BytesView name, BytesView value) override { records_[Bytes(name)] = value; }
  void clear() override { *this = MapOfRecords(); }
  std::uint64_t bytes() const override {
    std::uint64_t sum = other_bytes;
    for (const auto& [name, value] : records_) sum += value.size();
    return sum;
  }

  std::uint64_t other_bytes = 0;  // It stands for large records.

 private:
  std::map<Bytes, Bytes> records_;
};

struct ApplicationWithBacklog : testing::RecordingApplication {
  BacklogStore* backlog() override { return &records; }
  MapOfRecords records;
};

// The backlog is driven through its owner, so that the real core executes it. Its site is the last
// one, and fetches the state at kWanted. The parameter says whether both are saved and loaded after
// each batch of events, which must change nothing.
class BacklogCase : public ::testing::TestWithParam<bool> {
 protected:
  using Body = wire::AgreementMessage;
  static constexpr Sequence kInterval = 8;
  static constexpr Sequence kWanted = 3 * kInterval;
  static constexpr Sequence kFirst = kWanted + 1;

  explicit BacklogCase(WideProtocol wide, bool has_executors = false)
      : is_pbft_(wide == WideProtocol::kPbft),
        self_(is_pbft_ ? 3 : 2),
        config_(testing::cluster(self_ + 1, 4, LocalProtocol::kPbft, wide)) {
    if (has_executors) config_.sites[self_].executors.resize(3);
    construct();
    show_checkpoint(1, kWanted);
  }

  wire::BatchPtr batch_at(Sequence sequence) const {
    return wire::make_batch({std::to_string(sequence) + Bytes(padding_, 'x')});
  }
  testing::RecordingApplication state_at(Sequence sequence) const {
    testing::RecordingApplication state;
    for (Sequence n = 1; n <= sequence; ++n) state.execute(n, batch_at(n));
    return state;
  }

  // These take the message into the present batch of events.
  void receive(SiteId from, const Body& body, const wire::BatchPtr& batch = nullptr) {
    wire::SiteData data;
    data.set_site(from);
    wire::Leaf& leaf = *data.add_leaves();
    leaf.set_body(body.SerializeAsString());
    if (batch) leaf.set_attachment(batch->encoded);
    wide_->on_message(data, leaf, out_);
  }
  template <class Ballot>
  static void fill(Ballot& ballot, View view, Sequence sequence, const wire::BatchPtr& batch) {
    ballot.set_view(view);
    ballot.set_sequence(sequence);
    ballot.set_digest(batch->digest.str());
  }
  void propose(SiteId from, Sequence sequence, View view = 0, wire::BatchPtr batch = nullptr) {
    if (!batch) batch = batch_at(sequence);
    Body body;
    if (is_pbft_) fill(*body.mutable_pre_prepare(), view, sequence, batch);
    if (!is_pbft_) fill(*body.mutable_proposal(), view, sequence, batch);
    receive(from, body, batch);
  }
  void vote(SiteId from, Sequence sequence, View view = 0, wire::BatchPtr batch = nullptr) {
    if (!batch) batch = batch_at(sequence);
    Body body;
    if (is_pbft_) fill(*body.mutable_commit(), view, sequence, batch);
    if (!is_pbft_) fill(*body.mutable_accept(), view, sequence, batch);
    receive(from, body);
  }
  void show_committed(SiteId from, Sequence sequence) {
    Body body;
    fill(*body.mutable_committed(), 0, sequence, batch_at(sequence));
    receive(from, body, batch_at(sequence));
  }
  void vote_for_checkpoint(SiteId from, Sequence sequence) {
    Body body;
    body.mutable_checkpoint()->set_sequence(sequence);
    body.mutable_checkpoint()->set_digest(state_at(sequence).checkpoint().str());
    receive(from, body);
  }

  // These are whole batches of events.
  void order(Sequence first, Sequence last, bool with_checkpoints = true) {
    for (Sequence n = first; n <= last; ++n) {
      propose(0, n);
      for (SiteId site = is_pbft_ ? 0 : 1; site < self_; ++site) {
        vote(site, n);
        if (is_pbft_ && with_checkpoints && n % kInterval == 0) vote_for_checkpoint(site, n);
      }
    }
    finish_batch();
  }
  void show_checkpoint(SiteId from, Sequence sequence) {
    Body body;
    body.mutable_stable_checkpoint()->set_sequence(sequence);
    body.mutable_stable_checkpoint()->set_digest(state_at(sequence).checkpoint().str());
    receive(from, body);
    finish_batch();
  }
  void tick(int times = 1) {
    for (int i = 0; i < times; ++i) {
      wide_->on_backlog_timer(out_);
      finish_batch();
    }
  }
  void install() {
    application_.hold(state_at(wanted()));
    (void)wide_->on_state_vote(SiteVote::kStateHeld, out_);
    finish_batch();
  }
  void finish_batch() {
    has_ended_ = wide_->catch_up(out_);
    wide_->finish_batch(out_);
    for (const SiteLinks::Output& output : links_.take_outputs()) {
      links_.push(output, out_);
      Body body;
      if (output.message.type != wire::LEAF_MESSAGE) continue;
      ASSERT_TRUE(body.ParseFromString(output.message.body));
      sent_.emplace_back(output.destination, std::move(body));
    }
    if (GetParam()) {
      ASSERT_TRUE(load(save()));
    }
  }

  struct Snapshot {
    wire::MachinePage machine;
    std::map<PageKey, Bytes> pages;
  };
  Snapshot save() {
    Snapshot snapshot;
    PageChanges changes;
    wanted_->collect(snapshot.machine);
    wide_->collect(snapshot.machine, changes, 0, kPages);
    for (const auto& [key, content] : changes) {
      if (content) snapshot.pages[key] = *content;
    }
    return snapshot;
  }
  bool load(const Snapshot& snapshot) {
    construct();
    return wanted_->load(snapshot.machine) &&
           wide_->load(snapshot.machine, snapshot.pages, 0, kPages);
  }

  const Backlog& backlog() const { return wide_->backlog(); }
  Sequence wanted() const { return wanted_->target().value().certificate.sequence(); }
  Sequence executed() const { return application_.executed().size(); }
  // Each question is a site, and the last batch that this one claims to have. The site must have
  // sent nothing else.
  using Questions = std::vector<std::pair<SiteId, Sequence>>;
  Questions take_questions() {
    Questions questions;
    for (const auto& [to, body] : std::exchange(sent_, {})) {
      EXPECT_TRUE(body.has_status());
      questions.emplace_back(to, body.status().committed());
    }
    return questions;
  }
  void expect_to_execute_up_to(Sequence last) {
    install();
    for (int i = 0; i < 10 && backlog().is_active(); ++i) finish_batch();
    EXPECT_TRUE(has_ended_);
    EXPECT_EQ(application_.executed(), state_at(last).executed());
    EXPECT_EQ(backlog().bytes(), 0U);
  }

  const bool is_pbft_;
  const SiteId self_;
  ClusterConfig config_;
  std::size_t padding_ = 0;
  ApplicationWithBacklog application_;
  metrics::Counters rejections_;
  LmOutputs out_;
  MachineTimers timers_;
  SiteMemory memory_{self_, config_.quorums(), kInterval};
  SiteLinks links_{config_, self_, memory_, timers_, rejections_};
  std::optional<WantedState> wanted_;
  std::optional<WideAgreement> wide_;
  std::vector<std::pair<SiteId, Body>> sent_;
  bool has_ended_ = false;  // in the last batch of events

 private:
  static constexpr PageKey kPages = 1000;

  void construct() {
    wanted_.emplace(self_, kInterval, application_, timers_, rejections_);
    wide_.emplace(config_, self_, application_, memory_, timers_, links_, *wanted_, rejections_);
  }
};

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
