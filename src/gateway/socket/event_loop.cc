#include "gateway/socket/event_loop.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <thread>

namespace steward::gateway {
namespace {

// An event wakes a thread that sleeps, but not one that has yielded. On a processor that others
// keep this long, polling would therefore add delay, so it pauses for a multiple of that time.
constexpr Duration kSlowYield = 500us;
constexpr int kPausePerYield = 50;
constexpr Duration kLongestPause = 1s;

Duration loop_time() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

}  // namespace

Duration BusyPolling::poll_until(Duration now) const {
  return short_waits_ == kShortWaits && now >= paused_until_ ? now + kLongest : now;
}

// The wait may have included the time to wake up, hence the factor.
void BusyPolling::waited(Duration length) {
  short_waits_ = length < 2 * kLongest ? std::min(short_waits_ + 1, kShortWaits) : 0;
}

void BusyPolling::yielded(Duration begun, Duration now) {
  if (now - begun < kSlowYield) return;
  paused_until_ = now + std::min(kPausePerYield * (now - begun), kLongestPause);
}

void run_event_loop(boost::asio::io_context& context) {
  BusyPolling polling;
  while (!context.stopped()) {
    context.poll();
    const Duration begun = loop_time();
    const Duration end = polling.poll_until(begun);
    bool has_run = false;
    for (Duration now = begun; now < end && !has_run; now = loop_time()) {
      std::this_thread::yield();
      polling.yielded(now, loop_time());
      has_run = context.poll_one() > 0;
    }
    if (!has_run) context.run_one();
    polling.waited(loop_time() - begun);
  }
}

}  // namespace steward::gateway
