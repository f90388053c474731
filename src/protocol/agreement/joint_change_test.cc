// Peers leave a view together, and a doubled timeout ends with its cause.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "protocol/agreement/progress_watch.h"
#include "protocol/agreement/status_exchange.h"
#include "protocol/agreement/testing/driver.h"

namespace steward::agreement {
namespace {

constexpr Duration kFirstTimeout = 100ms;

Options joint_options(Protocol protocol, bool is_site) {
  Options options;
  options.self = 2;
  options.quorums = protocol == Protocol::kPbft ? Quorums{4, 1, true} : Quorums{3, 1, false};
  options.view_change_timeout = kFirstTimeout;
  options.view_change_cap = 8 * kFirstTimeout;
  options.reliable = options.asks_first = is_site;
  return options;
}

std::optional<Duration> timeout_in(const Actions& actions, TimerId timer = ProgressWatch::kTimer) {
  std::optional<Duration> after;
  for (const TimerChange& change : actions.timers) {
    if (change.timer == timer) after = change.after;
  }
  return after;
}

View agreed_in(const Actions& actions) {
  return actions.sends.empty() ? 0 : actions.sends.back().body.status().agreed_view();
}

class JointPeer : public Driver {
 public:
  explicit JointPeer(Protocol protocol, bool is_site = false)
      : Driver(protocol, joint_options(protocol, is_site)) {
    core().set_rules(Rules::newest());
  }

