#include "common/throttle.h"

#include <gtest/gtest.h>

namespace steward {
namespace {

TEST(Throttle, APauseLastsTwiceAsLongAsTheHeavyWork) {
  Throttle throttle(2s);
  throttle.heavy_ended(10ms);
  EXPECT_LT(throttle.until(), 0s);
  throttle.slowed(100ms, 110ms);
  EXPECT_EQ(throttle.until(), 130ms);
  throttle.heavy_ended(120ms);
  EXPECT_EQ(throttle.until(), 160ms);
  throttle.slowed(150ms, 170ms);
  EXPECT_EQ(throttle.until(), 190ms) << "the last pause does not count as heavy work";
}

TEST(Throttle, NothingExtendsAPauseBeyondTheLongest) {
  Throttle throttle(2s);
  for (Duration now = 1s; now < 3s; now += 100ms) {
    throttle.slowed(now - 100ms, now);
    throttle.heavy_ended(now);
  }
  EXPECT_EQ(throttle.until(), 3s);
}

TEST(Throttle, OnlyAFrequentClientIsSlowAndOnlyAtThreeTimesItsBest) {
  Throttle::Baseline baseline;
  EXPECT_FALSE(baseline.is_slow(0ms, 50ms));
  EXPECT_TRUE(baseline.is_slow(50ms, 100ms)) << "its best latency is not known yet";
  EXPECT_FALSE(baseline.is_slow(100ms, 110ms));
  EXPECT_FALSE(baseline.is_slow(110ms, 140ms));
  EXPECT_TRUE(baseline.is_slow(140ms, 171ms));
  EXPECT_FALSE(baseline.is_slow(1s, 2s));
}

TEST(Throttle, AClusterThatHasBecomeSlowerGetsANewBaseline) {
  Throttle::Baseline baseline;
  baseline.is_slow(0ms, 1ms);
  Duration now = 1ms;
  for (; now < 25s; now += 100ms) baseline.is_slow(now, now + 100ms);
  EXPECT_FALSE(baseline.is_slow(now, now + 100ms));
}

}  // namespace
}  // namespace steward
