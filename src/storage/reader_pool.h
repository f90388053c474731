// Threads for jobs that wait for a disk, and that may be left undone. A thread starts only when a
// job finds none idle, so a pool that is never used costs nothing. Thread-safe.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace steward::storage {

class ReaderPool {
 public:
  ReaderPool(std::size_t most_threads, std::size_t most_waiting)
      : most_threads_(most_threads), most_waiting_(most_waiting) {}
  ~ReaderPool();  // It drops the jobs that wait, and lets the others finish.
  ReaderPool(const ReaderPool&) = delete;
  ReaderPool& operator=(const ReaderPool&) = delete;

  // Jobs begin in order. The job is dropped if `most_waiting` others have not begun.
  void post(std::function<void()> job);

 private:
  void run();

  const std::size_t most_threads_;
  const std::size_t most_waiting_;
  std::mutex mutex_;  // guards what follows
  std::condition_variable wake_;
  std::deque<std::function<void()>> waiting_;
  std::size_t idle_ = 0;
  bool is_stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace steward::storage
