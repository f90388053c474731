#include "runtime/time_shares.h"

#include <gtest/gtest.h>

namespace steward::runtime {
namespace {

class TimeSharesTest : public testing::Test {
 protected:
  // For 5 s a modest client waits `beside` whenever a greedy one runs, and else 2 ms. The part of
  // the time in which the greedy one ran.
  double run(Duration beside, std::size_t greedy_bytes) {
    Duration ran{0};
    for (const auto end = now_ + 5s; now_ < end;) {
      const site::UpdateKey key{"modest", 1, ++timestamp_};
      const bool runs = !shares_.resting(now_).contains("greedy");
      shares_.asked(key, now_);
      now_ += runs ? beside : 2ms;
      if (runs) shares_.executed("greedy", greedy_bytes, 0us, now_);
      if (runs) ran += beside;
      shares_.executed("modest", 100, 0us, now_);
      shares_.answered(key, now_);
    }
    return std::chrono::duration<double>(ran) / 5s;
  }

  TimeShares shares_{1s};
  TimeShares::Time now_{3600s};
  std::uint64_t timestamp_ = 0;
};

TEST_F(TimeSharesTest, WhoSlowsAnotherDownRunsForTwoFifthsOfTheTime) {
  EXPECT_NEAR(run(50ms, 1 << 20), 0.4, 0.03);
}

TEST_F(TimeSharesTest, WhoHarmsNobodyRunsOn) { EXPECT_GT(run(3ms, 1 << 20), 0.99); }

TEST_F(TimeSharesTest, EqualsDoNotRestForEachOther) {
  run(2ms, 100);
  EXPECT_GT(run(50ms, 100), 0.99);
}

TEST_F(TimeSharesTest, ARestEndsWhateverGoesOn) {
  shares_.asked({"modest", 1, 1}, now_);
  shares_.executed("greedy", 1 << 20, 0us, now_ + 9s);
  shares_.answered({"modest", 1, 1}, now_ + 9s);
  EXPECT_FALSE(shares_.resting(now_ + 9900ms).empty());
  EXPECT_TRUE(shares_.resting(now_ + 10s).empty());
}

TEST_F(TimeSharesTest, SlowReadsPauseOnlyWhileOthersAreThere) {
  EXPECT_EQ(shares_.read("greedy", 100, 50ms, now_), now_);
  EXPECT_EQ(shares_.read("modest", 100, 5us, now_), now_);
  now_ += 50ms;
  EXPECT_EQ(shares_.read("greedy", 100, 50ms, now_), now_ + 150ms);
  EXPECT_EQ(shares_.resting_readers(now_), std::set<Bytes>{"greedy"});
  EXPECT_EQ(shares_.next_change(), now_ + 150ms);
  EXPECT_TRUE(shares_.resting_readers(now_ + 150ms).empty());
}

}  // namespace
}  // namespace steward::runtime
