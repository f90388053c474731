// The protocol thread: runs posted tasks and expired timers, one after the other.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <thread>

#include "common/time.h"

namespace steward::runtime {

// The time for classes that read no clock themselves.
inline Duration steady_time() {
  return std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now().time_since_epoch());
}

class ProtocolLoop {
 public:
  using Task = std::function<void()>;
  using TimerId = std::uint64_t;

  // `on_timer` runs on the loop's thread.
  explicit ProtocolLoop(std::function<void(TimerId)> on_timer);
  ~ProtocolLoop();  // stops
  ProtocolLoop(const ProtocolLoop&) = delete;
  ProtocolLoop& operator=(const ProtocolLoop&) = delete;

  void start();
  // Ends the thread after the task that runs; the rest is dropped.
  void stop();
  // It asks for the same, and returns whether the thread has run its last task within `patience`.
  bool stop_within(Duration patience);

  // Any thread. It returns a number that no other task or timer has, or nullopt if none runs.
  std::optional<std::uint64_t> running_task() const;

  // Any thread.
  void post(Task task);

  // On the loop's thread. nullopt cancels; an armed timer is moved.
  void set_timer(TimerId timer, std::optional<Duration> after);

 private:
  using Clock = std::chrono::steady_clock;

  void run();
  void fire_due_timers();
  void run_task(const Task& task);

  std::function<void(TimerId)> on_timer_;
  std::map<TimerId, Clock::time_point> deadlines_;            // loop's thread only
  std::multimap<Clock::time_point, TimerId> timers_by_time_;  // likewise
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Task> tasks_;
  std::condition_variable ended_;
  bool has_ended_ = false;
  std::atomic<bool> stopping_ = false;    // It changes only under the mutex.
  std::atomic<std::uint64_t> edges_ = 0;  // It counts the beginnings and the ends of tasks.
  std::thread thread_;
};

}  // namespace steward::runtime
