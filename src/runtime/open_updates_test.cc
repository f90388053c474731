#include "runtime/open_updates.h"

#include <gtest/gtest.h>

namespace steward::runtime {
namespace {

TEST(OpenUpdates, AKeyWaitsForAnAnswerOrForTheEndOfTheLease) {
  OpenUpdates updates({2, 100, 10}, 1s);
  const OpenUpdates::Time now;
  EXPECT_EQ(updates.open({"a", 1, 1}, 1, now), now);
  EXPECT_EQ(updates.open({"a", 2, 1}, 1, now), now + 1s);
  EXPECT_EQ(updates.open({"b", 1, 1}, 1, now), now);
  EXPECT_FALSE(updates.close({"a", 9, 1}, true, now));
  EXPECT_TRUE(updates.close({"a", 1, 1}, true, now));
  EXPECT_EQ(updates.open({"a", 3, 1}, 1, now), now + 1s);
  EXPECT_EQ(updates.open({"a", 4, 1}, 1, now + 1s), now + 1s);
}

TEST(OpenUpdates, RepeatsAndBytesCountToo) {
  OpenUpdates updates({2, 100, 10}, 1s);
  const OpenUpdates::Time now;
  EXPECT_EQ(updates.open({"a", 1, 1}, 40, now), now);
  EXPECT_EQ(updates.open({"a", 1, 1}, 40, now), now + 1s);
  EXPECT_TRUE(updates.close({"a", 1, 1}, true, now));
  EXPECT_EQ(updates.open({"a", 1, 2}, 99, now), now) << "one answer is for all copies";
  EXPECT_EQ(updates.open({"b", 1, 1}, 100, now), now + 1s);
  EXPECT_EQ(updates.open({"b", 1, 1}, 99, now + 1s), now + 1s);
}

TEST(OpenUpdates, RepeatsThatAreAnsweredAtOnceHaveARate) {
  OpenUpdates updates({5, 100, 10}, 1s);
  const OpenUpdates::Time begun;
  auto now = begun;
  for (std::uint64_t timestamp = 1; timestamp < 100; ++timestamp) {
    EXPECT_EQ(updates.open({"a", 1, timestamp}, 1, now), now);
    updates.close({"a", 1, timestamp}, true, now);
  }
  for (int copy = 0; copy <= 30; ++copy) {
    now = updates.open({"a", 1, 99}, 1, now);
    updates.close({"a", 1, 99}, false, now);
  }
  EXPECT_EQ(now - begun, 2s) << "ten at once, then ten a second";
}

}  // namespace
}  // namespace steward::runtime
