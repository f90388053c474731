#include "server/state/transfer/recent_states.h"

#include <gtest/gtest.h>

#include "server/state/transfer/state_donor.h"
#include "server/state/transfer/wishes.h"

namespace steward::state {
namespace {

// A source for the site of servers 4 to 7. It has taken ten checkpoints, and kept three.
class LateWishes : public ::testing::Test {
 protected:
  LateWishes() {
    donor_.allow_for_late_wishes();
    take(10, 50ms);
  }
  void take(std::size_t checkpoints, Duration pause, std::size_t page_bytes = 1) {
    for (; checkpoints > 0; --checkpoints) {
      donor_.set_time(now_ += pause);
      pages_.apply({{0, Bytes(page_bytes, 'x') + std::to_string(++newest_)}}, 0);
      donor_.keep(newest_, pages_.pages());
    }
  }
  void wish(Sequence sequence, ServerIndex servers = 2) {
    wire::StateRequest request;
    request.set_sequence(sequence);
    request.set_wish(true);
    StateDonor::Answers answers;
    for (ServerIndex i = 0; i < servers; ++i) donor_.on_request(4 + i, request, answers);
  }
  std::size_t kept() const { return donor_.snapshots().size(); }

  StateDonor donor_{1, 0, 4, {Quorums{4, 1, true}}};
  PageSet pages_;
  Sequence newest_ = 0;
  Duration now_{0};
};

TEST_F(LateWishes, TheNextOnesFindTheirStates) {
  wish(1);
  for (int round = 0; round < 4; ++round) {
    take(100, 500ms);
    const Sequence shown = newest_ - 10;
    wish(shown);
    take(30, 1s);
    EXPECT_TRUE(donor_.snapshots().contains(shown)) << round;
  }
}

TEST_F(LateWishes, NeitherAFaultyServerNorATimelyWishMakesTheSourceKeepMore) {
  wish(1, 1);
  take(10, 50ms);
  EXPECT_EQ(kept(), StateDonor::kKept);
  wish(newest_);
  take(10, 50ms);
  EXPECT_EQ(kept(), StateDonor::kKept + 1);
}

TEST_F(LateWishes, WhatIsKeptIsLimitedInNumberAgeAndBytesAndEndsWithTheWishes) {
  wish(1);
  take(2 * RecentStates::kMostStates, 1ms);
  EXPECT_EQ(kept(), RecentStates::kMostStates + 1);
  take(10, RecentStates::kLongest / 5);
  EXPECT_EQ(kept(), 6U);
  take(18, 1ms, RecentStates::kMostBytes / 16);
  EXPECT_EQ(kept(), 16U);
  take(1, Wishes::kWantedFor);
  take(10, 1ms);
  EXPECT_EQ(kept(), StateDonor::kKept);
}

}  // namespace
}  // namespace steward::state
