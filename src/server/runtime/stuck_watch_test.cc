#include "server/runtime/stuck_watch.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward::runtime {
namespace {

class StuckWatchTest : public testing::Test {
 protected:
  void pass(Duration time) {
    for (auto ticks = time / StuckWatch::kTick; ticks > 0; --ticks) watch_.tick();
  }
  void get_stuck() {
    task_ = 1;
    pass(StuckWatch::kStuckAfter + StuckWatch::kTick);
  }

  std::optional<std::uint64_t> task_;
  std::vector<Duration> told_;
  StuckWatch watch_{[this] { return task_; }, [this](Duration lasted) { told_.push_back(lasted); }};
};

TEST_F(StuckWatchTest, AnIdleOrBusyThreadIsNotStuck) {
  pass(60s);
  for (std::uint64_t task = 1; task < 10; ++task) {
    task_ = task;
    pass(StuckWatch::kStuckAfter);
    EXPECT_FALSE(watch_.status());
  }
  EXPECT_TRUE(told_.empty());
}

TEST_F(StuckWatchTest, AStuckServerGivesItsLastStatusWithoutOldAdvice) {
  wire::StatusReply last;
  last.set_sequence(7);
  last.mutable_wait()->add_sites(2);
  watch_.remember(last);
  get_stuck();
  pass(1s);
  const wire::StatusReply status = watch_.status().value();
  EXPECT_EQ(status.stuck_us(), 4'000'000U);
  EXPECT_EQ(status.sequence(), 7U);
  EXPECT_EQ(status.silent(), "is stuck in one step");
  EXPECT_FALSE(status.has_wait());
}

TEST_F(StuckWatchTest, TheEndOfTheStepCountsAtOnceAndIsToldOnce) {
  get_stuck();
  EXPECT_TRUE(watch_.is_stuck());
  task_.reset();
  EXPECT_FALSE(watch_.is_stuck());
  pass(60s);
  EXPECT_EQ(told_, (std::vector{StuckWatch::kStuckAfter, Duration(0)}));
}

}  // namespace
}  // namespace steward::runtime
