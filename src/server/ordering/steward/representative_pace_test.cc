#include "server/ordering/steward/representative_pace.h"

#include <functional>
#include <map>
#include <utility>

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

// The server is a follower in site 1. Echoes are answered at once, so an update may take 96 ms.
class RepresentativePaceTest : public PartTest {
 protected:
  static constexpr Duration kLook = 20ms;

  RepresentativePaceTest() : PartTest({1, 1}, three_sites(WideProtocol::kSteward)) {
    now_.votes = now_.core.global_installed = now_.core.constrained = true;
  }

  void lead() { now_.core.view.global = now_.core.leader_site = now_.core.leader.site = 1; }
  void submit() {
    pool_.on_client_update(update(1), now_.core.leader);
    pace_.on_client_update(update(1));
  }
  void hear(SiteId site, const std::function<void(wire::hierarchy::SiteMessage&)>& fill) {
    hierarchy::SiteWord message;
    message.site = site;
    fill(message.body);
    pace_.on_site_message(message, now_.core);
  }
  void hear_view(SiteId site, View view) {
    hear(site, [view](auto& body) { body.mutable_local_view_proof()->set_local_view(view); });
  }
  void hear_complaint(ServerId from, View view, bool agrees = false) {
    wire::PaceMessage message;
    message.mutable_impatient()->set_view(view);
    message.mutable_impatient()->set_agrees(agrees);
    pace_.on_message(from, message, now_.core);
  }

  void answer_messages() {
    for (const step::Outgoing& sent : take_sent(wire::KIND_PACE)) {
      const auto message = body_of<wire::PaceMessage>(sent);
      wire::PaceMessage answer;
      answer.mutable_echo_answer()->set_id(message.echo().id());
      for (const ServerId to : sent.to) {
        if (message.has_impatient()) complained_to_.insert(to.site);
        if (!message.has_echo() || to.site == silent_) continue;
        answers_.emplace(box_.now() + (to.site == 1 ? 0ms : round_trip_), std::pair(to, answer));
      }
    }
    while (!answers_.empty() && answers_.begin()->first <= box_.now()) {
      const auto [from, answer] = answers_.extract(answers_.begin()).mapped();
      pace_.on_message(from, answer, now_.core);
    }
  }
  // Each period of the timer takes 20 ms, and other sites are asked in each.
  void run(Duration time) {
    for (const Duration end = box_.now() + time; box_.now() < end;) {
      (void)pace_.finish_step(now_);
      box_.set_time(box_.now() + kLook);
      shared_.site_echoes.on_timer();
      pace_.on_timer(now_);
      answer_messages();
    }
  }
  Duration debt() const {
    wire::PaceStatus status;
    pace_.add_status(status);
    return Duration(status.debts(0).debt_us());
  }

  using Sites = std::set<SiteId>;
  Sites complained_to_;
  std::optional<SiteId> silent_;
  Duration round_trip_{0};  // to the other sites
  std::multimap<Duration, std::pair<ServerId, wire::PaceMessage>> answers_;
  RepresentativePace::Position now_;
  SharedParts shared_{epoch_, {}, Confirmation::kNeeded, {}, box_};
  UpdatePool pool_{epoch_, state_, shared_.window, shared_.transit, box_};
  UpdateWaits waits_{epoch_, state_, pool_, shared_.window, box_};
  RepresentativePace pace_{epoch_, waits_, shared_, box_};
};

TEST_F(RepresentativePaceTest, ComplainsAfterItsBudgetAndAsksForAViewWhileItsSiteAgrees) {
  submit();
  run(2500ms);
  EXPECT_EQ(complained_to_, Sites{});
  run(300ms);
  EXPECT_EQ(complained_to_, Sites{1});
  hear_complaint({1, 2}, 0, true);
  EXPECT_FALSE(pace_.finish_step(now_));
  hear_complaint({1, 3}, 0, true);
  EXPECT_TRUE(pace_.finish_step(now_));
  box_.set_time(box_.now() + 1s);
  EXPECT_FALSE(pace_.finish_step(now_));
}

// With beats of 2 ms, the allowance is 696 ms, and the leader may pause for 58 ms.
TEST_F(RepresentativePaceTest, ExcusesThePauseBetweenProposalsBeyond12Beats) {
  round_trip_ = 600ms;
  run(2s);
  submit();
  run(720ms);
  EXPECT_EQ(debt(), 0ms);
  run(kLook);
  EXPECT_EQ(debt(), kLook);
}

