// The queue in which a server steps: it runs posted tasks and expired timers one after the other.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "common/time.h"
#include "server/runtime/thread_team.h"

namespace steward::runtime {

// The time for classes that read no clock themselves.
inline Duration steady_time() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

class ProtocolLoop : public ThreadTeam::Queue {
 public:
  using TimerId = std::uint64_t;

  // `on_timer` runs in a task of the loop.
  ProtocolLoop(ThreadTeam& team, std::function<void(TimerId)> on_timer)
      : Queue(team, 1), on_timer_(std::move(on_timer)) {}

  // Only the loop's tasks call it, until the loop is stopped. With nullopt it cancels the timer. An
  // armed timer is moved.
  void set_timer(TimerId timer, std::optional<Duration> after);

 private:
  using Clock = ThreadTeam::Clock;

  void fire_due_timers();
  void follow_first_timer();

  std::function<void(TimerId)> on_timer_;
  std::map<TimerId, Clock::time_point> deadlines_;
  std::multimap<Clock::time_point, TimerId> timers_by_time_;
  Clock::time_point alarm_at_ = Clock::time_point::max();
};

}  // namespace steward::runtime
