#include "server/ordering/composed/brake.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>

namespace steward::ordering {
namespace {

class BrakeTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kHeavyBytes = 2 * site::UpdateWindow::kOwnBytes;

  BrakeTest() { box_.set_time(1000s); }

  // The update is executed at once, so that only the brake can close the window.
  bool admits(std::size_t bytes) {
    const site::UpdateKey key{"client", 1, ++timestamp_};
    const bool is_taken = window_.take(key, bytes);
    window_.forget(key);
    return is_taken;
  }
  // A heavy client offers an update every 10 ms. Returns how many were ordered.
  int run(Duration time, bool is_needed = true) { return run(brake_, time, is_needed); }
  int run(Brake& brake, Duration time, bool is_needed = true) {
    int ordered = 0;
    for (const Duration end = box_.now() + time; box_.now() < end; pass(10ms)) {
      brake.finish_step(is_needed);
      if (!admits(kHeavyBytes)) continue;
      brake.on_ordered({kHeavyBytes});
      ++ordered;
    }
    return ordered;
  }
  void pass(Duration time) { box_.set_time(box_.now() + time); }

  step::Outbox box_{{0, 0}, 4};
  site::UpdateWindow window_{1 << 20, 5s};
  Brake brake_{window_, box_};
  std::uint64_t timestamp_ = 0;
};

TEST_F(BrakeTest, DoesNothingUnlessItIsNeeded) {
  EXPECT_EQ(run(5s, /*is_needed=*/false), 500);
  EXPECT_TRUE(box_.output().timers.empty());
  EXPECT_FALSE(window_.may_lack_room("client", kHeavyBytes));
}

TEST_F(BrakeTest, MeasuresForOneSecondAndAdmitsTwoThirdsForThree) {
  for (int cycle = 0; cycle < 3; ++cycle) {
    EXPECT_EQ(run(1s), 100);
    for (int second = 0; second < 3; ++second) EXPECT_NEAR(run(1s), 67, 1);
  }
}

TEST_F(BrakeTest, TakesOnlyAQuarterAlthoughSomeLinksAreSlowerThanTheLoad) {
  ClusterConfig config;
  config.sites.resize(3);
  config.topology.wide.rate_bits_per_s = kHeavyBytes * 8 * 100;
  LinkConfig slow;
  slow.rate_bits_per_s = kHeavyBytes * 8 * 10;
  config.topology.overrides = {{0, 2, slow}, {2, 1, slow}};
  Brake brake(window_, box_, fastest_link_bytes_per_s(config, 0));
  EXPECT_NEAR(run(brake, 4s), 300, 1);

  config.topology.wide.rate_bits_per_s = 0;
  EXPECT_EQ(fastest_link_bytes_per_s(config, 0), 0U);
}

TEST_F(BrakeTest, FinishesItsCycleWhenItIsNoLongerNeeded) {
  (void)run(1s);
  EXPECT_NEAR(run(3s, /*is_needed=*/false), 200, 1);
  EXPECT_EQ(run(4s, /*is_needed=*/false), 400);
}

TEST_F(BrakeTest, LeavesEachClientItsOwnRoomAndWarnsFollowers) {
  (void)run(1100ms);
  brake_.on_ordered({100 * kHeavyBytes});
  brake_.finish_step(true);
  EXPECT_FALSE(admits(kHeavyBytes));
  EXPECT_TRUE(admits(site::UpdateWindow::kOwnBytes));
  EXPECT_TRUE(window_.may_lack_room("client", kHeavyBytes));
}

// Nothing else may happen while all updates are held back.
TEST_F(BrakeTest, KeepsATimerRunningUntilItsCycleEnds) {
  for (const Duration wait : {0s, 2s}) {
    pass(wait);
    brake_.on_timer();
    box_.output().timers.clear();
    brake_.finish_step(wait == 0s);
    EXPECT_EQ(box_.output().timers.size(), 1U);
  }
  pass(2s);
  brake_.on_timer();
  box_.output().timers.clear();
  brake_.finish_step(false);
  EXPECT_TRUE(box_.output().timers.empty());
}

}  // namespace
}  // namespace steward::ordering
