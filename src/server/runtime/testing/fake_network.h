// A network for the tests of a ThreadTeam. Its events are functions, which run within a poll.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "net/pollable.h"

namespace steward::runtime {

class FakeNetwork final : public net::Pollable {
 public:
  using Event = std::function<void()>;

  // Any thread. An arrival does not count as output, so only a poll discovers it.
  void arrive(Event event) { add(std::move(event), false); }
  void send(Event event) { add(std::move(event), true); }

  bool poll(Deadline wait_until) override {
    std::unique_lock lock(mutex_);
    if (wait_until != kNoWait) {
      changed_.wait_until(lock, wait_until, [this] { return is_stopped_ || !events_.empty(); });
    }
    const std::vector<Event> events = std::exchange(events_, {});
    has_output_ = false;
    lock.unlock();
    for (const Event& event : events) event();
    return false;
  }

  bool has_output() const override {
    const std::lock_guard lock(mutex_);
    return has_output_;
  }

  void stop_polling() override {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
    changed_.notify_all();
  }

 private:
  void add(Event event, bool is_output) {
    const std::lock_guard lock(mutex_);
    events_.push_back(std::move(event));
    has_output_ = has_output_ || is_output;
    changed_.notify_all();
  }

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Event> events_;
  bool has_output_ = false;
  bool is_stopped_ = false;
};

}  // namespace steward::runtime
