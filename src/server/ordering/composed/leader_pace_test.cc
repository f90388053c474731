#include "server/ordering/composed/leader_pace.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

// Server 0 leads, and one client's update has just arrived at server 1.
class LeaderPaceTest : public PacePartTest {
 protected:
  LeaderPaceTest() : PacePartTest({0, 1}, three_sites_with_long_log()) { enqueue(update(1)); }

  void on_timer(step::TimerClass timer_class) override {
    if (timer_class == step::TimerClass::kLeaderPace) pace_.on_timer();
  }
  void finish_step() override {
    leaves_ = pace_.finish_step(now_);
    for (const auto& [to, message] : take_pace()) {
      complains_ = complains_ || message.has_impatient();
      if (message.has_timeout()) shown_timeout_ = message.timeout();
      if (!message.has_echo() || !peers_answer_) continue;
      for (const ServerIndex peer : {2U, 3U}) answer_echo({0, peer}, message.echo().id());
    }
  }

  void order(const site::LmOutputs& outputs) {
    ++now_.local.committed;
    for (const site::UpdateKey& key : outputs.updates) queue_.forget_update(key);
    pace_.on_ordered(outputs, now_);
  }
  // The leader takes this long for each of the client's next updates.
  void serve(int updates, Duration each, std::size_t bytes = 100) {
    for (int i = 0; i < updates; ++i) {
      run(each);
      site::LmOutputs outputs;
      outputs.updates = {key_of(update(session_))};
      outputs.update_bytes = {bytes};
      order(outputs);
      shared_.window.forget(outputs.updates[0]);
      enqueue(update(++session_));
    }
  }
  // The leader orders such a batch every 20 ms, and never the client's update.
  void overtake(const site::LmOutputs& outputs, Duration time) {
    for (; time > 0ms; time -= 20ms) {
      run(20ms);
      order(outputs);
    }
  }
  std::size_t full_batch() const { return local_batch_items(epoch_.cluster); }
  Duration debt() const { return debt_of(pace_); }

  ShownEvents shown_events_{queue_, box_};
  LeaderPace pace_{epoch_, queue_, shared_, shown_events_, box_};
  LeaderPace::Position now_{{}, true, true, true};
  std::uint64_t session_ = 1;
  bool peers_answer_ = true;
  bool complains_ = false;
  bool leaves_ = false;
  Bytes shown_timeout_;
};

TEST_F(LeaderPaceTest, ShowsAnEventAfter7BeatsAndChargesAfter16) {
  wire::LmTimeout timeout;
  timeout.set_timer(9);
  queue_.add_timeout(timeout);
  run(7 * kBeat - 1ms);
  EXPECT_TRUE(take_sent(wire::KIND_FORWARD).empty());
  run(3 * kBeat);
  const step::Outgoing shown = take_sent(wire::KIND_FORWARD).at(0);
  EXPECT_EQ(shown.to, box_.others());
  EXPECT_TRUE(body_of<wire::Forward>(shown).overdue());
  EXPECT_EQ(shown_timeout_, timeout.SerializeAsString());
  run(6 * kBeat + 1ms);
  EXPECT_EQ(debt(), 0ms);
  run(50 * kBeat);
  EXPECT_EQ(debt(), 50 * kBeat);
}

TEST_F(LeaderPaceTest, ExcusesThePauseBetweenProposalsBeyond6Beats) {
  queue_.forget_update(key_of(update(1)));
  time_proposals(12 * 26 * kBeat);
  enqueue(update(1));
  run(36 * kBeat);
  EXPECT_EQ(debt(), 0ms);
  run(51 * kBeat);  // The debt grows at each look, and those are three beats apart.
  EXPECT_EQ(debt(), 51 * kBeat);
}

