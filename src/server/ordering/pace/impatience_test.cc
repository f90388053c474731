#include "server/ordering/pace/impatience.h"

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class ImpatienceTest : public PacePartTest {
 protected:
  ImpatienceTest() { impatience_.follow(4, true); }

  static wire::Impatient complaint(bool agrees = false, View view = 4) {
    wire::Impatient message;
    message.set_view(view);
    message.set_agrees(agrees);
    return message;
  }

  Impatience& impatience_ = shared_.impatience;
};

TEST_F(ImpatienceTest, AgreesWithTwoComplaintsAndLeavesWithAQuorumThatAgrees) {
  impatience_.complain();
  EXPECT_FALSE(take_pace().at(0).second.impatient().agrees());
  impatience_.on_message(2, complaint());
  EXPECT_TRUE(take_pace().at(0).second.impatient().agrees());
  impatience_.on_message(3, complaint(true));
  pass(60s);
  EXPECT_FALSE(impatience_.should_leave());
  impatience_.on_message(2, complaint(true));
  EXPECT_TRUE(impatience_.should_leave());
  impatience_.follow(5, true);
  EXPECT_FALSE(impatience_.agrees() || impatience_.should_leave());
}

TEST_F(ImpatienceTest, AnAgreementIsDurableBeforeItIsSentAndOutlastsARestart) {
  impatience_.on_message(2, complaint());
  impatience_.on_message(3, complaint());
  EXPECT_TRUE(box_.output().sync && box_.output().sends.at(0).promise);
  EXPECT_EQ(box_.output().write.puts.at(0).first, step::layout::agreement_key());
  Impatience restarted(epoch_.site().quorums(), 4, box_);
  restarted.follow(4, true);
  restarted.on_message(2, complaint(true));
  restarted.on_message(3, complaint(true));
  EXPECT_TRUE(restarted.should_leave());
  restarted.follow(5, true);
  EXPECT_FALSE(restarted.agrees());
}

TEST_F(ImpatienceTest, OneServerAchievesNothingWithStaleOrForeignComplaints) {
  impatience_.on_message(2, complaint());
  pass(1s);
  impatience_.on_message(0, complaint(true, ~View{0}));
  for (int i = 0; i < 3; ++i) impatience_.on_message(3, complaint(true));
  EXPECT_FALSE(impatience_.agrees());
  EXPECT_TRUE(take_pace().empty());
}

TEST_F(ImpatienceTest, RepeatsItsAgreementAtMostFourTimesInASecond) {
  impatience_.on_message(2, complaint());
  for (int i = 0; i < 200; ++i, pass(10ms)) impatience_.on_message(3, complaint());
  const auto sent = take_pace();
  ASSERT_EQ(sent.size(), 8U);
  EXPECT_TRUE(sent.back().second.impatient().agrees());
}

TEST_F(ImpatienceTest, AServerThatHasLeftAgreesAboutEachViewThatItHasGivenUp) {
  impatience_.await(7);
  for (const View view : {3U, 7U}) impatience_.on_message(2, complaint(false, view));
  EXPECT_TRUE(take_pace().empty());
  for (int i = 0; i < 10; ++i) impatience_.on_message(2, complaint(false, 4));
  impatience_.on_message(3, complaint(false, 6));
  const auto sent = take_pace();
  ASSERT_EQ(sent.size(), 2U);
  EXPECT_EQ(sent[0].second.impatient().view(), 4U);
  EXPECT_EQ(sent[1].second.impatient().view(), 6U);
  EXPECT_TRUE(sent[0].second.impatient().agrees() && sent[1].second.impatient().agrees());
  EXPECT_FALSE(impatience_.agrees());
}

TEST_F(ImpatienceTest, AServerThatDoesNotVoteSaysNothing) {
  impatience_.follow(4, false);
  impatience_.complain();
  for (const ServerIndex peer : {0U, 2U, 3U}) impatience_.on_message(peer, complaint(true));
  EXPECT_TRUE(take_pace().empty());
  EXPECT_FALSE(impatience_.should_leave());
}

TEST_F(ImpatienceTest, ServersThatOnlyCrashNeedAQuorumOfComplaints) {
  Impatience paxos({5, 2, false}, std::nullopt, box_);
  paxos.follow(4, true);
  paxos.complain();
  paxos.on_message(2, complaint());
  EXPECT_FALSE(paxos.agrees());
  paxos.on_message(3, complaint());
  EXPECT_TRUE(paxos.agrees());
}

}  // namespace
}  // namespace steward::ordering
