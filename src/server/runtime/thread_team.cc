#include "server/runtime/thread_team.h"

#include <algorithm>
#include <utility>

namespace steward::runtime {
namespace {

// A task that takes longer is slow. This is more than a sync takes on a fast disk.
constexpr Duration kSlowTask = 2ms;
// Work may wait so long for a busy thread. Without a spare processor, another would only displace
// it.
constexpr Duration kPatience = kSlowTask;
constexpr Duration kCrowdedPatience = 25ms;
// The watcher looks this often while tasks run. Each look costs a wake-up.
constexpr Duration kWatchInterval = 8ms;
constexpr Duration kCrowdedWatchInterval = 50ms;
// An idle watcher must still ring the alarms of a poll that hangs.
constexpr Duration kLongestSleep = 1s;
constexpr int kTasksInAverage = 8;

// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
thread_local const ThreadTeam* team_of_this_thread = nullptr;

}  // namespace

ThreadTeam::Queue::Queue(ThreadTeam& team, std::size_t width) : team_(team), width_(width) {
  team_.queues_.push_back(this);
}

void ThreadTeam::Queue::post(Task task) {
  const Clock::time_point now = Clock::now();
  Lock lock(team_.mutex_);
  if (is_stopped_) return;
  entries_.push_back({std::move(task), now});
  if (team_of_this_thread != &team_ && running_.size() < width_) team_.call_thread();
  team_.unlock_and_wake(lock);
}

void ThreadTeam::Queue::set_alarm(Clock::time_point at, Task task) {
  Lock lock(team_.mutex_);
  if (is_stopped_) return;
  alarm_ = {std::move(task), at};
  if (team_.sleeps_through(at)) team_.keep_watch(at);
  team_.unlock_and_wake(lock);
}

void ThreadTeam::Queue::stop() {
  while (!stop_within(kLongestSleep)) {
  }
}

bool ThreadTeam::Queue::stop_within(Duration patience) {
  std::deque<Entry> dropped;  // Destroying a task may take other locks, so that comes last.
  Lock lock(team_.mutex_);
  is_stopped_ = true;
  dropped.swap(entries_);
  alarm_.since = Clock::time_point::max();
  return team_.task_ended_.wait_for(lock, patience, [this] { return running_.empty(); });
}

std::optional<std::uint64_t> ThreadTeam::Queue::running_task() const {
  const std::lock_guard lock(team_.mutex_);
  return running_.empty() ? std::nullopt : std::optional(running_.front());
}

bool ThreadTeam::Queue::is_idle() const {
  const std::lock_guard lock(team_.mutex_);
  return running_.empty() && entries_.empty();
}

ThreadTeam::~ThreadTeam() { stop(); }

void ThreadTeam::start(net::Pollable& network) {
  network_ = &network;
  std::size_t threads = 1;
  for (const Queue* queue : queues_) threads += queue->width_;
  while (threads_.size() < threads) threads_.emplace_back([this] { work(); });
}

void ThreadTeam::stop() {
  if (threads_.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  sleepers_.notify_all();
  watcher_.notify_all();
  network_->stop_polling();
  for (std::thread& thread : std::exchange(threads_, {})) thread.join();
}

std::optional<std::uint64_t> ThreadTeam::awaited_poll() const {
  const std::lock_guard lock(mutex_);
  return is_polling_ && network_->has_output() ? std::optional(polls_) : std::nullopt;
}

void ThreadTeam::work() {
  team_of_this_thread = this;
  Lock lock(mutex_);
  while (!is_stopping_) {
    if (!take_turn(lock)) rest(lock);
  }
}

// What a task has sent leaves before the next task begins, because that one may wait for the disk.
bool ThreadTeam::take_turn(Lock& lock) {
  const Clock::time_point now = Clock::now();
  crowding_.look(now);
  ring_alarms(now);
  Queue* next = next_queue();
  if (!is_polling_ &&
      (next == nullptr || network_->has_output() || now - polled_at_ >= kSlowTask)) {
    if (is_task_overdue(now)) call_thread();
    poll(lock, next == nullptr);
    // Otherwise a busy network would keep this thread from the task.
    next = next_queue();
    if (next != nullptr) run(lock, *next, polled_at_);
    return true;
  }
  if (next != nullptr) run(lock, *next, now);
  return next != nullptr;
}

void ThreadTeam::poll(Lock& lock, bool may_wait) {
  is_polling_ = true;
  ++polls_;
  const Clock::time_point until = may_wait ? next_alarm() : net::Pollable::kNoWait;
  polls_until_ = until;
  keep_watch(Clock::time_point::max());
  unlock_and_wake(lock);
  const bool has_more = network_->poll(until);
  lock.lock();
  is_polling_ = false;
  polled_at_ = Clock::now();
  if (has_more && next_queue() != nullptr && !crowding_.is_crowded()) call_thread();
}

void ThreadTeam::run(Lock& lock, Queue& queue, Clock::time_point now) {
  Task task = std::move(queue.entries_.front().task);
  queue.entries_.pop_front();
  const std::uint64_t number = ++queue.begun_;
  queue.running_.push_back(number);
  has_begun_task_ = true;
  const bool leaves_work = !is_polling_ || next_queue() != nullptr;
  if (is_task_overdue(now) || (leaves_work && queue.usual_length_ >= kSlowTask)) call_thread();
  keep_watch(now + 2 * watch_interval());
  unlock_and_wake(lock);
  std::exchange(task, nullptr)();
  const Clock::duration length = Clock::now() - now;
  lock.lock();
  queue.usual_length_ += (length - queue.usual_length_) / kTasksInAverage;
  std::erase(queue.running_, number);
  if (queue.running_.empty() && queue.is_stopped_) task_ended_.notify_all();
}

// It returns when there is work for this thread.
void ThreadTeam::rest(Lock& lock) {
  while (!is_stopping_ && !std::exchange(is_called_, false)) {
    if (!watcher_wakes_at_) {
      if (watch(lock)) return;
      continue;
    }
    ++sleeping_;
    sleepers_.wait(lock);
    --sleeping_;
  }
}

// It waits once, and returns whether work is overdue. In an idle server it looks rarely.
bool ThreadTeam::watch(Lock& lock) {
  const bool is_busy =
      std::exchange(has_begun_task_, false) ||
      std::ranges::any_of(queues_, [](const Queue* queue) { return !queue->running_.empty(); });
  Clock::time_point until = Clock::now() + (is_busy ? watch_interval() : kLongestSleep);
  if (sleeps_through(next_alarm())) until = std::min(until, next_alarm());
  watcher_wakes_at_ = until;
  watcher_.wait_until(lock, until);
  watcher_wakes_at_.reset();
  const Clock::time_point now = Clock::now();
  return ring_alarms(now) || is_task_overdue(now) || is_network_overdue(now);
}

void ThreadTeam::call_thread() {
  if (std::exchange(is_called_, true)) return;
  if (sleeping_ > 0) {
    ++sleepers_to_wake_;
  } else {
    wakes_watcher_ = true;
  }
}

// It makes sure that a watcher looks by that time. If no thread is idle, then the network and all
// queues are being served, and the first thread that becomes idle will watch.
void ThreadTeam::keep_watch(Clock::time_point until) {
  if (!watcher_wakes_at_) {
    ++sleepers_to_wake_;
  } else if (*watcher_wakes_at_ > until) {
    watcher_wakes_at_ = until;
    wakes_watcher_ = true;
  }
}

// A thread that is woken while the mutex is held would only go to sleep again.
void ThreadTeam::unlock_and_wake(Lock& lock) {
  int sleepers = std::exchange(sleepers_to_wake_, 0);
  const bool wakes_watcher = std::exchange(wakes_watcher_, false);
  lock.unlock();
  for (; sleepers > 0; --sleepers) sleepers_.notify_one();
  if (wakes_watcher) watcher_.notify_one();
}

bool ThreadTeam::ring_alarms(Clock::time_point now) {
  bool has_rung = false;
  for (Queue* queue : queues_) {
    if (queue->alarm_.since > now) continue;
    queue->entries_.push_back({std::move(queue->alarm_.task), now});
    queue->alarm_.since = Clock::time_point::max();
    has_rung = true;
  }
  return has_rung;
}

ThreadTeam::Clock::time_point ThreadTeam::next_alarm() const {
  Clock::time_point next = Clock::time_point::max();
  for (const Queue* queue : queues_) next = std::min(next, queue->alarm_.since);
  return next;
}

// The polling thread waits for the alarms that were set before its poll, and the watcher for
// others.
bool ThreadTeam::sleeps_through(Clock::time_point alarm) const {
  return is_polling_ && alarm < polls_until_;
}

// Of the queues that may begin a task, it returns the one whose first task is the oldest.
ThreadTeam::Queue* ThreadTeam::next_queue() const {
  Queue* next = nullptr;
  for (Queue* queue : queues_) {
    if (queue->entries_.empty() || queue->running_.size() == queue->width_) continue;
    if (next == nullptr || queue->entries_.front().since < next->entries_.front().since) {
      next = queue;
    }
  }
  return next;
}

bool ThreadTeam::is_task_overdue(Clock::time_point now) const {
  const Queue* next = next_queue();
  return next != nullptr && now - next->entries_.front().since >= patience();
}

bool ThreadTeam::is_network_overdue(Clock::time_point now) const {
  return !is_polling_ && now - polled_at_ >= patience();
}

Duration ThreadTeam::patience() const {
  return crowding_.is_crowded() ? kCrowdedPatience : kPatience;
}

Duration ThreadTeam::watch_interval() const {
  return crowding_.is_crowded() ? kCrowdedWatchInterval : kWatchInterval;
}

}  // namespace steward::runtime
