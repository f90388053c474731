#include "server/ordering/executor/catch_up.h"

#include <gtest/gtest.h>

#include "server/ordering/executor/testing/deliveries.h"

namespace steward::delivery {
namespace {

// Executor 4 begins with trusted node 1 as its source.
class CatchUpTest : public ::testing::Test {
 protected:
  static constexpr int kNobody = -1;
  static constexpr Sequence kFar = Sequence{1} << 40;

  // These members announce a position, and then the interval ends. Returns who is asked.
  int tick(Sequence executed, const std::map<ServerIndex, Sequence>& positions = {}) {
    for (const auto& [member, position] : positions) catch_up_.on_announced(member, position);
    const auto request = catch_up_.on_tick(executed);
    return request ? static_cast<int>(request->member) : kNobody;
  }
  std::vector<int> asked_in(int ticks, const std::map<ServerIndex, Sequence>& positions) {
    std::vector<int> asked;
    for (int i = 0; i < ticks; ++i) {
      if (const int member = tick(0, positions); member != kNobody) asked.push_back(member);
    }
    return asked;
  }

  CatchUp catch_up_{testing::one_trusted_site().sites[0], 4};
};

TEST_F(CatchUpTest, AsksNobodyIfEachPositionIsReachedWithinAnInterval) {
  for (Sequence executed = 0; executed < 10; ++executed) {
    EXPECT_EQ(tick(executed, {{0, executed + 1}, {3, executed + 1}}), kNobody);
  }
  EXPECT_EQ(catch_up_.source(), 1U);
}

TEST_F(CatchUpTest, TheNodeThatIsAskedBecomesTheSource) {
  EXPECT_EQ(tick(0, {{0, 5}, {3, 5}}), kNobody);
  EXPECT_TRUE(catch_up_.is_behind(4));
  EXPECT_FALSE(catch_up_.is_behind(5));
  EXPECT_EQ(tick(0), 0);
  EXPECT_EQ(catch_up_.source(), 0U);
}

TEST_F(CatchUpTest, AsksAMemberThatHasFallenSilentOnlyOnce) {
  tick(0, {{2, 5}});
  EXPECT_EQ(asked_in(100, {}), std::vector{2});
}

TEST_F(CatchUpTest, DoesNotAskAgainWhileTheBatchesArrive) {
  tick(0, {{0, 50}});
  ASSERT_EQ(tick(0), 0);
  for (Sequence executed = 1; executed < 20; ++executed) {
    EXPECT_EQ(tick(executed, {{0, 50}, {2, 50}}), kNobody);
  }
  EXPECT_EQ(tick(19), 2);
}

TEST_F(CatchUpTest, TriesEveryNodeBeforeAnExecutorAndDoublesItsPause) {
  EXPECT_EQ(asked_in(20, {{0, 5}, {1, 5}, {2, 5}, {3, 5}}), (std::vector{2, 0, 1, 3, 2}));
}

TEST_F(CatchUpTest, ALyingExecutorDoesNotDelayARequestToANode) {
  EXPECT_LT(asked_in(100, {{3, kFar}}).size(), 12U);
  EXPECT_EQ(catch_up_.source(), 1U);
  tick(0, {{2, 1}});
  EXPECT_EQ(tick(0), 2);
}

TEST_F(CatchUpTest, ACorrectExecutorHasItsTurnBesideALiar) {
  asked_in(100, {{3, kFar}});
  const auto asked = asked_in(2 * CatchUp::kLongestPause, {{3, kFar}, {5, 1}});
  EXPECT_EQ(std::ranges::count(asked, 5), 1);
}

}  // namespace
}  // namespace steward::delivery
