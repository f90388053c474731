#include "runtime/open_updates.h"

#include <gtest/gtest.h>

namespace steward::runtime {
namespace {

TEST(OpenUpdates, AKeyWaitsForAnAnswerOrForTheEndOfTheLease) {
  OpenUpdates updates({2, 100}, 1s);
  const OpenUpdates::Time now;
  EXPECT_EQ(updates.open({"a", 1, 1}, 1, now), now);
  EXPECT_EQ(updates.open({"a", 2, 1}, 1, now), now + 1s);
  EXPECT_EQ(updates.open({"b", 1, 1}, 1, now), now);
  EXPECT_FALSE(updates.close({"a", 9, 1}));
  EXPECT_TRUE(updates.close({"a", 1, 1}));
  EXPECT_EQ(updates.open({"a", 3, 1}, 1, now), now + 1s);
  EXPECT_EQ(updates.open({"a", 4, 1}, 1, now + 1s), now + 1s);
}

TEST(OpenUpdates, RepeatsAndBytesCountToo) {
  OpenUpdates updates({2, 100}, 1s);
  const OpenUpdates::Time now;
  EXPECT_EQ(updates.open({"a", 1, 1}, 40, now), now);
  EXPECT_EQ(updates.open({"a", 1, 1}, 40, now), now + 1s);
  EXPECT_TRUE(updates.close({"a", 1, 1}));
  EXPECT_EQ(updates.open({"a", 1, 2}, 99, now), now) << "one answer is for all copies";
  EXPECT_EQ(updates.open({"b", 1, 1}, 100, now), now + 1s);
  EXPECT_EQ(updates.open({"b", 1, 1}, 99, now + 1s), now + 1s);
}

}  // namespace
}  // namespace steward::runtime
