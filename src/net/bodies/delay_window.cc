#include "net/bodies/delay_window.h"

#include <algorithm>

#include "wire/body_window.h"
#include "wire/windows.h"

namespace steward::bodies {
namespace {

constexpr std::size_t kLeastWindowBytes = 8 << 10;
constexpr std::size_t kMaxWindowBytes = 64 << 20;
constexpr Duration kRecent = 10s;

// The first sample may come from a full link, so it does not set the least round trip. That begins
// with a guess, and rises by a hundredth of the time in which all samples exceed it.
constexpr Duration kGuessedRoundTrip = 200ms;
constexpr Duration kLongestUnstatedRoundTrip = 1s;
constexpr int kRiseDivisor = 100;

// Buffers exceed their usual size only for links that are stated to carry that much more in a round
// trip. A first burst would wait several round trips for the window to grow so far.
std::size_t first_window_bytes(const Options& options) {
  constexpr std::size_t kUsualBufferBytes = 4 * wire::kBaseWindowBytes;
  return wire::kFirstBodyWindowBytes + std::max(options.buffer_bytes, kUsualBufferBytes) -
         kUsualBufferBytes;
}

}  // namespace

DelayWindow::DelayWindow(Duration queueing, const Options& options)
    : queueing_(queueing),
      max_least_(std::max(options.stated_round_trip, kLongestUnstatedRoundTrip)),
      least_(std::max(options.stated_round_trip, kGuessedRoundTrip)),
      bytes_(first_window_bytes(options)) {}

// A quick sample shows only that the link carries at least so much, so it never lowers the window.
void DelayWindow::add_sample(Duration now, std::size_t bytes, Duration delay) {
  const Duration rise = std::min<Duration>(now - sampled_at_, 1s) / kRiseDivisor;
  sampled_at_ = now;
  last_delay_ = std::max<Duration>(delay, 1ms);
  least_ = std::min({least_ + rise, last_delay_, max_least_});
  const std::size_t carried = std::clamp(bytes * static_cast<std::size_t>(target() / 1ms) /
                                             static_cast<std::size_t>(last_delay_ / 1ms),
                                         kLeastWindowBytes, kMaxWindowBytes);
  bytes_ = delay > target() ? std::min(bytes_, carried) : std::max(bytes_, carried);
}

Duration DelayWindow::recent_delay(Duration now) const {
  return now - sampled_at_ <= kRecent ? last_delay_ : Duration(0);
}

}  // namespace steward::bodies
