#include "server/ordering/composed/site_recovery.h"

#include "protocol/site/site_vote.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class SiteRecoveryTest : public ComposedPartTest {
 protected:
  void assure(ServerIndex from, std::uint64_t nonce, std::uint64_t starts = 0) {
    wire::Introduction in;
    in.mutable_sure()->set_nonce(nonce);
    in.mutable_sure()->set_starts(starts);
    EXPECT_TRUE(recovery_.on_message({0, from}, in));
  }
  void finish_step(bool voting) {
    EXPECT_TRUE(recovery_.follow_handshake(voting).empty());
    recovery_.check_invariants();
  }

  SiteRecovery recovery_{epoch_, machine_, state_, queue_, start_wait_, sender_, box_};
};

TEST_F(SiteRecoveryTest, VotesForAStartOnceInEachRoundWhenItMayVote) {
  finish_step(false);
  EXPECT_EQ(take_sent(wire::KIND_INTRODUCTION).size(), 1U);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  finish_step(true);
  finish_step(true);
  const auto votes = take_sent(wire::KIND_TIMER_EXPIRED);
  ASSERT_EQ(votes.size(), 1U);
  EXPECT_EQ(body_of<wire::TimerExpired>(votes[0]).timer(), site::timer_of(site::SiteVote::kStart));
  recovery_.on_timer(step::TimerClass::kDoubt);
  finish_step(true);
  EXPECT_EQ(take_sent(wire::KIND_TIMER_EXPIRED).size(), 1U);
}

TEST_F(SiteRecoveryTest, NeedsTwoPeersThatNameItsNonce) {
  assure(2, kNonce);
  assure(2, kNonce);
  assure(3, kNonce + 1);
  EXPECT_TRUE(recovery_.is_unsure());
  EXPECT_FALSE(recovery_.may_read());
  assure(3, kNonce);
  EXPECT_FALSE(recovery_.is_unsure());
  EXPECT_TRUE(recovery_.may_read());
}

TEST_F(SiteRecoveryTest, VotesForAStartUntilItHasExecutedTheStartsOfTwoPeers) {
  assure(2, kNonce);
  assure(3, kNonce, 1000);
  finish_step(true);
  EXPECT_FALSE(recovery_.is_unsure());
  EXPECT_EQ(take_sent(wire::KIND_TIMER_EXPIRED).size(), 1U);
  assure(0, kNonce);
  recovery_.on_timer(step::TimerClass::kDoubt);
  finish_step(true);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
}

TEST_F(SiteRecoveryTest, PassesOnTheHighestNumberOfStartsUntilItHasReachedItsPeers) {
  const auto answer_to_doubt = [this] {
    wire::Introduction question;
    question.mutable_doubt()->set_nonce(5);
    recovery_.on_message({0, 0}, question);
    finish_step(true);
    return body_of<wire::Introduction>(take_sent(wire::KIND_INTRODUCTION).back());
  };
  assure(2, kNonce);
  assure(3, kNonce, 1000);
  EXPECT_EQ(answer_to_doubt().sure().starts(), 1000U);
  assure(3, kNonce);
  const wire::Introduction answer = answer_to_doubt();
  EXPECT_EQ(answer.sure().nonce(), 5U);
  EXPECT_EQ(answer.sure().starts(), 0U);
}

TEST_F(SiteRecoveryTest, AnswersAPeerOnlyWhenItIsSureItself) {
  wire::Introduction question;
  question.mutable_doubt()->set_nonce(5);
  recovery_.on_message({0, 2}, question);
  finish_step(true);
  EXPECT_TRUE(body_of<wire::Introduction>(take_sent(wire::KIND_INTRODUCTION).at(0)).has_doubt());
  recovery_.on_own_start_executed();
  finish_step(true);
  EXPECT_EQ(body_of<wire::Introduction>(take_sent(wire::KIND_INTRODUCTION).at(0)).sure().nonce(),
            5U);
}

TEST_F(SiteRecoveryTest, DoesNotGiveUpOnASiteWhoseAnswerWaitsForTheLeader) {
  execute({site::testing::event_of_timeout(site::timer_of(site::SiteVote::kStart), 1, {0, 2, 3})});
  ASSERT_TRUE(machine_.memory().closed(1));
  start_wait_.declare_gone(1);
  start_wait_.declare_gone(2);
  ASSERT_TRUE(recovery_.may_give_up_on_sites());
  ASSERT_TRUE(queue_.add_site_data(std::make_shared<wire::SiteData>(acknowledgement_of_site_1(0))));
  EXPECT_FALSE(recovery_.may_give_up_on_sites());
}

}  // namespace
}  // namespace steward::ordering
