#include "protocol/site/machine_timers.h"

#include <gtest/gtest.h>

namespace steward::site {
namespace {

TEST(MachineTimers, OnlyTheNewestGenerationOfATimerCounts) {
  MachineTimers timers;
  LmOutputs out;
  timers.arm(kAckTimer, 5ms, out);
  timers.arm(kPendingTimer, 7ms, out);
  timers.arm_again(kAckTimer, out);
  EXPECT_FALSE(timers.is_armed(kAckTimer, 1));
  EXPECT_TRUE(timers.is_armed(kPendingTimer, 2));
  EXPECT_TRUE(timers.is_armed(kAckTimer, 3));
  EXPECT_EQ(out.timers.back().after, 5ms);
}

TEST(MachineTimers, ReportsOnlyWhatTheServerMustChange) {
  MachineTimers timers;
  LmOutputs out;
  for (const bool wanted : {false, true, true, false, false}) {
    timers.keep_armed(kRemindTimer, wanted, 5ms, out);
  }
  ASSERT_EQ(out.timers.size(), 2U);
  EXPECT_EQ(out.timers[1].generation, 1U);
  EXPECT_FALSE(out.timers[1].after.has_value());
}

TEST(MachineTimers, ASnapshotReplacesTheTimersAndTheNextGeneration) {
  MachineTimers timers;
  LmOutputs out;
  timers.arm(kAckTimer, 5ms, out);
  timers.skip_generations(100);
  wire::MachinePage page;
  timers.collect(page);

  MachineTimers loaded;
  loaded.arm(kEmptyTimer, 1ms, out);
  loaded.load(page);
  ASSERT_EQ(loaded.all().size(), 1U);
  EXPECT_EQ(loaded.all()[0].after, 5ms);
  EXPECT_TRUE(loaded.is_armed(kAckTimer, 1));
  loaded.arm(kPendingTimer, 1ms, out);
  EXPECT_TRUE(loaded.is_armed(kPendingTimer, 102));
}

}  // namespace
}  // namespace steward::site
