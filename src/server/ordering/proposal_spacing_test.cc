#include "server/ordering/proposal_spacing.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

// The window has 16 places, of which 12 are spaced.
class ProposalSpacingTest : public PartTest {
 protected:
  ProposalSpacingTest() { pass(1000s); }

  void pass(Duration time) {
    box_.set_time(box_.now() + time);
    spacing_.follow(now_);
  }
  void propose() {
    ++now_.proposed;
    pass(0ms);
  }
  void commit_one_in(Duration time) {
    propose();
    now_.committed = now_.proposed;
    pass(time);
  }
  // Proposes whenever that is allowed, and returns how often it was.
  int proposals_in(Duration time) {
    int proposals = 0;
    for (; time > 0ms; time -= 1ms, pass(1ms)) {
      for (; !spacing_.postpones() && proposals < 100; ++proposals) propose();
    }
    return proposals;
  }

  ClusterConfig config_ = three_sites_with_long_log();
  ProposalSpacing spacing_{config_, box_};
  ProposalSpacing::Position now_{true};
};

TEST_F(ProposalSpacingTest, TheWindowLastsForOneRoundTrip) {
  commit_one_in(240ms);
  commit_one_in(240ms);
  EXPECT_EQ(spacing_.pause(), 20ms);
  EXPECT_EQ(proposals_in(1ms), 4);
  EXPECT_EQ(box_.output().timers.at(0).after, 20ms);
  EXPECT_EQ(proposals_in(240ms), 12);
}

TEST_F(ProposalSpacingTest, NoUpdateWaitsLongerThanOnePause) {
  commit_one_in(240ms);
  commit_one_in(240ms);
  for (int i = 0; i < 16; ++i) propose();
  EXPECT_TRUE(spacing_.postpones());
  pass(19ms);
  propose();
  EXPECT_TRUE(spacing_.postpones());
  pass(1ms);
  EXPECT_FALSE(spacing_.postpones());
}

TEST_F(ProposalSpacingTest, AnOutageDoesNotLengthenThePause) {
  commit_one_in(10s);
  EXPECT_EQ(spacing_.pause(), 0ms);
  commit_one_in(120ms);
  commit_one_in(10s);
  EXPECT_EQ(spacing_.pause(), 10ms);
}

TEST_F(ProposalSpacingTest, SlowSitesLengthenThePauseOnlyUpToItsLimit) {
  commit_one_in(120ms);
  for (int i = 0; i < 4; ++i) commit_one_in(10s);
  EXPECT_EQ(spacing_.pause(), config_.timeouts.view_change / 32);
}

TEST_F(ProposalSpacingTest, ASiteThatLosesTheLeadForgetsItsTimes) {
  commit_one_in(240ms);
  commit_one_in(240ms);
  now_.leads = false;
  EXPECT_EQ(proposals_in(1ms), 100);
  EXPECT_EQ(spacing_.pause(), 0ms);
}

TEST_F(ProposalSpacingTest, DoesNothingWithASmallWindow) {
  config_.ordering.wide_window = 7;
  commit_one_in(240ms);
  commit_one_in(240ms);
  EXPECT_EQ(spacing_.pause(), 0ms);
}

TEST_F(ProposalSpacingTest, DoesNothingIfTheLogIsShorterThanTheWindow) {
  --config_.ordering.wide_checkpoint_interval;
  commit_one_in(240ms);
  commit_one_in(240ms);
  EXPECT_EQ(spacing_.pause(), 0ms);
}

}  // namespace
}  // namespace steward::ordering
