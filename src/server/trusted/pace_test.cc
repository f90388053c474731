#include "server/trusted/pace.h"

#include "server/trusted/testing/node_part_test.h"

namespace steward::trusted {
namespace {

class PaceTest : public NodePartTest {
 protected:
  Pace pace_{box_};
};

TEST_F(PaceTest, HoldsBackOnlyWhileTheExecutorsAreKnownToBeFarBehind) {
  EXPECT_FALSE(pace_.holds_back(100, std::nullopt));
  EXPECT_FALSE(pace_.holds_back(100, 100 - Pace::kMostLag));
  EXPECT_TRUE(pace_.holds_back(101, 100 - Pace::kMostLag));
  EXPECT_EQ(take_timer(step::TimerClass::kPace), Pace::kPatience);
  EXPECT_FALSE(pace_.holds_back(101, 101 - Pace::kMostLag));
}

TEST_F(PaceTest, GivesUpOnExecutorsUntilTheyMakeProgress) {
  EXPECT_TRUE(pace_.holds_back(100, 10));
  pace_.on_timer();
  EXPECT_FALSE(pace_.holds_back(100, 10));
  EXPECT_TRUE(pace_.holds_back(100, 11));
}

TEST_F(PaceTest, APositionThatMovesBackAndForthIsNoProgress) {
  EXPECT_TRUE(pace_.holds_back(100, 20));
  (void)take_timer(step::TimerClass::kPace);
  EXPECT_TRUE(pace_.holds_back(100, 10));
  EXPECT_TRUE(pace_.holds_back(100, 20));
  EXPECT_EQ(take_timer(step::TimerClass::kPace), std::nullopt);
}

}  // namespace
}  // namespace steward::trusted
