#include "server/runtime/protocol_loop.h"

#include <algorithm>
#include <utility>

namespace steward::runtime {
namespace {

constexpr Duration kLongestSleep = 60s;

}  // namespace

ProtocolLoop::ProtocolLoop(std::function<void(TimerId)> on_timer)
    : on_timer_(std::move(on_timer)) {}

ProtocolLoop::~ProtocolLoop() { stop(); }

void ProtocolLoop::start() {
  thread_ = std::thread([this] {
    run();
    const std::lock_guard lock(mutex_);
    has_ended_ = true;
    ended_.notify_all();
  });
}

void ProtocolLoop::stop() {
  stop_within(Duration(0));
  if (thread_.joinable()) thread_.join();
}

bool ProtocolLoop::stop_within(Duration patience) {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  wake_.notify_all();
  return ended_.wait_for(lock, patience, [this] { return has_ended_; });
}

std::optional<std::uint64_t> ProtocolLoop::running_task() const {
  const std::uint64_t edges = edges_;
  return edges % 2 == 1 ? std::optional(edges) : std::nullopt;
}

void ProtocolLoop::post(Task task) {
  {
    const std::lock_guard lock(mutex_);
    if (stopping_) return;
    tasks_.push_back(std::move(task));
  }
  wake_.notify_one();
}

void ProtocolLoop::set_timer(TimerId timer, std::optional<Duration> after) {
  if (const auto armed = deadlines_.find(timer); armed != deadlines_.end()) {
    auto [first, last] = timers_by_time_.equal_range(armed->second);
    while (first != last && first->second != timer) ++first;
    timers_by_time_.erase(first);
    deadlines_.erase(armed);
  }
  if (!after) return;
  const Clock::time_point deadline = Clock::now() + *after;
  deadlines_[timer] = deadline;
  timers_by_time_.emplace(deadline, timer);
}

void ProtocolLoop::run() {
  std::deque<Task> batch;
  while (true) {
    {
      std::unique_lock lock(mutex_);
      const Clock::time_point now = Clock::now();
      Clock::time_point due = now + kLongestSleep;
      if (!timers_by_time_.empty()) due = std::min(due, timers_by_time_.begin()->first);
      if (!stopping_ && tasks_.empty() && due > now) wake_.wait_until(lock, due);
      if (stopping_) return;
      batch.swap(tasks_);
    }
    for (const Task& task : batch) run_task(task);
    batch.clear();
    fire_due_timers();
  }
}

void ProtocolLoop::fire_due_timers() {
  const Clock::time_point now = Clock::now();
  while (!timers_by_time_.empty() && timers_by_time_.begin()->first <= now) {
    const TimerId timer = timers_by_time_.begin()->second;
    timers_by_time_.erase(timers_by_time_.begin());
    deadlines_.erase(timer);
    run_task([this, timer] { on_timer_(timer); });
  }
}

void ProtocolLoop::run_task(const Task& task) {
  if (stopping_) return;
  ++edges_;
  task();
  ++edges_;
}

}  // namespace steward::runtime
