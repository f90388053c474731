// Tasks by whom they are for. The next is of whoever has used the least time since it began to
// wait, so that a long line, or one of slow tasks, is in nobody's way but its own. Not thread-safe.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <map>

#include "common/bytes.h"

namespace steward::runtime {

class Lanes {
 public:
  using Clock = std::chrono::steady_clock;
  using Task = std::function<void()>;
  struct Turn {
    Bytes lane;
    Task task;
  };

  // Lanes are never forgotten: they are named after servers and clients of the key directory.
  void add(const Bytes& lane, Task task);
  // From when on a task may run; the end of time if there is none.
  Clock::time_point due() const;
  Turn take(Clock::time_point now);  // one is due
  void used(const Bytes& lane, Clock::duration time) { lanes_[lane].used += time; }
  void pause(const Bytes& lane, Clock::time_point until) { lanes_[lane].from = until; }

  bool empty() const { return waiting_.empty(); }

 private:
  struct Lane {
    std::deque<Task> tasks;
    Clock::duration used{0};
    Clock::time_point from;
  };

  std::map<Bytes, Lane> lanes_;
  std::deque<std::map<Bytes, Lane>::iterator> waiting_;  // those with tasks
  Clock::duration level_{0};  // what the lane that was served last had used
};

}  // namespace steward::runtime