  View view() { return core().progress().view; }
  Actions time_out() {
    step(WorkExpected{true});
    return step(TimerFired{ProgressWatch::kTimer});
  }
  Actions hear_suspicion(PeerId from, View view = 0) {
    wire::AgreementMessage body;
    body.mutable_status()->set_view(view);
    body.mutable_status()->set_impatient(true);
    return receive(from, body);
  }
  Actions hear_agreement(PeerId from, View view = 1) {
    wire::AgreementMessage body;
    body.mutable_status()->set_agreed_view(view);
    return receive(from, body);
  }
  Actions commit() {
    const wire::BatchPtr batch = wire::make_batch({"an update"});
    wire::AgreementMessage body;
    body.mutable_committed()->set_sequence(core().progress().committed + 1);
    body.mutable_committed()->set_digest(batch->digest.str());
    for (int i = 0; i < 3; ++i) body.mutable_committed()->add_proofs("proof");
    return receive(1, body, batch);
  }
  // This works only under Paxos, and passes over the views that this peer would lead.
  void replace_leader() {
    const View next = view() + 3;
    hear_suspicion(0, next - 1);
    hear_suspicion(1, next - 1);
    wire::AgreementMessage body;
    body.mutable_new_view()->set_view(next);
    receive(0, body);
  }
  void pass(int ticks) {
    for (; ticks > 0; --ticks) step(TimerFired{ProgressWatch::kCalmTimer});
  }
  // Returns the timeout with which the wait for this batch began.
  std::optional<Duration> await_batch(int ticks) {
    const auto timeout = timeout_in(step(WorkExpected{true}));
    pass(ticks);
    commit();
    step(WorkExpected{false});
    return timeout;
  }
};

TEST(JointChange, AByzantinePeerAndATimeoutDoNotMakeAPeerLeave) {
  for (const bool is_site : {false, true}) {
    JointPeer peer(Protocol::kPbft, is_site);
    EXPECT_EQ(agreed_in(peer.time_out()), 0U);
    EXPECT_EQ(agreed_in(peer.hear_agreement(0, 1000)), 1U);
    EXPECT_EQ(peer.view(), 0U);
    peer.hear_agreement(1);
    EXPECT_EQ(peer.view(), 1U);
  }
}

TEST(JointChange, AgreementOutlastsProgressAndASnapshot) {
  JointPeer saved(Protocol::kPbft, true);
  saved.time_out();
  saved.hear_agreement(0);
  EXPECT_EQ(agreed_in(saved.commit()), 1U);
  JointPeer peer(Protocol::kPbft, true);
  ASSERT_TRUE(peer.core().restore(saved.core().save()));
  peer.hear_agreement(1);
  EXPECT_EQ(peer.view(), 1U);
}

TEST(JointChange, AServersAgreementIsDurableBeforeItIsSent) {
  JointPeer peer(Protocol::kPbft);
  EXPECT_FALSE(peer.time_out().sends.back().promise);
  EXPECT_TRUE(peer.hear_suspicion(0).sends.back().promise);
  EXPECT_EQ(agreed_in(peer.restart(true)), 1U);
  peer.core().set_rules(Rules::newest());
  peer.hear_agreement(0);
  peer.hear_agreement(1);
  EXPECT_EQ(peer.view(), 1U);
  EXPECT_EQ(peer.restart().sends.front().body.status().agreed_view(), 0U);
}

// Of the three that had agreed, one has left and one has lost its disk.
TEST(JointChange, APeerThatHasLeftIsFollowedAlthoughAnotherForgetsItsAgreement) {
  JointPeer peer(Protocol::kPbft);
  wire::AgreementMessage left;
  left.mutable_view_change()->set_view(1);
  peer.receive(0, left);
  EXPECT_EQ(peer.view(), 0U);
  peer.hear_agreement(1);
  EXPECT_EQ(peer.view(), 1U);
}

// The others may have been restarted with the order to hear that leader.
TEST(JointChange, APeerDoesNotSkipAConvictAlone) {
  JointPeer peer(Protocol::kPbft);
  wire::AgreementMessage left;
  left.mutable_view_change()->set_view(1);
  for (const PeerId from : {0U, 3U, 2U}) peer.receive(from, left);
  ASSERT_EQ(peer.view(), 1U);
  peer.step(SuspectLeader{1, /*skips=*/true});
  EXPECT_EQ(peer.view(), 1U);
  peer.hear_agreement(0, 2);
  peer.hear_agreement(3, 2);
  EXPECT_EQ(peer.view(), 2U);
}

TEST(JointChange, APeerThatHasMissedViewsJoinsInOneStep) {
  JointPeer peer(Protocol::kPbft);
  peer.hear_suspicion(0, 40);
  EXPECT_EQ(agreed_in(peer.hear_suspicion(1, 40)), 41U);
  peer.hear_agreement(0, 41);
  peer.hear_agreement(1, 41);
  EXPECT_EQ(peer.view(), 41U);
}

TEST(JointChange, AnIdlePaxosServerJoinsOnlyAPeerThatKnowsItsLastBatch) {
  JointPeer idle(Protocol::kPaxos);
  idle.hear_suspicion(1);
  EXPECT_EQ(idle.view(), 1U);

  JointPeer served(Protocol::kPaxos);
  served.step(WorkExpected{true});
  served.hear_suspicion(1);
  served.commit();
  served.step(WorkExpected{false});
  served.hear_suspicion(1);
  EXPECT_EQ(served.view(), 0U);
}

TEST(JointChange, ASiteThatHasMissedMessagesIsToldOfTheAgreement) {
  JointPeer rested(Protocol::kPbft, true);
  const wire::AgreementMessage question = rested.step(LinkSkipped{1}).sends.at(0).body;
  JointPeer peer(Protocol::kPbft, true);
  EXPECT_TRUE(peer.receive(3, question).sends.at(0).body.has_status());
  peer.hear_suspicion(0);
  peer.hear_suspicion(1);
  const Actions answer = peer.receive(3, question);
  ASSERT_EQ(agreed_in(answer), 1U);
  EXPECT_FALSE(answer.sends.back().body.status().has_missed());
}

// No correct server of a site says that it has missed messages, so there the limit stays.
TEST(JointChange, ASiteThatHasMissedMessagesIsShownTheViewAgainAtOnce) {
  for (const bool is_site : {false, true}) {
    JointPeer peer(Protocol::kPaxos, is_site);
    peer.replace_leader();
    ASSERT_GT(peer.view(), 0U);
    const auto shows_view = [&peer](bool has_missed) {
      wire::AgreementMessage body;
      body.mutable_status()->set_has_missed(has_missed);
      return std::ranges::any_of(peer.receive(1, body).sends,
                                 [](const auto& send) { return send.body.has_new_view(); });
    };
    EXPECT_TRUE(shows_view(false));
    EXPECT_FALSE(shows_view(false));
    EXPECT_EQ(shows_view(true), is_site);
  }
}

TEST(JointChange, APaxosSiteBetweenViewsJoinsOneThatGivesUpTheNewView) {
  JointPeer peer(Protocol::kPaxos, true);
  peer.time_out();
  peer.hear_suspicion(0);
  ASSERT_EQ(peer.view(), 1U);
  peer.hear_suspicion(0, 1);
  EXPECT_EQ(peer.view(), 2U);
}

TEST(JointChange, ASiteIgnoresAgreementBelowVersion9) {
  for (const std::uint32_t version : {8U, 9U}) {
    JointPeer peer(Protocol::kPbft, true);
    peer.core().set_rules(Rules(version));
    peer.hear_agreement(0);
    EXPECT_EQ(peer.view(), 0U);
    peer.hear_agreement(1);
    EXPECT_EQ(peer.view(), version == 8 ? 0U : 1U);
  }
}

TEST(EndingBackOff, OneBatchUndoesAllReportsThatWereInVain) {
  JointPeer peer(Protocol::kPaxos, true);
  for (int i = 0; i < 30; ++i) peer.time_out();
  EXPECT_EQ(timeout_in(peer.time_out()), 8 * kFirstTimeout);
  EXPECT_EQ(timeout_in(peer.commit()), kFirstTimeout);
}

TEST(EndingBackOff, ATimeoutStaysLongWhileWorkIsSlowAndShrinksInACalm) {
  JointPeer peer(Protocol::kPaxos, true);
  for (int i = 0; i < 30; ++i) peer.replace_leader();
  for (int i = 0; i < 8; ++i) EXPECT_EQ(peer.await_batch(2), 8 * kFirstTimeout);
  for (const int factor : {4, 2, 1}) {
    peer.pass(8);
    EXPECT_EQ(peer.await_batch(0), factor * kFirstTimeout);
  }
}

// Site 1 is down, so the view needs site 3, which has once lost its state.
TEST(EndingBackOff, AStalledLeaderSiteWaitsOnlyTwoShortTicksForOtherViewChanges) {
  const Duration shortest = joint_options(Protocol::kPbft, true).status_interval;
  JointPeer leader(Protocol::kPbft, true);
  const auto tick = [&leader] { return leader.step(TimerFired{StatusExchange::kTimer}); };
  leader.step(PeerReborn{3, {5, 0, "said by 3"}});
  const auto leave_for = [&leader](View view) {
    leader.hear_agreement(0, view);
    for (const Send& send : leader.hear_agreement(3, view).sends) {
      if (send.body.has_view_change()) leader.loop_back(send);
    }
  };
  leave_for(1);
  for (int i = 0; i < 5; ++i) tick();
  ASSERT_EQ(timeout_in(tick(), StatusExchange::kTimer), 32 * shortest);

  leave_for(2);
  wire::AgreementMessage body;
  body.mutable_view_change()->set_view(2);
  leader.receive(0, body);
  body.mutable_view_change()->set_since(5);
  EXPECT_EQ(timeout_in(leader.receive(3, body), StatusExchange::kTimer), shortest);
  EXPECT_EQ(timeout_in(tick(), StatusExchange::kTimer), shortest);
  EXPECT_TRUE(leader.core().progress().changing);
  tick();
  EXPECT_FALSE(leader.core().progress().changing);
}

TEST(EndingBackOff, TheRaiseResetsATimeoutThatAnOlderVersionHasDoubled) {
  JointPeer peer(Protocol::kPaxos, true);
  peer.core().set_rules(Rules(8));
  for (int i = 0; i < 30; ++i) peer.time_out();
  EXPECT_EQ(timeout_in(peer.commit()), 8 * kFirstTimeout);
  peer.core().set_rules(Rules::newest());
  EXPECT_EQ(timeout_in(peer.step(WorkExpected{true})), kFirstTimeout);
}

TEST(EndingBackOff, ARestoredCoreKeepsItsDoubledTimeout) {
  JointPeer saved(Protocol::kPaxos, true);
  for (int i = 0; i < 30; ++i) saved.replace_leader();
  JointPeer peer(Protocol::kPaxos, true);
  peer.core().set_rules(Rules::oldest());
  ASSERT_TRUE(peer.core().restore(saved.core().save()));
  peer.core().set_rules(Rules::newest());
  EXPECT_EQ(peer.await_batch(0), 8 * kFirstTimeout);
}

}  // namespace
}  // namespace steward::agreement
