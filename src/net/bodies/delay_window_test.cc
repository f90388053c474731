#include "net/bodies/delay_window.h"

#include <gtest/gtest.h>

namespace steward::bodies {
namespace {

TEST(DelayWindow, HoldsWhatTheLinkCarriesWithinTheTarget) {
  DelayWindow window(500ms, {});
  window.add_sample(1s, 100'000, 100ms);
  EXPECT_EQ(window.bytes(), 600'000U);
  window.add_sample(1s, 3000, 100ms);
  EXPECT_EQ(window.bytes(), 600'000U);
  window.add_sample(1s, 600'000, 3s);
  EXPECT_EQ(window.bytes(), 120'000U);
}

TEST(DelayWindow, FollowsADelayThatHasGrownButNotWithoutLimit) {
  DelayWindow window(500ms, {});
  window.add_sample(0s, 3000, 50ms);
  for (Duration now = 1s; now <= 40s; now += 1s) window.add_sample(now, 3000, 850ms);
  EXPECT_GT(window.target(), 850ms);
  for (Duration now = 41s; now <= 400s; now += 1s) window.add_sample(now, 3000, 20s);
  EXPECT_EQ(window.target(), 1500ms);
}

}  // namespace
}  // namespace steward::bodies