// A Byzantine peer has kept these votes from the leader, which postpones what it is shown.
TEST_F(LeaderPaceTest, SpareVotesThatTheLeaderLacksCostItNoDebt) {
  const SpareEvents spare(epoch_.cluster, machine_, queue_, box_);
  queue_.forget_update(key_of(update(1)));
  commit_first_batch();
  for (std::uint64_t number = 1; number <= 16; ++number) enqueue(accept_of_site_1(number, 1));
  for (const Duration end = box_.now() + 5s; !queue_.empty() && box_.now() < end;) {
    run(1ms);
    std::vector<step::Outgoing> shown = take_sent(wire::KIND_SITE_DATA);
    if (shown.empty()) continue;
    run(spare_event_wait(epoch_.cluster.timeouts));
    std::ranges::move(take_sent(wire::KIND_SITE_DATA), std::back_inserter(shown));
    for (const step::Outgoing& one : shown) {
      queue_.forget_site_data(1, site::link_range(body_of<wire::SiteData>(one)).second + 1, 0);
    }
    order({});
  }
  EXPECT_TRUE(queue_.empty());
  EXPECT_EQ(debt() / 1ms, 0);
}

TEST_F(LeaderPaceTest, ShowsASpareVoteAfterOneWaitAndChargesAfterTwo) {
  const SpareEvents spare(epoch_.cluster, machine_, queue_, box_);
  const Duration wait = spare_event_wait(epoch_.cluster.timeouts);
  queue_.forget_update(key_of(update(1)));
  commit_first_batch();
  enqueue(accept_of_site_1(1, 1));
  run(wait + 6 * kBeat);
  EXPECT_TRUE(take_sent(wire::KIND_SITE_DATA).empty());
  run(4 * kBeat);
  EXPECT_FALSE(take_sent(wire::KIND_SITE_DATA).empty());
  run(wait + 6 * kBeat);
  EXPECT_EQ(debt(), 0ms);
  run(50 * kBeat);
  EXPECT_GT(debt(), 40 * kBeat);
}

TEST_F(LeaderPaceTest, ShowsAnUrgentVoteTogetherWithTheSpareOnesBeforeIt) {
  const SpareEvents spare(epoch_.cluster, machine_, queue_, box_);
  queue_.forget_update(key_of(update(1)));
  commit_first_batch();
  enqueue(accept_of_site_1(1, 1));
  enqueue(accept_of_site_1(2, 2));
  run(10 * kBeat);
  EXPECT_EQ(take_sent(wire::KIND_SITE_DATA).size(), 2U);
}

