#include "server/state/transfer/link_window.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace steward::state {
namespace {

constexpr std::uint64_t kWindowTestRate = 1'250'000;

// Fills the window, and answers all its requests after `latency`, twenty times.
Duration answer_rounds(LinkWindow& window, Duration latency, bool is_best_link) {
  window.on_round_trip(100ms);
  Duration now{0};
  for (int round = 0; round < 20; ++round) {
    now += 10s;
    const std::uint64_t bytes = window.room(now);
    int requests = 0;
    for (; window.room(now) > 0; ++requests) window.on_request(bytes);
    for (; requests > 0; --requests) window.on_answer({bytes, bytes, latency}, is_best_link, now);
  }
  return now;
}

TEST(LinkWindow, GrowsToWhatTheSourcesCanAnswerWhileNothingQueues) {
  LinkWindow window(4, 4, 0);
  answer_rounds(window, 110ms, false);
  EXPECT_EQ(window.bytes(), 4U * (512 << 10));
}

TEST(LinkWindow, YieldsABusyLinkByPausing) {
  LinkWindow window(4, 4, kWindowTestRate);
  const Duration now = answer_rounds(window, 800ms, false);
  EXPECT_LT(window.bytes(), LinkWindow::kLeastRequestBytes / 4);
  EXPECT_EQ(window.room(now + 1s), 0U);
  EXPECT_EQ(window.room(now + 2s), LinkWindow::kLeastRequestBytes);
}

TEST(LinkWindow, KeepsAQuarterOfTheBestLinkHoweverBusyItIs) {
  LinkWindow window(4, 4, kWindowTestRate);
  answer_rounds(window, 800ms, true);
  EXPECT_NEAR(4 * window.bytes_per_s(), kWindowTestRate / 4.0, 1000);
}

TEST(LinkWindow, AllowsMoreTimeForLargeRequestsAndAfterALateOne) {
  LinkWindow window(4, 4, kWindowTestRate);
  const Duration usual = window.patience(1000);
  EXPECT_GT(window.patience(2 << 20), 4 * usual);
  window.on_request(2 << 20);
  EXPECT_EQ(window.room(0s), 0U);
  window.on_late(2 << 20);
  EXPECT_GT(window.room(0s), 0U);
  EXPECT_GT(window.patience(1000), usual);
}

}  // namespace
}  // namespace steward::state
