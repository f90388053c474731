// A PBFT server votes without a sync only where it would abstain after a crash.
#include <gtest/gtest.h>

#include <algorithm>

#include "protocol/agreement/ballot.h"
#include "protocol/agreement/ordered_log.h"
#include "protocol/agreement/testing/driver.h"

namespace steward::agreement {
namespace {

Options reserving_options(PeerId self) {
  Options options;
  options.self = self;
  options.quorums = {4, 1, true};
  options.window = 2;
  options.view_change_timeout = options.view_change_cap = 1s;
  options.may_reserve = true;
  return options;
}

bool needs_sync(const Actions& actions) {
  return !std::ranges::all_of(actions.appends, &Append::lazy);
}

bool sends_prepare(const Actions& actions) {
  return std::ranges::any_of(actions.sends, [](const Send& one) { return one.body.has_prepare(); });
}

class ReservingPeer : public Driver {
 public:
  explicit ReservingPeer(PeerId self = 1) : Driver(Protocol::kPbft, reserving_options(self)) {
    core().set_rules(Rules::newest());
    step(ReserveNumbers{true});
  }

  Actions hear_proposal(Sequence n) {
    wire::AgreementMessage body;
    fill_ballot(*body.mutable_pre_prepare(), {0, n, batch_->digest});
    return receive(0, body, batch_);
  }
  void prepare(Sequence n) {
    if (core().can_propose()) step(Propose{batch_});
    hear_proposal(n);
    wire::AgreementMessage body;
    fill_ballot(*body.mutable_prepare(), {0, n, batch_->digest});
    for (const PeerId from : {2U, 3U}) receive(from, body);
  }
  Actions learn(Sequence n) {
    wire::AgreementMessage body;
    fill_ballot(*body.mutable_committed(), {0, n, batch_->digest});
    for (int i = 0; i < 3; ++i) body.mutable_committed()->add_proofs("proof");
    return receive(2, body, batch_);
  }
  void crash() {
    restart(/*lose_lazy=*/true);
    core().set_rules(Rules::newest());
  }

 private:
  const wire::BatchPtr batch_ = wire::make_batch({"an update"});
};

TEST(Reservation, OnlyVotesWithinAWindowOfTheLastCertificateNeedNoSync) {
  ReservingPeer peer;
  EXPECT_TRUE(needs_sync(peer.hear_proposal(1)));
  peer.prepare(1);
  EXPECT_FALSE(needs_sync(peer.hear_proposal(2)));
  EXPECT_FALSE(needs_sync(peer.hear_proposal(3)));
  EXPECT_TRUE(needs_sync(peer.hear_proposal(4)));
}

TEST(Reservation, ACrashedFollowerAbstainsAndSuspectsUntilItsSiteHasPassedIt) {
  ReservingPeer peer;
  peer.prepare(1);
  peer.crash();
  EXPECT_FALSE(sends_prepare(peer.hear_proposal(3)));
  EXPECT_TRUE(sends_prepare(peer.hear_proposal(4)));
  peer.learn(1);
  peer.learn(2);
  EXPECT_TRUE(peer.core().progress().suspects);
  peer.learn(3);
  EXPECT_FALSE(peer.core().progress().suspects);
}

TEST(Reservation, AFollowerJoinsALeaderThatAgreesToLeave) {
  ReservingPeer peer;
  wire::AgreementMessage body;
  body.mutable_status()->set_agreed_view(1);
  peer.receive(2, body);
  EXPECT_FALSE(peer.record(0, kAgreedRecord));
  ReservingPeer other;
  other.receive(0, body);
  EXPECT_TRUE(other.record(0, kAgreedRecord));
}

TEST(Reservation, ACrashedLeaderProposesNothingAndAgreesToLeave) {
  ReservingPeer peer(0);
  peer.prepare(1);
  peer.learn(1);
  EXPECT_TRUE(peer.core().can_propose());
  peer.crash();
  EXPECT_FALSE(peer.core().can_propose());
  EXPECT_TRUE(peer.record(0, kAgreedRecord));
}

TEST(Reservation, AReleaseSparesTheNextRunFromAbstaining) {
  ReservingPeer peer;
  peer.prepare(1);
  EXPECT_TRUE(needs_sync(peer.step(ReserveNumbers{false})));
  EXPECT_TRUE(needs_sync(peer.hear_proposal(2)));
  peer.crash();
  EXPECT_TRUE(sends_prepare(peer.hear_proposal(3)));
  EXPECT_FALSE(peer.core().progress().suspects);
}

TEST(Reservation, ALaterReleaseDoesNotEndTheDutyToAbstain) {
  ReservingPeer peer;
  peer.prepare(1);
  peer.crash();
  peer.step(ReserveNumbers{true});
  peer.prepare(4);
  peer.step(ReserveNumbers{false});
  peer.crash();
  EXPECT_FALSE(sends_prepare(peer.hear_proposal(3)));
  EXPECT_TRUE(sends_prepare(peer.hear_proposal(5)));
}

TEST(Reservation, HoldsForOneViewOnly) {
  Reservation reservation;
  std::vector<Append> appends;
  reservation.set_wanted(true, appends);
  reservation.extend(1, 9, appends);
  EXPECT_FALSE(reservation.covers(2, 5));
  ASSERT_TRUE(reservation.load(appends.back().record.data));
  EXPECT_EQ(reservation.abstains_through(1), 9U);
  EXPECT_EQ(reservation.abstains_through(2), 0U);
  reservation.extend(2, 6, appends);
  EXPECT_EQ(reservation.abstains_through(2), 0U);
  EXPECT_FALSE(reservation.covers(2, 7));
  EXPECT_FALSE(reservation.load("short"));
}

}  // namespace
}  // namespace steward::agreement
