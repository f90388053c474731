#include "server/runtime/standstill.h"

#include <gtest/gtest.h>

#include "wire/status_counters.h"

namespace steward::runtime {
namespace {

class StandstillTest : public ::testing::Test {
 protected:
  // So many seconds after the start; what the server then says of itself.
  void look(int second, bool waits, std::uint64_t executed) {
    wire::StatusReply status;
    status.set_updates_wait(waits);
    status.set_updates_executed(executed);
    watch_.look(status, start_ + std::chrono::seconds(second));
    watch_.fill(status);
    stands_ = status.standstill_us() / 1'000'000;
    idle_ = status.idle_us() / 1'000'000;
  }

  std::uint64_t seconds_in(const metrics::Metric& counter, int second, wire::StatusReply status) {
    watch_.look(status, start_ + std::chrono::seconds(second));
    watch_.fill(status);
    return wire::counter_of(status, counter) / 1000;
  }

  // The updates of other sites are executed all the time.
  std::uint64_t unanswered(int second, std::uint64_t asked, std::uint64_t ended, bool waiting) {
    wire::StatusReply status;
    status.set_updates_executed(static_cast<std::uint64_t>(second));
    wire::add_counter(status, wire::counters::kUpdatesAsked, asked);
    wire::add_counter(status, wire::counters::kWaitsEnded, ended);
    wire::add_counter(status, wire::counters::kClientsWaiting, waiting ? 1 : 0);
    return seconds_in(wire::counters::kUnansweredMs, second, status);
  }

  // The snapshot differs in 100 pages.
  std::uint64_t stalled(int second, Sequence target, std::uint64_t missing, std::uint64_t bytes,
                        Sequence executed = 0) {
    wire::StatusReply status;
    status.set_sequence(executed);
    status.mutable_transfer()->set_sequence(target);
    status.mutable_transfer()->set_pages(100);
    status.mutable_transfer()->set_missing(missing);
    status.mutable_transfer()->set_fetched_bytes(bytes);
    return seconds_in(wire::counters::kTransferStalledMs, second, status);
  }

  const Standstill::Clock::time_point start_ = Standstill::Clock::now();
  Standstill watch_{start_};
  std::uint64_t stands_ = 0;
  std::uint64_t idle_ = 0;
};

TEST_F(StandstillTest, WhoHasNothingToDoDoesNotStandStill) {
  look(1, false, 0);
  look(100, false, 0);
  EXPECT_EQ(stands_, 0U);
  EXPECT_EQ(idle_, 100U);
}

TEST_F(StandstillTest, CountsFromWhenWorkCame) {
  look(10, false, 7);
  look(20, true, 7);
  EXPECT_EQ(stands_, 0U);
  look(23, true, 7);
  EXPECT_EQ(stands_, 3U);
  EXPECT_EQ(idle_, 13U);
}

TEST_F(StandstillTest, WhoExecutesSomethingDoesNotStandStill) {
  look(1, true, 7);
  for (int second = 2; second < 50; ++second) {
    look(second, true, static_cast<std::uint64_t>(second) + 7);
    EXPECT_EQ(stands_, 0U);
  }
  look(52, true, 56);
  EXPECT_EQ(stands_, 3U);
  look(53, false, 56);
  look(54, true, 56);
  EXPECT_EQ(stands_, 0U);
}

TEST_F(StandstillTest, ClientsAreUnansweredUntilOneGetsAnAnswerOrAllGiveUp) {
  EXPECT_EQ(unanswered(5, 0, 0, false), 0U);
  EXPECT_EQ(unanswered(10, 1, 0, true), 0U);
  EXPECT_EQ(unanswered(17, 2, 0, true), 7U);
  EXPECT_EQ(unanswered(18, 3, 1, true), 0U);
  EXPECT_EQ(unanswered(70, 3, 1, true), 52U);
  EXPECT_EQ(unanswered(80, 3, 1, true), 0U);
}

TEST_F(StandstillTest, NewAttemptsAtATransferAreNoProgress) {
  EXPECT_EQ(stalled(1, 128, 50, 1000), 0U);
  EXPECT_EQ(stalled(2, 128, 1, 2000), 0U);
  EXPECT_EQ(stalled(6, 0, 0, 2000), 4U);
  EXPECT_EQ(stalled(7, 256, 9, 2000), 5U);
  EXPECT_EQ(stalled(8, 256, 1, 3000), 6U);
  EXPECT_EQ(stalled(9, 256, 1, 2'000'000), 0U);
}

TEST_F(StandstillTest, ATransferThatIsOverIsNotStalled) {
  stalled(1, 128, 1, 0);
  EXPECT_EQ(stalled(20, 128, 1, 0), 19U);
  EXPECT_EQ(stalled(21, 256, 1, 0, 128), 0U);
  EXPECT_EQ(stalled(40, 0, 0, 0, 128), 0U);
}

}  // namespace
}  // namespace steward::runtime
