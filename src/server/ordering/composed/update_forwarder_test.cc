#include "server/ordering/composed/update_forwarder.h"

#include "server/ordering/counters.h"
#include "server/ordering/testing/part_test.h"
#include "wire/body_size.h"

namespace steward::ordering {
namespace {

// The leader site may lie, so an update is late by its age alone.
class UpdateForwarderTest : public PartTest {
 protected:
  static constexpr UpdateForwarder::Leaders kSite0{0, 0};

  explicit UpdateForwarderTest(WideProtocol wide = WideProtocol::kPbft)
      : PartTest({1, 1}, three_sites(wide)) {}

  std::vector<verify::CheckedUpdate> wait_for_t0() {
    EXPECT_TRUE(forwarder_.on_gather_timer(kSite0).empty());
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(forwarder_.on_late_timer(kSite0, 0ms).empty());
    auto late = forwarder_.on_late_timer(kSite0, 0ms);
    forwarder_.check_invariants();
    return late;
  }
  ServerId receiver() { return take_sent(wire::KIND_FORWARD).at(0).to.at(0); }

  UpdateForwarder forwarder_{epoch_, state_, transit_, box_};
};

TEST_F(UpdateForwarderTest, SendsTheFirstAtOnceAndGathersTheNext) {
  for (std::uint64_t session = 1; session <= 3; ++session) {
    forwarder_.forward(update(session), kSite0);
  }
  EXPECT_EQ(take_sent(wire::KIND_FORWARD).size(), 1U);
  EXPECT_TRUE(forwarder_.on_gather_timer(kSite0).empty());
  EXPECT_EQ(body_of<wire::Forward>(take_sent(wire::KIND_FORWARD).at(0)).updates_size(), 2);
}

class ForwarderOfOneSite : public PartTest {
 protected:
  ForwarderOfOneSite()
      : PartTest({0, 1}, site::testing::cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kPaxos)) {
  }

  // Returns how many of these updates leave before the period ends.
  std::size_t sent_at_once(std::size_t updates) {
    for (std::size_t i = 0; i < updates; ++i) forwarder_.forward(update(++sessions_), {});
    const std::size_t sent = take_sent(wire::KIND_FORWARD).size();
    EXPECT_TRUE(forwarder_.on_gather_timer({}).empty());
    EXPECT_EQ(take_sent(wire::KIND_FORWARD).size(), sent < updates ? 1U : 0U);
    forwarder_.check_invariants();
    return sent;
  }

  UpdateForwarder forwarder_{epoch_, state_, transit_, box_};
  std::uint64_t sessions_ = 0;
};

TEST_F(ForwarderOfOneSite, GathersOnlyWhileManyUpdatesCome) {
  constexpr std::size_t kFew = UpdateForwarder::kMostAtOnce;
  EXPECT_EQ(sent_at_once(kFew), kFew);
  EXPECT_EQ(sent_at_once(20), kFew);
  EXPECT_EQ(sent_at_once(20), 0U);
  EXPECT_EQ(sent_at_once(1), 0U);
  EXPECT_EQ(sent_at_once(1), 1U);
}

TEST_F(UpdateForwarderTest, ReturnsWhatItHasGatheredToANewLeader) {
  forwarder_.forward(update(1), {1, 0});
  forwarder_.forward(update(2), {1, 0});
  EXPECT_EQ(forwarder_.on_gather_timer({1, 1}), std::vector{update(2).encoded});
}

TEST_F(UpdateForwarderTest, AnUpdateIsLateOnceAndChangesOnlyItsClientsRoute) {
  forwarder_.forward(update(1), kSite0);
  EXPECT_EQ(receiver(), (ServerId{0, 1}));
  EXPECT_EQ(wait_for_t0().size(), 1U);
  EXPECT_TRUE(wait_for_t0().empty());
  forwarder_.forward(update(2), kSite0);
  EXPECT_EQ(receiver(), (ServerId{0, 2}));
  EXPECT_TRUE(forwarder_.on_gather_timer(kSite0).empty());
  const Bytes other = site::testing::signed_update(keys_, *keys_.other_client, 1, 1, "x");
  forwarder_.forward(queued_update(other).value(), kSite0);
  EXPECT_EQ(receiver(), (ServerId{0, 1}));
}

TEST_F(UpdateForwarderTest, EveryHolderGivesALargeUpdateToANewLeaderSite) {
  forwarder_.forward(update(2, Bytes(wire::kBulkBytes, 'x')), kSite0);
  EXPECT_EQ(receiver(), (ServerId{0, 1}));
  EXPECT_TRUE(forwarder_.on_gather_timer(kSite0).empty());
  forwarder_.resend({}, {2, 0}, [](const site::UpdateKey&) { return false; });
  EXPECT_EQ(receiver(), (ServerId{2, 1}));
}

TEST_F(UpdateForwarderTest, AnUpdateIsForwardedOnce) {
  forwarder_.forward(update(1), kSite0);
  receiver();
  wait_for_t0();
  forwarder_.forward(update(1), kSite0);
  EXPECT_TRUE(take_sent(wire::KIND_FORWARD).empty());
}

// One update waits, and a tick before it would be late the leader site has been asked about it.
class ForwarderUnderPaxos : public UpdateForwarderTest {
 protected:
  ForwarderUnderPaxos() : UpdateForwarderTest(WideProtocol::kPaxos) {
    forwarder_.forward(update(1), kSite0);
    EXPECT_EQ(late_under_load(7), 0U);
  }

