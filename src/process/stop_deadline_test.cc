#include "process/stop_deadline.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <thread>

namespace steward::process {
namespace {

constexpr Duration kStallPeriod = 1s;
constexpr int kStalledCode = 7;

void hang_while_stopping() {
  exit_when_stalled(kStallPeriod, kStalledCode);
  std::this_thread::sleep_for(100 * kStallPeriod);
}

void work_while_stopping() {
  exit_when_stalled(kStallPeriod, kStalledCode);
  const auto end = std::chrono::steady_clock::now() + 2 * kStallPeriod;
  while (std::chrono::steady_clock::now() < end) {
  }
  std::_Exit(0);
}

TEST(StopDeadlineDeathTest, EndsAProcessThatHangsAndSaysWhy) {
  EXPECT_EXIT(hang_while_stopping(), ::testing::ExitedWithCode(kStalledCode), "makes no progress");
}

TEST(StopDeadlineDeathTest, LetsSlowWorkFinish) {
  EXPECT_EXIT(work_while_stopping(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace steward::process