// The update is late throughout each term, and its two crossings may need 800 ms each for offers.
// Half of the budget covers 1,250 ms of that.
TEST_F(RepresentativePaceTest, ForgivesEachTermItsOffersOnlyOnceAndOnlyUnderLoad) {
  round_trip_ = 200ms;
  run(1s);
  submit();
  run(1s);
  const auto debt_in_term = [this](std::uint64_t bytes) {
    ++now_.core.leader.server;
    run(40ms);
    pace_.on_executed({1, 1, bytes});
    run(1960ms);
    return debt() / 1ms;
  };
  EXPECT_EQ(debt_in_term(20'000), 1650);
  EXPECT_EQ(debt_in_term(20'000), 1650);
  EXPECT_EQ(debt_in_term(10'000), 2000);
}

TEST_F(RepresentativePaceTest, ANewLeaderEndsTheDebt) {
  submit();
  run(1s);
  EXPECT_GT(debt(), 700ms);
  now_.core.leader.server = 1;
  run(kLook);
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(RepresentativePaceTest, ChargesNothingWhileTheLeaderSiteIsSilent) {
  silent_ = 0;
  submit();
  run(1s);
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(RepresentativePaceTest, OnePeerCannotMakeItThinkThatItLags) {
  submit();
  pace_.on_standing({1, 2}, 1000);
  run(1s);
  const Duration before = debt();
  EXPECT_GT(before, 0ms);
  pace_.on_standing({1, 3}, 1000);
  run(1s);
  EXPECT_EQ(debt(), before);
}

TEST_F(RepresentativePaceTest, FullBatchesOfNewUpdatesExcuseTheWait) {
  submit();
  for (int i = 0; i < 10; ++i) {
    pace_.on_executed({1, epoch_.cluster.ordering.max_batch_items, 0});
    run(80ms);
  }
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(RepresentativePaceTest, ChargesABatchThatOnlyReconciliationHasBrought) {
  run(1s);
  now_.core.aru = 1;
  hear(0, [](auto& body) { body.mutable_proposal()->set_sequence(1); });
  hear(1, [](auto& body) { body.mutable_accept()->set_sequence(1); });
  run(200ms);
  EXPECT_EQ(debt(), 0ms);
  now_.core.aru = 2;
  run(200ms);
  EXPECT_GE(debt(), 96ms);
}

TEST_F(RepresentativePaceTest, BelievesTwoServersOfTheLeaderSiteAboutThePresentView) {
  run(kLook);
  hear_complaint({0, 1}, 0);
  hear_complaint({0, 1}, 0);
  hear_complaint({0, 2}, 1);
  hear_complaint({2, 2}, 0);
  hear_complaint({2, 3}, 0);
  answer_messages();
  EXPECT_EQ(complained_to_, Sites{});
  hear_complaint({0, 2}, 0);
  answer_messages();
  EXPECT_EQ(complained_to_, Sites{1});
}

TEST_F(RepresentativePaceTest, TheLeaderSiteChargesLateAcceptsToTheOtherSites) {
  lead();
  run(200ms);
  submit();
  hear(1, [](auto& body) {
    body.mutable_proposal()->set_global_view(1);
    body.mutable_proposal()->set_sequence(1);
  });
  run(3s);
  EXPECT_EQ(complained_to_, (Sites{0, 2}));
  EXPECT_EQ(debt(), 0ms);
}

TEST_F(RepresentativePaceTest, ChargesNoOtherSiteWhileTheProposalMayStillBeOnItsLink) {
  lead();
  run(200ms);
  submit();
  hierarchy::SiteWord proposal;
  proposal.site = 1;
  proposal.body.mutable_proposal()->set_global_view(1);
  proposal.body.mutable_proposal()->set_sequence(1);
  proposal.batch = wire::make_batch({Bytes(1 << 20, 'x')});
  pace_.on_site_message(proposal, now_.core);
  run(2 * shared_.transit.times().across(1 << 20) + 2s);
  EXPECT_EQ(complained_to_, Sites{});
  run(1s);
  EXPECT_EQ(complained_to_, (Sites{0, 2}));
}

TEST_F(RepresentativePaceTest, TheLeaderSiteFollowsASiteThatHasReplacedTwoRepresentatives) {
  lead();
  run(1s);
  hear_view(2, 5);  // It may have been cut off until now.
  run(2s);
  hear_view(0, 1);
  hear_view(2, 6);
  now_.core.aru = 1;
  run(kLook);
  EXPECT_EQ(complained_to_, Sites{});
  hear_view(2, 7);
  run(kLook);
  EXPECT_EQ(complained_to_, Sites{1});
}

}  // namespace
}  // namespace steward::ordering
