#include "server/state/signal_waiters.h"

#include <gtest/gtest.h>

namespace steward::state {
namespace {

TEST(SignalWaiters, AConnectionWaitsForItsLatestValueOfEachSignal) {
  SignalWaiters waiters;
  waiters.add({1, {wire::Signal::kMessages, 3}});
  waiters.add({1, {wire::Signal::kMessages, 5}});
  waiters.add({1, {wire::Signal::kPermissions, 1}});
  EXPECT_TRUE(waiters.take_reached(wire::Signal::kMessages, 4).empty());
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 5).size(), 1U);
  EXPECT_TRUE(waiters.take_reached(wire::Signal::kMessages, 6).empty());
  EXPECT_EQ(waiters.take_reached(wire::Signal::kPermissions, 1).size(), 1U);
}

// A scan of all waiters for each request would take half a billion steps here.
TEST(SignalWaiters, RequestsThatAreAnsweredAtOnceLeaveTheOthersAlone) {
  SignalWaiters waiters;
  constexpr std::size_t kOthers = SignalWaiters::kMaxWaiters - 1;
  for (step::ConnectionId id = 1; id <= kOthers; ++id) {
    waiters.add({id + 1, {wire::Signal::kPermissions, 2}});
    waiters.add({1, {wire::Signal::kPermissions, 1}});
    ASSERT_EQ(waiters.take_reached(wire::Signal::kPermissions, 1).size(), 1U);
  }
  EXPECT_EQ(waiters.take_reached(wire::Signal::kPermissions, 2).size(), kOthers);
}

TEST(SignalWaiters, AThousandGatewaysAreAllTold) {
  SignalWaiters waiters;
  for (step::ConnectionId id = 1; id <= 1000; ++id) waiters.add({id, {wire::Signal::kMessages, 1}});
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 1).size(), 1000U);
}

TEST(SignalWaiters, OnlyRequestsThatAreNotRepeatedMakeRoom) {
  SignalWaiters waiters;
  for (step::ConnectionId id = 2; id < SignalWaiters::kMaxWaiters + 100; ++id) {
    if (id == 2 || id == 1000) waiters.add({1, {wire::Signal::kMessages, 1}});
    waiters.add({id, {wire::Signal::kMessages, 2}});
  }
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 1).size(), 1U);
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 2).size(),
            SignalWaiters::kMaxWaiters - 1);
}

}  // namespace
}  // namespace steward::state
