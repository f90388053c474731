// A few threads that run tasks: those of one lane in the order in which they were posted, the lanes
// in turn. Whoever posts sees to a bound.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "runtime/lanes.h"

namespace steward::runtime {

class WorkerPool {
 public:
  using Task = std::function<void()>;

  explicit WorkerPool(std::size_t threads);
  ~WorkerPool();  // stops
  WorkerPool(const WorkerPool&) = delete;
  WorkerPool& operator=(const WorkerPool&) = delete;

  // Any thread. Dropped after stop().
  void post(Task task, const Bytes& lane = {});
  void pause(const Bytes& lane, Lanes::Clock::time_point until);

  // Tasks not yet begun are dropped; waits for those that run.
  void stop();

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable wake_;
  Lanes tasks_;
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace steward::runtime
