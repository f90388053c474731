#include "process/stop_deadline.h"

#include <gtest/gtest.h>

#include <thread>

namespace steward::process {
namespace {

void hang_while_stopping(bool has_saved_steps) {
  StopDeadline deadline(1ms);
  deadline.set_has_saved_steps(has_saved_steps);
  deadline.begin();
  std::this_thread::sleep_for(100s);
}

TEST(StopDeadlineDeathTest, SucceedsIfEveryStepIsSaved) {
  EXPECT_EXIT(hang_while_stopping(true), ::testing::ExitedWithCode(0), "took too long");
}

TEST(StopDeadlineDeathTest, FailsIfStepsMayBeUnsaved) {
  EXPECT_EXIT(hang_while_stopping(false), ::testing::ExitedWithCode(1), "took too long");
}

void hang_during_a_repair() {
  StopDeadline deadline(1ms);
  deadline.losses()->set_repairing(true);
  deadline.set_has_saved_steps(false);
  deadline.begin();
  std::this_thread::sleep_for(200ms);
  deadline.set_has_saved_steps(true);
  deadline.losses()->set_repairing(false);
  std::this_thread::sleep_for(100s);
}

TEST(StopDeadlineDeathTest, WaitsUntilLostFilesAreWrittenAgain) {
  EXPECT_EXIT(hang_during_a_repair(), ::testing::ExitedWithCode(0), "took too long");
}

TEST(StopDeadline, KeepsTheCodeOfAFailureUntilTheNextRun) {
  StopDeadline deadline(1ms);
  deadline.set_failure(65);
  EXPECT_EQ(deadline.exit_code(), 65);
  deadline.clear_failure();
  EXPECT_EQ(deadline.exit_code(), 0);
}

}  // namespace
}  // namespace steward::process
