#include "server/ordering/steward/promise_guard.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class PromiseGuardTest : public PartTest {
 protected:
  PromiseGuardTest() : PartTest({1, 1}, three_sites(WideProtocol::kSteward)) {
    now_.global_installed = true;
  }

  hierarchy::Progress now_;
  PromiseGuard guard_{epoch_, state_, gate_, start_wait_, box_};
};

TEST_F(PromiseGuardTest, ANewServerDelaysItsPromises) {
  EXPECT_EQ(guard_.promises(now_), Promises::kDelayed);
  wire::StatusReply status;
  guard_.add_status(status);
  EXPECT_EQ(status.site_silence(), wire::SITE_ASKS);
}

TEST_F(PromiseGuardTest, AsksForMoreReachAWindowAheadAndInEachNewView) {
  gate_.perform(gate_.extend(guard_.next_reach(now_).value()));
  const Sequence window = epoch_.cluster.ordering.wide_window;
  now_.aru = 3 * window;
  EXPECT_FALSE(guard_.next_reach(now_).has_value());
  now_.aru = 3 * window + 1;
  EXPECT_TRUE(guard_.next_reach(now_).has_value());
  now_.aru = 0;
  now_.view.local = 1;
  EXPECT_TRUE(guard_.next_reach(now_).has_value());
}

TEST_F(PromiseGuardTest, TellsAllServersOfAnotherLeaderSiteWhatItAwaits) {
  guard_.tell_leader_site({}, 1);
  EXPECT_TRUE(box_.output().sends.empty());
  guard_.tell_leader_site({}, 2);
  EXPECT_EQ(take_sent(wire::KIND_INTRODUCTION).at(0).to.size(), 4U);
}

TEST_F(PromiseGuardTest, AServerThatHasLostStateConfirmsNoSite) {
  wire::Introduction question;
  question.mutable_start_question()->set_nonce(5);
  guard_.on_message({0, 0}, question, now_, {});
  EXPECT_EQ(take_sent(wire::KIND_INTRODUCTION).size(), 1U);
  VotingGate gate(epoch_, {}, Confirmation::kByRecovery, start_wait_, box_);
  PromiseGuard(epoch_, state_, gate, start_wait_, box_).on_message({0, 0}, question, now_, {});
  EXPECT_TRUE(take_sent(wire::KIND_INTRODUCTION).empty());
}

}  // namespace
}  // namespace steward::ordering
