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
    pass(3s + StuckWatch::kTick);
  }
  wire::StatusReply current_status() const {
    wire::StatusReply status;
    watch_.fill(status);
    return status;
  }

  std::optional<std::uint64_t> task_;
  std::optional<std::uint64_t> write_;
  std::optional<std::uint64_t> job_;
  std::vector<StuckWatch::Stuck> told_;
  StuckWatch watch_{{{wire::WORK_STEP, [this] { return task_; }},
                     {wire::WORK_DISK, [this] { return write_; }},
                     {wire::WORK_SIGNING, [this] { return job_; }}},
                    [this](const StuckWatch::Stuck& stuck) { told_.push_back(stuck); }};
};

TEST_F(StuckWatchTest, AnIdleOrBusyThreadIsNotStuck) {
  pass(60s);
  for (std::uint64_t task = 1; task < 10; ++task) {
    task_ = write_ = job_ = task;
    pass(3s);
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
  EXPECT_EQ(watch_.stuck().step, 3s);
  task_.reset();
  EXPECT_EQ(watch_.stuck().step, 0s);
  pass(60s);
  EXPECT_EQ(told_, (std::vector<StuckWatch::Stuck>{{.step = 3s}, {}}));
}

TEST_F(StuckWatchTest, AHungWriteMarksTheCurrentStatusUntilItEnds) {
  write_ = 1;
  pass(5s + StuckWatch::kTick);
  EXPECT_EQ(told_,
            (std::vector<StuckWatch::Stuck>{{.other = 5s, .kind = wire::WORK_DISK, .disk = 5s}}));
  EXPECT_FALSE(watch_.status()) << "the protocol thread still answers";
  EXPECT_EQ(current_status().silent(), "is stuck in a write to its disk");
  EXPECT_EQ(current_status().stuck_work().lasted_us(), 5'000'000U);
  write_ = 2;
  EXPECT_EQ(current_status().ByteSizeLong(), 0U);
}

TEST_F(StuckWatchTest, ASigningJobMayTakeLongButNotForEver) {
  job_ = 1;
  pass(30s);
  EXPECT_TRUE(told_.empty());
  pass(StuckWatch::kTick);
  EXPECT_EQ(current_status().silent(), "is stuck in a signing job");
}

TEST_F(StuckWatchTest, WorkThatWaitsForAHungWriteDoesNotHideIt) {
  write_ = 1;
  pass(1s);
  task_ = job_ = 1;
  pass(60s);
  const wire::StatusReply status = watch_.status().value();
  EXPECT_GT(status.stuck_us(), 0U);
  EXPECT_EQ(status.stuck_work().kind(), wire::WORK_DISK);
}

TEST_F(StuckWatchTest, TheDiskIsJudgedApartFromOlderWork) {
  job_ = 1;
  pass(60s);
  write_ = 1;
  pass(1s);
  EXPECT_EQ(watch_.stuck().disk, 0s);
  pass(5s + StuckWatch::kTick);
  EXPECT_EQ(watch_.stuck().disk, 6s);
  EXPECT_EQ(watch_.stuck().kind, wire::WORK_SIGNING);
}

}  // namespace
}  // namespace steward::runtime
