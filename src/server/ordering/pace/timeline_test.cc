#include "server/ordering/pace/timeline.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

TEST(Timeline, SaysWhichValueWasReachedByEachTime) {
  Timeline timeline;
  timeline.add({10ms, 3}, 10ms);
  timeline.add({15ms, 2}, 15ms);
  timeline.add({30ms, 7}, 20ms);
  timeline.add({25ms, 8}, 25ms);
  EXPECT_FALSE(timeline.at(9ms).has_value());
  EXPECT_EQ(timeline.at(10ms).value().value, 3U);
  EXPECT_EQ(timeline.at(29ms).value().value, 3U);
  EXPECT_EQ(timeline.at(30ms).value().value, 8U);
  EXPECT_EQ(timeline.highest(), 8U);
}

TEST(Timeline, KeepsOnePointForEachMillisecondOfTheLastSeconds) {
  Timeline timeline;
  std::uint64_t value = 0;
  for (Duration now{0}; now < 10s; now += 250us) timeline.add({now, ++value}, now);
  EXPECT_EQ(timeline.at(9s + 750us).value().time, 9s);
  EXPECT_TRUE(timeline.at(10s - Timeline::kRemembered).has_value());
  EXPECT_FALSE(timeline.at(9s - Timeline::kRemembered).has_value());
  timeline.add({100s, value + 1}, 100s);
  EXPECT_EQ(timeline.at(99s).value().value, value);
}

}  // namespace
}  // namespace steward::ordering
