#include "server/runtime/protocol_loop.h"

namespace steward::runtime {

void ProtocolLoop::set_timer(TimerId timer, std::optional<Duration> after) {
  if (const auto armed = deadlines_.find(timer); armed != deadlines_.end()) {
    auto [first, last] = timers_by_time_.equal_range(armed->second);
    while (first != last && first->second != timer) ++first;
    timers_by_time_.erase(first);
    deadlines_.erase(armed);
  }
  if (after) {
    const Clock::time_point deadline = Clock::now() + *after;
    deadlines_[timer] = deadline;
    timers_by_time_.emplace(deadline, timer);
  }
  follow_first_timer();
}

void ProtocolLoop::fire_due_timers() {
  const Clock::time_point now = Clock::now();
  while (!timers_by_time_.empty() && timers_by_time_.begin()->first <= now) {
    const TimerId timer = timers_by_time_.begin()->second;
    timers_by_time_.erase(timers_by_time_.begin());
    deadlines_.erase(timer);
    on_timer_(timer);
  }
  follow_first_timer();
}

// An alarm that has rung is not set again for the same time: its task fires that timer.
void ProtocolLoop::follow_first_timer() {
  const Clock::time_point first =
      timers_by_time_.empty() ? Clock::time_point::max() : timers_by_time_.begin()->first;
  if (std::exchange(alarm_at_, first) != first) set_alarm(first, [this] { fire_due_timers(); });
}

}  // namespace steward::runtime