  // Returns how many updates become late in so many ticks, in each of which a batch is executed.
  std::size_t late_under_load(int ticks) {
    std::size_t late = 0;
    for (; ticks > 0; --ticks) {
      state_.application.execute(state_.executed() + 1, wire::make_batch({}));
      late += forwarder_.on_late_timer(kSite0, 0ms).size();
    }
    for (const step::Outgoing& sent : take_sent(wire::KIND_FORWARD)) {
      if (body_of<wire::Forward>(sent).has_inquiry())
        inquiry_ = body_of<wire::Forward>(sent).inquiry();
    }
    return late;
  }
  void answer(const std::vector<ServerIndex>& servers, bool holds) {
    const wire::Holdings holdings = wire::holdings_for(
        inquiry_, [holds](const auto&) { return !holds; }, [](std::size_t) { return true; });
    for (const ServerIndex server : servers) forwarder_.on_holdings({0, server}, holdings);
  }

  wire::Inquiry inquiry_;
};

TEST_F(ForwarderUnderPaxos, AnUpdateIsNotLateWhileTheLeaderSiteConfirmsIt) {
  for (const int ticks : {7, 14, 28}) {
    answer({0, 1}, true);
    answer({2, 3}, false);
    EXPECT_EQ(late_under_load(ticks), 0U);
  }
  EXPECT_TRUE(forwarder_.knows(key_of(update(1))));
  EXPECT_EQ(late_under_load(4), 1U) << "The last inquiry has had no answer.";
}

TEST_F(ForwarderUnderPaxos, ShowsAConfirmedBodyToTheThirdSiteOnce) {
  const auto large = update(2, Bytes(wire::kLeastBodyBytes, 'x'));
  forwarder_.forward(large, kSite0);
  EXPECT_EQ(late_under_load(7), 1U) << "Nobody has confirmed the small update.";
  answer({0}, true);
  EXPECT_TRUE(take_sent(wire::KIND_FORWARD).empty());
  answer({1, 2, 3}, true);
  const auto sent = take_sent(wire::KIND_FORWARD);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].to, (std::vector<ServerId>{{2, 1}}));
  EXPECT_EQ(body_of<wire::Forward>(sent[0]).previews(0), large.encoded);
}

TEST_F(ForwarderUnderPaxos, OneServersClaimDelaysNothing) {
  answer({1, 1}, true);
  EXPECT_EQ(late_under_load(1), 1U);
}

TEST_F(ForwarderUnderPaxos, ALeaderSiteThatLosesAnUpdateLaterIsFoundOut) {
  answer({0, 1, 2, 3}, true);
  EXPECT_EQ(late_under_load(7), 0U);
  answer({0, 1}, false);
  EXPECT_EQ(late_under_load(1), 0U) << "The other two may hold it.";
  answer({2}, false);
  EXPECT_EQ(late_under_load(1), 1U);
}

TEST_F(ForwarderUnderPaxos, AWithheldAnswerRevivesNoConfirmation) {
  answer({0, 1}, true);
  const wire::Inquiry first = inquiry_;
  EXPECT_EQ(late_under_load(7), 0U);
  answer({0, 1, 2}, false);
  inquiry_ = first;
  answer({3}, true);
  EXPECT_EQ(late_under_load(1), 1U);
}

TEST_F(ForwarderUnderPaxos, TwoServersThatLackAnUpdateGetItOnce) {
  answer({3, 0, 2, 1}, false);
  const auto sent = take_sent(wire::KIND_FORWARD);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].to, (std::vector<ServerId>{{0, 3}, {0, 0}}));
}