TEST_F(LeaderPaceTest, AnAcknowledgementThatBecomesUrgentGetsItsAllowance) {
  const SpareEvents spare(epoch_.cluster, machine_, queue_, box_);
  queue_.forget_update(key_of(update(1)));
  enqueue(acknowledgement_of_site_1(0));
  run(50 * kBeat);
  execute({site::testing::event_of_update(update(2, Bytes(40'000, 'x')).encoded)});
  run(12 * kBeat);
  EXPECT_EQ(debt(), 0ms);
  run(12 * kBeat);
  EXPECT_GT(debt(), 0ms);
}

TEST_F(LeaderPaceTest, ALeaderInDebtIsShownMoreThanTheHead) {
  for (std::uint64_t session = 2; session <= 20; ++session) enqueue(update(session));
  const auto most_shown = [this] {
    int most = 0;
    for (const step::Outgoing& message : take_sent(wire::KIND_FORWARD)) {
      most = std::max(most, body_of<wire::Forward>(message).updates_size());
    }
    return most;
  };
  run(100ms);
  EXPECT_EQ(most_shown(), 8);
  run(100ms);
  EXPECT_EQ(most_shown(), 20);
}

TEST_F(LeaderPaceTest, ProgressDoesNotSaveASlowLeaderButNobodyLeavesAlone) {
  serve(100, LeaderPace::kAllowance);
  EXPECT_EQ(debt(), 0ms);
  serve(25, 100ms);
  EXPECT_FALSE(complains_);
  serve(10, 100ms);
  EXPECT_TRUE(complains_);
  EXPECT_FALSE(leaves_);
  wire::Impatient agrees;
  agrees.set_agrees(true);
  for (const ServerIndex peer : {2U, 3U}) shared_.impatience.on_message(peer, agrees);
  run(1ms);
  EXPECT_TRUE(leaves_);

  now_.local.view = now_.local.installed = now_.local.leader = 2;
  run(LeaderPace::kAllowance);
  EXPECT_FALSE(leaves_);
  EXPECT_EQ(debt(), 0ms);
  EXPECT_EQ(shared_status().replaced().at(0).server(), 0U);
}

// Server 2 is Byzantine, and server 3 agrees with it only because it has left the view.
TEST_F(LeaderPaceTest, ALeaderIsNotCountedAsSlowOnTheWordOfOthers) {
  serve(10, LeaderPace::kAllowance);
  wire::Impatient agrees;
  agrees.set_agrees(true);
  for (const ServerIndex peer : {2U, 3U}) shared_.impatience.on_message(peer, agrees);
  run(1ms);
  EXPECT_TRUE(leaves_);
  now_.local.view = now_.local.installed = now_.local.leader = 2;
  run(1ms);
  EXPECT_EQ(shared_status().replaced_size(), 0);
}

TEST_F(LeaderPaceTest, FullBatchesExcuseAWaitUntilTheFairnessTimeout) {
  site::LmOutputs full;
  full.taken.resize(full_batch());
  overtake(full, epoch_.cluster.timeouts.fair - 100ms);
  EXPECT_EQ(debt(), 0ms);
  overtake(full, 200ms);
  EXPECT_TRUE(complains_);
}

TEST_F(LeaderPaceTest, PaddingExcusesNothing) {
  site::LmOutputs padded;
  padded.repeated.resize(full_batch());
  overtake(padded, 2200ms);
  EXPECT_TRUE(complains_);
}

TEST_F(LeaderPaceTest, FullBatchesOfAFavouredClientExcuseNoShownUpdate) {
  site::LmOutputs unfair;
  unfair.updates.assign(full_batch(), {"favourite", 1, 1});
  unfair.update_bytes.assign(full_batch(), 10);
  overtake(unfair, 100ms);
  EXPECT_EQ(debt(), 0ms);
  overtake(unfair, 2400ms);
  EXPECT_TRUE(complains_);
}

TEST_F(LeaderPaceTest, ALargeBatchRefundsOnlyItsOwnDelay) {
  serve(1, 200ms, 1 << 20);
  EXPECT_EQ(debt(), 0ms);
  serve(1, 200ms);
  serve(1, 10ms, 1 << 20);
  EXPECT_GT(debt(), 150ms);
}

TEST_F(LeaderPaceTest, DoesNotTimeAnUpdateForWhichTheWindowMayLackRoom) {
  site::LmOutputs large;
  large.updates = {key_of(update(1)), key_of(update(2))};
  large.update_bytes = {site::UpdateWindow::kOwnBytes, 4 << 20};
  order(large);
  enqueue(update(3));
  run(1s);
  shared_.window.forget(large.updates[1]);
  run(LeaderPace::kAllowance);
  EXPECT_EQ(debt(), 0ms);
  run(100ms);
  EXPECT_GT(debt(), 0ms);
}

// The leader's file may give faster links, and so a longer log.
TEST_F(LeaderPaceTest, AFullLogIsChargedOnlyWhileAnUpdateWaits) {
  site::LmOutputs large;
  large.updates = {key_of(update(1))};
  large.update_bytes = {site::UpdateWindow::kOwnBytes};
  const wire::BatchPtr batch = wire::make_batch({Bytes(1 << 20, 'x')});
  for (Sequence n = 1; !shared_.flow.is_log_full(); ++n) shared_.flow.on_ordered(n, *batch);
  order(large);
  run(3s);
  enqueue(update(2));
  run(LeaderPace::kAllowance);
  EXPECT_EQ(debt(), 0ms);
  run(3s);
  EXPECT_TRUE(complains_);
}

TEST_F(LeaderPaceTest, AHeavyClientMayBePausedButNotStopped) {
  shared_.window.rest({}, {keys_.client->public_key()});
  for (int i = 0; i < 4; ++i) {
    serve(1, 2s);
    serve(100, 10ms);
  }
  EXPECT_FALSE(complains_);
  run(5s);
  EXPECT_TRUE(complains_);
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(LeaderPaceTest, AServerThatIsCutOffOrPausedBlamesNobody) {
  run(1ms);
  pass(5s);
  peers_answer_ = false;
  run(5s);
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(LeaderPaceTest, OnlyACurrentVotingFollowerJudges) {
  for (bool* condition : {&now_.votes, &now_.is_current}) {
    *condition = false;
    run(1s);
    *condition = true;
  }
  now_.local.leader = epoch_.self.server;
  run(1s);
  now_.local.leader = 0;
  run(LeaderPace::kAllowance);
  EXPECT_EQ(debt(), 0ms);
}

}  // namespace
}  // namespace steward::ordering
