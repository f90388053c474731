#include "common/features.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward {
namespace {

TEST(Features, HaveOneRowEachInAscendingOrder) {
  std::uint32_t before = 0;
  for (std::size_t i = 0; i < kFeatures.size(); ++i) {
    const FeatureRow& row = kFeatures.at(i);
    EXPECT_EQ(static_cast<std::size_t>(row.feature), i);
    EXPECT_LE(row.since - before, 1U) << row.effect;
    EXPECT_FALSE(row.effect.empty());
    before = row.since;
  }
}

TEST(Features, ApplyFromTheirNumberOn) {
  for (const FeatureRow& row : kFeatures) {
    EXPECT_FALSE(Rules(row.since - 1).has(row.feature)) << row.effect;
    EXPECT_TRUE(Rules(row.since).has(row.feature)) << row.effect;
    EXPECT_TRUE(Rules::newest().has(row.feature)) << row.effect;
    EXPECT_FALSE(Rules::oldest().has(row.feature)) << row.effect;
  }
}

// A feature that joined or left a released number would change what stored logs mean.
TEST(Features, OfReleasedNumbersAreFrozen) {
  const std::vector<int> released = {0, 4, 3, 8, 1, 1, 2, 20, 17, 23};
  std::vector<int> counted(released.size());
  for (const FeatureRow& row : kFeatures) {
    if (row.since < counted.size()) ++counted[row.since];
  }
  EXPECT_EQ(counted, released);
}

TEST(Features, OfALaterReleaseAreNotKnown) {
  EXPECT_TRUE(Rules::newest().is_known());
  EXPECT_FALSE(Rules(kNewestRules + 1).is_known());
}

}  // namespace
}  // namespace steward
