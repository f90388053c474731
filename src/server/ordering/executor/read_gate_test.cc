#include "server/ordering/executor/read_gate.h"

#include <gtest/gtest.h>

namespace steward::delivery {
namespace {

class ReadGateTest : public ::testing::Test {
 protected:
  void hear(Sequence delivered, wire::Reads reads, ServerIndex node = 0) {
    wire::NodePosition position;
    position.set_delivered(delivered);
    position.set_reads(reads);
    gate_.on_position(node, position);
  }

  ReadGate gate_{3};
};

TEST_F(ReadGateTest, AnEmptyExecutorMustFirstReachANodeThatMayAnswerReads) {
  gate_.start(0);
  hear(0, wire::READS_UNKNOWN);
  EXPECT_FALSE(gate_.is_open(100));
  hear(5, wire::READS_ALLOWED);
  hear(9, wire::READS_ALLOWED);
  EXPECT_FALSE(gate_.is_open(4));
  EXPECT_TRUE(gate_.is_open(5));
}

TEST_F(ReadGateTest, AnExecutorWithAStateNeedsNoNode) {
  gate_.start(3);
  EXPECT_TRUE(gate_.is_open(3));
}

TEST_F(ReadGateTest, IsClosedUntilTheLostStateHasBeenExecuted) {
  gate_.start(3);
  hear(3, wire::READS_OUTDATED);
  EXPECT_FALSE(gate_.is_open(3));
  hear(20, wire::READS_ALLOWED);
  EXPECT_FALSE(gate_.is_open(19));
  EXPECT_TRUE(gate_.is_open(20));
}

TEST_F(ReadGateTest, OpensWhenTheSiteLearnsThatItHasLostNoWrite) {
  gate_.start(3);
  hear(3, wire::READS_OUTDATED);
  hear(3, wire::READS_ALLOWED);
  EXPECT_TRUE(gate_.is_open(3));
}

TEST_F(ReadGateTest, ANodeThatHasNotAnnouncedTheLossOpensItOnlyFromALaterPosition) {
  gate_.start(3);
  hear(3, wire::READS_OUTDATED, 0);
  hear(3, wire::READS_ALLOWED, 2);
  EXPECT_FALSE(gate_.is_open(3));
  hear(4, wire::READS_ALLOWED, 2);
  EXPECT_TRUE(gate_.is_open(4));
}

TEST_F(ReadGateTest, ALaggingNodeDoesNotCloseIt) {
  gate_.start(3);
  hear(20, wire::READS_ALLOWED);
  hear(3, wire::READS_OUTDATED);
  EXPECT_TRUE(gate_.is_open(20));
}

TEST_F(ReadGateTest, AMajorityClosesItAlthoughACutOffNodeIsAhead) {
  gate_.start(3);
  hear(4, wire::READS_ALLOWED, 2);
  hear(3, wire::READS_OUTDATED, 0);
  hear(3, wire::READS_OUTDATED, 1);
  hear(4, wire::READS_ALLOWED, 2);
  EXPECT_FALSE(gate_.is_open(4));
  hear(20, wire::READS_ALLOWED, 0);
  EXPECT_FALSE(gate_.is_open(19));
  EXPECT_TRUE(gate_.is_open(20));
}

TEST_F(ReadGateTest, AMajorityOpensItWhenTheNodeThatAnnouncedALossIsGone) {
  gate_.start(3);
  hear(3, wire::READS_OUTDATED, 0);
  hear(3, wire::READS_ALLOWED, 1);
  EXPECT_FALSE(gate_.is_open(3));
  hear(3, wire::READS_ALLOWED, 2);
  EXPECT_TRUE(gate_.is_open(3));
}

TEST_F(ReadGateTest, AMajorityClosesItAlthoughACutOffNodeHasOpenedItInBetween) {
  gate_.start(3);
  hear(3, wire::READS_OUTDATED, 0);
  hear(4, wire::READS_ALLOWED, 2);
  hear(3, wire::READS_OUTDATED, 1);
  EXPECT_FALSE(gate_.is_open(4));
}

TEST_F(ReadGateTest, ACutOffNodeThatIsHeardLastDoesNotOutvoteAMajority) {
  gate_.start(3);
  hear(3, wire::READS_OUTDATED, 0);
  hear(3, wire::READS_OUTDATED, 1);
  hear(4, wire::READS_ALLOWED, 2);
  EXPECT_FALSE(gate_.is_open(4));
}

TEST_F(ReadGateTest, NodesThatHaveFallenSilentDoNotKeepItClosed) {
  gate_.start(3);
  for (ServerIndex node = 0; node < 3; ++node) hear(3, wire::READS_OUTDATED, node);
  hear(20, wire::READS_ALLOWED, 2);
  EXPECT_TRUE(gate_.is_open(20));
}

TEST_F(ReadGateTest, StaysClosedOnceTheSiteHasStopped) {
  gate_.start(3);
  hear(20, wire::READS_ALLOWED);
  hear(0, wire::READS_STOPPED);
  hear(21, wire::READS_ALLOWED);
  EXPECT_FALSE(gate_.is_open(21));
}

TEST_F(ReadGateTest, ALaggingNodeThatHasNotHeardOfTheLossDoesNotOpenIt) {
  gate_.start(3);
  hear(10, wire::READS_OUTDATED);
  hear(5, wire::READS_ALLOWED);
  EXPECT_FALSE(gate_.is_open(10));
}

}  // namespace
}  // namespace steward::delivery
