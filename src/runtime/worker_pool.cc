#include "runtime/worker_pool.h"

#include <utility>

namespace steward::runtime {

WorkerPool::WorkerPool(std::size_t threads) {
  for (std::size_t i = 0; i < threads; ++i) threads_.emplace_back([this] { run(); });
}

WorkerPool::~WorkerPool() { stop(); }

void WorkerPool::post(Task task, const Bytes& lane) {
  {
    const std::lock_guard lock(mutex_);
    if (stopping_) return;
    tasks_.add(lane, std::move(task));
  }
  wake_.notify_one();
}

void WorkerPool::pause(const Bytes& lane, Lanes::Clock::time_point until) {
  {
    const std::lock_guard lock(mutex_);
    tasks_.pause(lane, until);
  }
  wake_.notify_all();
}

void WorkerPool::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
    tasks_ = Lanes();
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

void WorkerPool::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return stopping_ || !tasks_.empty(); });
    if (stopping_) return;
    const auto begun = Lanes::Clock::now();
    if (const auto due = tasks_.due(); due > begun) {
      wake_.wait_until(lock, due);
      continue;
    }
    Lanes::Turn turn = tasks_.take(begun);
    lock.unlock();
    std::exchange(turn.task, nullptr)();
    lock.lock();
    tasks_.used(turn.lane, Lanes::Clock::now() - begun);
  }
}

}  // namespace steward::runtime
