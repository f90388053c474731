#include "server/runtime/recovery_clock.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

class RecoveryClockTest : public testing::Test {
 protected:
  std::uint64_t seconds_at(int second, const metrics::Gauge& gauge) {
    clock_.look(status_, RecoveryClock::Clock::time_point(std::chrono::seconds(second)));
    wire::StatusReply filled;
    clock_.fill(filled);
    return wire::counter_of(filled, gauge) / 1000;
  }
  void set_backlog(std::uint64_t executed, std::uint64_t followed, bool is_fetching) {
    status_.mutable_backlog()->set_executed(executed);
    status_.mutable_backlog()->set_followed(followed);
    status_.mutable_backlog()->set_is_fetching(is_fetching);
  }

  RecoveryClock clock_;
  wire::StatusReply status_;
};

TEST_F(RecoveryClockTest, TheTimeWithoutVotesBeginsAnewWithEachReasonAndAfterAFetch) {
  EXPECT_EQ(seconds_at(100, counters::kNotVotingMs), 0U);
  status_.set_silent("asks");
  EXPECT_EQ(seconds_at(101, counters::kNotVotingMs), 0U);
  EXPECT_EQ(seconds_at(131, counters::kNotVotingMs), 30U);
  status_.set_silent("learns");
  EXPECT_EQ(seconds_at(132, counters::kNotVotingMs), 0U);
  status_.mutable_transfer()->set_sequence(128);
  EXPECT_EQ(seconds_at(500, counters::kNotVotingMs), 0U);
  status_.clear_transfer();
  EXPECT_EQ(seconds_at(502, counters::kNotVotingMs), 2U);
}

TEST_F(RecoveryClockTest, ATrustedNodeReportsNoStallOfTheFetch) {
  set_backlog(128, 130, true);
  EXPECT_EQ(seconds_at(10, counters::kCatchUpStalledMs), 0U);
  EXPECT_EQ(seconds_at(25, counters::kCatchUpStalledMs), 0U);
}

TEST_F(RecoveryClockTest, AFetchAdvancesOnlyWithItsBytes) {
  status_.mutable_transfer()->set_sequence(128);
  set_backlog(128, 130, true);
  EXPECT_EQ(seconds_at(10, counters::kCatchUpStalledMs), 0U);
  set_backlog(128, 900, true);
  EXPECT_EQ(seconds_at(25, counters::kCatchUpStalledMs), 15U);
  status_.mutable_transfer()->set_fetched_bytes(1);
  EXPECT_EQ(seconds_at(26, counters::kCatchUpStalledMs), 0U);
  EXPECT_EQ(seconds_at(26, counters::kBacklogLeftMs), 0U);
}

TEST_F(RecoveryClockTest, ABacklogAdvancesOnlyIfItShrinks) {
  set_backlog(0, 1000, false);
  EXPECT_EQ(seconds_at(10, counters::kBacklogLeftMs), 0U);
  set_backlog(300, 1100, false);
  EXPECT_EQ(seconds_at(12, counters::kBacklogLeftMs), 8U);
  set_backlog(600, 1700, false);
  EXPECT_EQ(seconds_at(32, counters::kCatchUpStalledMs), 20U);
  EXPECT_EQ(seconds_at(32, counters::kBacklogLeftMs), 0U);
  status_.clear_backlog();
  EXPECT_EQ(seconds_at(40, counters::kCatchUpStalledMs), 0U);
}

}  // namespace
}  // namespace steward::runtime
