#include "server/state/signal_waiters.h"

#include <gtest/gtest.h>

namespace steward::state {
namespace {

TEST(SignalWaiters, AConnectionWaitsForItsLatestValueOfEachSignal) {
  SignalWaiters waiters;
  waiters.add("key", {1, {wire::Signal::kMessages, 3}});
  waiters.add("key", {1, {wire::Signal::kMessages, 5}});
  waiters.add("key", {1, {wire::Signal::kPermissions, 1}});
  EXPECT_TRUE(waiters.take_reached(wire::Signal::kMessages, 4).empty());
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 5).size(), 1U);
  EXPECT_TRUE(waiters.take_reached(wire::Signal::kMessages, 6).empty());
  EXPECT_EQ(waiters.take_reached(wire::Signal::kPermissions, 1).size(), 1U);
}

TEST(SignalWaiters, AKeyDisplacesOnlyItsOwnRequests) {
  SignalWaiters waiters;
  waiters.add("calm", {1, {wire::Signal::kMessages, 1}});
  for (step::ConnectionId id = 2; id < 200; ++id) {
    waiters.add("flood", {id, {wire::Signal::kMessages, 2}});
  }
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 1).size(), 1U);
  EXPECT_EQ(waiters.take_reached(wire::Signal::kMessages, 2).size(), SignalWaiters::kMaxOfClient);
}

}  // namespace
}  // namespace steward::state
