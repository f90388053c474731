#include "runtime/lanes.h"

#include <gtest/gtest.h>

#include "common/time.h"

namespace steward::runtime {
namespace {

// The lanes of the next tasks; those of "s" are slow.
Bytes turns(Lanes& lanes, int count) {
  Bytes order;
  for (int i = 0; i < count; ++i) {
    const Bytes lane = lanes.take({}).lane;
    lanes.used(lane, lane == "s" ? 3ms : 1ms);
    order += lane;
  }
  return order;
}

TEST(Lanes, TimeIsSharedAndNotSavedUp) {
  Lanes lanes;
  for (int i = 0; i < 1000; ++i) lanes.add("s", [] {});
  turns(lanes, 100);
  for (int i = 0; i < 1000; ++i) lanes.add("q", [] {});
  EXPECT_EQ(turns(lanes, 8), "qqqsqqqs");
}

TEST(Lanes, OneThatPausesIsPassed) {
  Lanes lanes;
  const Lanes::Clock::time_point later(1s);
  lanes.add("s", [] {});
  lanes.pause("s", later);
  lanes.add("q", [] {});
  EXPECT_EQ(turns(lanes, 1), "q");
  EXPECT_EQ(lanes.due(), later);
}

}  // namespace
}  // namespace steward::runtime
