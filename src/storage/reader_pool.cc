#include "storage/reader_pool.h"

#include <system_error>
#include <utility>

namespace steward::storage {

ReaderPool::~ReaderPool() {
  std::unique_lock lock(mutex_);
  is_stopping_ = true;
  lock.unlock();
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void ReaderPool::post(std::function<void()> job) {
  std::unique_lock lock(mutex_);
  if (waiting_.size() >= most_waiting_) return;
  waiting_.push_back(std::move(job));
  if (waiting_.size() > idle_ && threads_.size() < most_threads_) {
    try {
      threads_.emplace_back([this] { run(); });
    } catch (const std::system_error&) {
      waiting_.pop_back();  // The process may have no more threads.
    }
  }
  lock.unlock();
  wake_.notify_one();
}

void ReaderPool::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    ++idle_;
    wake_.wait(lock, [this] { return is_stopping_ || !waiting_.empty(); });
    --idle_;
    if (is_stopping_) return;
    const std::function<void()> job = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    job();
    lock.lock();
  }
}

}  // namespace steward::storage
