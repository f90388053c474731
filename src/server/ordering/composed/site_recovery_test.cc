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
  void execute_start_event() {
    const site::LmTimerId timer = site::timer_of(site::SiteVote::kStart);
    execute({site::testing::event_of_timeout(timer, machine_.memory().starts() + 1, {0, 2, 3})});
  }
  // The site answers the last start event, and says that it has taken so many messages.
  void execute_answer(SiteId site, std::uint64_t taken, bool has_lost_state = false) {
    wire::LinkMemory question;
    machine_.memory().describe(site, question);
    wire::SiteData data = acknowledgement_of_site_1(taken);
    data.set_site(site);
    wire::AckVector ack;
    ASSERT_TRUE(ack.ParseFromString(data.leaves(0).body()));
    ack.mutable_links(0)->mutable_memory()->set_answers(question.asks());
    ack.mutable_links(0)->mutable_memory()->set_learns(has_lost_state);
    data.mutable_leaves(0)->set_body(ack.SerializeAsString());
    execute({site::testing::event(data)});
    ASSERT_FALSE(machine_.memory().closed(site));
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
  execute_start_event();
  ASSERT_TRUE(machine_.memory().closed(1));
  start_wait_.declare_gone(1);
  start_wait_.declare_gone(2);
  ASSERT_TRUE(recovery_.may_give_up_on_sites());
  ASSERT_TRUE(queue_.add_site_data(std::make_shared<wire::SiteData>(acknowledgement_of_site_1(0))));
  EXPECT_FALSE(recovery_.may_give_up_on_sites());
}

TEST_F(SiteRecoveryTest, GivesUpOnASiteThatHasLostItsStateOnlyIfThatIsDeclaredGone) {
  execute_start_event();
  execute_answer(2, 0);
  EXPECT_FALSE(recovery_.may_give_up_on_sites());
  execute_answer(1, 0, /*has_lost_state=*/true);
  EXPECT_FALSE(recovery_.may_give_up_on_sites());
  wire::StatusReply status;
  recovery_.add_status(status);
  EXPECT_EQ(std::vector(status.wait().sites().begin(), status.wait().sites().end()),
            std::vector{1U});
  start_wait_.declare_gone(1);
  EXPECT_TRUE(recovery_.may_give_up_on_sites());
}

TEST_F(SiteRecoveryTest, IsContradictedByHigherNumbersAfterItsOwnStart) {
  execute_start_event();
  recovery_.on_own_start_executed();
  execute_answer(2, 0);
  EXPECT_FALSE(recovery_.is_contradicted());
  execute_answer(1, 5);
  EXPECT_TRUE(recovery_.is_contradicted());
}

// The log of release 0.5 goes on to the end of that recovery, before the next start event.
TEST_F(SiteRecoveryTest, IsNotContradictedWhileItPassesThroughAnEarlierRecovery) {
  execute_start_event();
  execute_answer(1, 5);
  ASSERT_TRUE(machine_.memory().learns());
  finish_step(true);
  EXPECT_FALSE(recovery_.is_contradicted());
  for (const ServerIndex peer : {2U, 3U}) assure(peer, kNonce, /*starts=*/2);
  finish_step(true);
  EXPECT_FALSE(recovery_.is_contradicted()) << "it lags behind its peers";
  execute_start_event();
  finish_step(true);
  EXPECT_TRUE(recovery_.is_contradicted()) << "that recovery has never ended";
}

}  // namespace
}  // namespace steward::ordering
