#include "server/trusted/log_check.h"

#include "server/trusted/testing/node_part_test.h"

namespace steward::trusted {
namespace {

class LogCheckTest : public NodePartTest {
 protected:
  LogCheckTest() : NodePartTest(trusted_sites(1)) {}

  void show(ServerIndex from, Sequence proven) {
    verify::Reported in{{}, proven};
    in.body.set_receipt("");
    check_.on_report(from, in);
  }
  void hold(std::size_t bytes) { check_.hold({"client", 1, 1, Bytes(bytes, 'u')}); }
  std::string complaint() const {
    wire::StatusReply status;
    check_.add_status(status);
    return status.silent();
  }

  LogCheck check_{epoch_, box_};
};

TEST_F(LogCheckTest, ANodeWithOtherSitesNeedsNoCheck) {
  ordering::EpochConfig epoch = epoch_;
  epoch.cluster = trusted_sites(3);
  const LogCheck check(epoch, box_);
  EXPECT_TRUE(check.has_passed());
  EXPECT_FALSE(check.wants_receipts());
}

TEST_F(LogCheckTest, KeepsUpdatesUntilEnoughExecutorsHaveShownTheirReceipts) {
  hold(10);
  show(3, 0);
  show(3, 0);
  check_.on_report(4, {});
  EXPECT_TRUE(check_.follow(0).empty());
  EXPECT_TRUE(check_.wants_receipts());
  show(4, 0);
  EXPECT_EQ(check_.follow(0).size(), 1U);
  EXPECT_TRUE(check_.has_passed());
  EXPECT_TRUE(check_.follow(0).empty());
}

TEST_F(LogCheckTest, OneReceiptBeyondTheLogStopsTheNodeUntilItHasCaughtUp) {
  show(3, 5);
  show(4, 0);
  (void)check_.follow(4);
  EXPECT_FALSE(check_.has_passed());
  EXPECT_TRUE(check_.is_behind(4));
  EXPECT_EQ(take_timer(step::TimerClass::kLogCheck), LogCheck::kComplainAfter);
  EXPECT_EQ(complaint(), "");
  check_.on_timer(4);
  EXPECT_NE(complaint().find("receipt for sequence 5"), std::string::npos);
  EXPECT_EQ(box_.output().orders.size(), 1U);

  show(3, 9);  // Only its first receipt counts.
  (void)check_.follow(5);
  EXPECT_TRUE(check_.has_passed());
  EXPECT_EQ(complaint(), "");
}

TEST_F(LogCheckTest, AHigherReceiptThatComesLastStopsTheNodeAgain) {
  show(3, 0);
  show(4, 0);
  (void)check_.follow(0);
  ASSERT_TRUE(check_.has_passed());
  show(5, 7);
  (void)check_.follow(0);
  EXPECT_FALSE(check_.has_passed());
  (void)check_.follow(7);
  EXPECT_TRUE(check_.has_passed());
}

TEST_F(LogCheckTest, TheUpdatesThatItKeepsAreBounded) {
  for (int i = 0; i < 6; ++i) hold(LogCheck::kMostHeldBytes / 4);
  show(3, 0);
  show(4, 0);
  EXPECT_EQ(check_.follow(0).size(), 4U);
}

}  // namespace
}  // namespace steward::trusted
