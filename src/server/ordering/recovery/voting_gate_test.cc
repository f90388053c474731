#include "server/ordering/recovery/voting_gate.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class VotingGateTest : public PartTest {
 protected:
  void send(wire::Kind kind, bool promise = false) {
    box_.send(box_.others(), kind, wire::Share());
    box_.output().sends.back().promise = promise;
  }
};

TEST_F(VotingGateTest, ANewServerAsksItsSiteAfterADurableWrite) {
  gate_.perform(gate_.start());
  gate_.seal_output(gate_.voting());
  EXPECT_FALSE(gate_.voting());
  EXPECT_TRUE(box_.output().sync);
  EXPECT_FALSE(box_.output().write.puts.empty());
  const auto questions = take_sent(wire::KIND_INTRODUCTION);
  ASSERT_EQ(questions.size(), 3U);
  EXPECT_TRUE(questions[0].promise && questions[0].sign);
}

TEST_F(VotingGateTest, WithholdsOnlyWhatSpeaksForTheServer) {
  send(wire::KIND_SHARE);
  send(wire::KIND_FORWARD);
  send(wire::KIND_HIERARCHY, true);
  gate_.seal_output(false);
  EXPECT_EQ(take_sent(wire::KIND_FORWARD).size(), 1U);
  EXPECT_TRUE(box_.output().sends.empty());
  gate_.release_withheld();
  gate_.seal_output(true);
  EXPECT_FALSE(take_sent(wire::KIND_SHARE).at(0).life.has_value());
  EXPECT_TRUE(take_sent(wire::KIND_HIERARCHY).at(0).life.has_value());
}

TEST_F(VotingGateTest, ReleasesMessagesInTheOrderInWhichTheyWereDecided) {
  send(wire::KIND_SHARE);
  gate_.seal_output(false);
  send(wire::KIND_HIERARCHY, true);
  gate_.release_withheld();
  EXPECT_EQ(box_.output().sends.front().kind, wire::KIND_SHARE);
}

TEST_F(VotingGateTest, WithholdsABoundedNumber) {
  for (std::size_t i = 0; i < 2 * VotingGate::kMaxWithheld; ++i) send(wire::KIND_SHARE);
  gate_.seal_output(false);
  gate_.check_invariants();
  gate_.release_withheld();
  EXPECT_EQ(box_.output().sends.size(), VotingGate::kMaxWithheld);
}

}  // namespace
}  // namespace steward::ordering
