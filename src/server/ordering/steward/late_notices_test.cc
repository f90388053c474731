#include "server/ordering/steward/late_notices.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward::ordering {
namespace {

class Notices : public ::testing::Test {
 protected:
  using Ticks = std::vector<int>;

  // The ticks at which a notice goes out. The server offers the update from its second tick on.
  Ticks sent_within(int ticks) {
    Ticks sent;
    for (int tick = 1; tick <= ticks; ++tick) {
      notices_.tick();
      if (tick >= 2 && notices_.take(key_)) sent.push_back(tick);
    }
    return sent;
  }

  const site::UpdateKey key_{"client", 1, 1};
  LateNotices notices_;
};

TEST_F(Notices, ThePausesGrowUpToALimit) {
  notices_.add(key_, false);
  EXPECT_EQ(sent_within(50), (Ticks{2, 6, 18, 34, 50}));
}

TEST_F(Notices, AnUpdateOfAnotherSiteIsRelayedLater) {
  notices_.add(key_, true);
  EXPECT_TRUE(notices_.relayed(key_));
  EXPECT_EQ(sent_within(10), Ticks{9});
  notices_.add(key_, false);
  notices_.add(key_, true);
  EXPECT_FALSE(notices_.relayed(key_));
}

TEST_F(Notices, SlowUpdatesDoNotPutOffTheFirstNoticeOfLaterOnes) {
  for (int update = 0; update < 3; ++update) {
    notices_.add(key_, false);
    EXPECT_EQ(sent_within(5), Ticks{2});
    notices_.forget(key_);
  }
}

TEST_F(Notices, WhatTheServerHasDroppedIsForgotten) {
  notices_.add(key_, true);
  notices_.forget_if([](const site::UpdateKey&) { return true; });
  EXPECT_FALSE(notices_.relayed(key_));
}

}  // namespace
}  // namespace steward::ordering