TEST_F(ForwarderUnderPaxos, NoConfirmationHidesAStall) {
  answer({0, 1, 2, 3}, true);
  std::size_t late = 0;
  for (int tick = 0; tick < 4; ++tick) late += forwarder_.on_late_timer(kSite0, 0ms).size();
  EXPECT_EQ(late, 1U);
}

TEST_F(UpdateForwarderTest, EachClientHasALateUpdateBeyondTheLimit) {
  for (std::uint64_t session = 1; session <= 100; ++session) {
    forwarder_.forward(update(session), kSite0);
  }
  EXPECT_EQ(wait_for_t0().size(), UpdateForwarder::kMaxLate);
  const Bytes other = site::testing::signed_update(keys_, *keys_.other_client, 1, 1, "x");
  forwarder_.forward(queued_update(other).value(), kSite0);
  EXPECT_EQ(wait_for_t0().at(0).encoded, other);
}

TEST_F(UpdateForwarderTest, SlowLinksPostponeAllButOneLateUpdateOfAStall) {
  const auto late_in = [this](int ticks) {
    std::size_t late = 0;
    for (; ticks > 0; --ticks) late += forwarder_.on_late_timer(kSite0, 60s).size();
    return late;
  };
  const auto execute = [this] {
    state_.application.execute(state_.executed() + 1, wire::make_batch({}));
  };
  for (std::uint64_t session = 1; session <= 3; ++session) {
    forwarder_.forward(update(session), kSite0);
  }
  for (int round = 0; round < 4; ++round) {
    execute();
    EXPECT_EQ(late_in(3), 0U);
  }
  EXPECT_EQ(late_in(1), 1U);
  EXPECT_EQ(late_in(20), 0U);
  execute();
  EXPECT_EQ(late_in(20), 0U);
  forwarder_.forget(key_of(update(1)));
  EXPECT_EQ(late_in(1), 1U);
}

TEST_F(UpdateForwarderTest, AnUpdateThatWasLateOutOfTurnIsLateOnceMoreInItsTurn) {
  state_.out_of_turn.insert(key_of(update(1)));
  forwarder_.forward(update(1), kSite0);
  EXPECT_EQ(wait_for_t0().size(), 1U);
  EXPECT_TRUE(forwarder_.on_late_timer(kSite0, 0ms).empty());
  state_.out_of_turn.clear();
  EXPECT_EQ(forwarder_.on_late_timer(kSite0, 60s).size(), 1U);
  for (int i = 0; i < 8; ++i) EXPECT_TRUE(forwarder_.on_late_timer(kSite0, 0ms).empty());
}

TEST_F(UpdateForwarderTest, UpdatesOutOfTurnLeaveAPlaceForAnAwaitedOne) {
  for (std::uint64_t session = 1; session <= UpdateForwarder::kMaxLate; ++session) {
    state_.out_of_turn.insert(key_of(update(session)));
    forwarder_.forward(update(session), kSite0);
  }
  EXPECT_EQ(wait_for_t0().size(), UpdateForwarder::kMaxLate);
  forwarder_.forward(update(100), kSite0);
  forwarder_.forward(update(101), kSite0);
  EXPECT_EQ(wait_for_t0().size(), 1U);
}

TEST_F(UpdateForwarderTest, AnUpdateOutOfTurnDoesNotUseUpThatPlaceInTheSameTick) {
  for (std::uint64_t session = 1; session <= UpdateForwarder::kMaxLate; ++session) {
    state_.out_of_turn.insert(key_of(update(session)));
    forwarder_.forward(update(session), kSite0);
  }
  forwarder_.forward(update(100), kSite0);
  EXPECT_EQ(wait_for_t0().size(), UpdateForwarder::kMaxLate + 1);
}

TEST_F(UpdateForwarderTest, BoundsAClientUntilItsUpdatesAreExecuted) {
  const Bytes payload(1 << 20, 'x');
  for (std::uint64_t session = 1; session <= 5; ++session) {
    forwarder_.forward(update(session, payload), kSite0);
  }
  EXPECT_EQ(box_.counters().value(counters::kTooManyForwarded), 1U);
  forwarder_.forget(key_of(update(1)));
  forwarder_.forward(update(5, payload), kSite0);
  EXPECT_TRUE(forwarder_.knows(key_of(update(5))));
  EXPECT_EQ(forwarder_.take_all().size(), 4U);
  forwarder_.check_invariants();
}

}  // namespace
}  // namespace steward::ordering
