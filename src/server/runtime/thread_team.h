// The threads of a server (docs/architecture.md#threads). They poll the network and run the tasks
// of several queues. No thread belongs to a queue.
//
// Waking a thread costs about as much as a signature. A thread of the team therefore wakes nobody
// when it posts a task, and runs that task itself afterwards. It calls a second thread only if work
// has been waiting, or before a task from a queue whose recent tasks were long. One idle thread,
// the watcher, steps in when a task takes unexpectedly long, so that such a task delays only its
// own queue for long. Both wait longer while the machine has no processor to spare. The polling
// thread also waits for the next alarm.
//
// All methods are thread-safe, unless they say otherwise.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "common/time.h"
#include "net/pollable.h"
#include "server/runtime/crowding.h"

namespace steward::runtime {

class ThreadTeam {
 public:
  using Clock = std::chrono::steady_clock;
  using Task = std::function<void()>;

  // Tasks begin in the order in which they were posted. The callers bound their number.
  class Queue {
   public:
    // At most `width` of its tasks run at a time. The owner makes all queues before it starts the
    // team, and stops the team before it destroys one.
    Queue(ThreadTeam& team, std::size_t width);
    Queue(const Queue&) = delete;
    Queue& operator=(const Queue&) = delete;

    void post(Task task);
    // It posts `task` at that time. A queue has one alarm, so this replaces the previous one.
    void set_alarm(Clock::time_point at, Task task);

    // It drops the tasks that have not begun and all later ones, and waits for those that run.
    void stop();
    // It does the same, but returns false if a task still runs after `patience`.
    bool stop_within(Duration patience);

    std::size_t width() const { return width_; }
    // It returns the number of the oldest running task, or nullopt if none runs.
    std::optional<std::uint64_t> running_task() const;
    bool is_idle() const;  // No task runs or waits.

   private:
    friend class ThreadTeam;
    struct Entry {
      Task task;
      Clock::time_point since;
    };

    ThreadTeam& team_;
    const std::size_t width_;
    // The team's mutex guards the rest.
    std::deque<Entry> entries_;
    Entry alarm_{nullptr, Clock::time_point::max()};
    std::vector<std::uint64_t> running_;  // The numbers of the running tasks, oldest first.
    std::uint64_t begun_ = 0;
    Clock::duration usual_length_{0};  // a moving average of its tasks
    bool is_stopped_ = false;
  };

  explicit ThreadTeam(Crowding crowding = Crowding()) : crowding_(std::move(crowding)) {}
  ~ThreadTeam();  // It stops the team.
  ThreadTeam(const ThreadTeam&) = delete;
  ThreadTeam& operator=(const ThreadTeam&) = delete;

  // It starts enough threads for the network and for every queue at its full width. One thread
  // outside the team calls these two, and `network` exists from the first to the second.
  void start(net::Pollable& network);
  void stop();

  // It returns the number of the running poll if output waits for that. Otherwise it returns
  // nullopt, because a poll of an idle network may take any time.
  std::optional<std::uint64_t> awaited_poll() const;

 private:
  using Lock = std::unique_lock<std::mutex>;

  void work();
  bool take_turn(Lock& lock);
  void poll(Lock& lock, bool may_wait);
  void run(Lock& lock, Queue& queue, Clock::time_point now);
  void rest(Lock& lock);
  bool watch(Lock& lock);

  // The caller holds the mutex. The first two take effect when it calls the third.
  void call_thread();
  void keep_watch(Clock::time_point until);
  void unlock_and_wake(Lock& lock);
  bool ring_alarms(Clock::time_point now);
  Clock::time_point next_alarm() const;
  bool sleeps_through(Clock::time_point alarm) const;
  Queue* next_queue() const;
  bool is_task_overdue(Clock::time_point now) const;
  bool is_network_overdue(Clock::time_point now) const;
  Duration patience() const;
  Duration watch_interval() const;

  std::vector<Queue*> queues_;
  net::Pollable* network_ = nullptr;
  std::vector<std::thread> threads_;

  mutable std::mutex mutex_;  // It guards what follows.
  Crowding crowding_;
  bool is_stopping_ = false;
  bool is_polling_ = false;
  std::uint64_t polls_ = 0;
  Clock::time_point polls_until_;  // The running poll waits at most so long.
  Clock::time_point polled_at_;
  bool is_called_ = false;  // An idle thread is wanted, and none has come yet.
  std::size_t sleeping_ = 0;
  std::optional<Clock::time_point> watcher_wakes_at_;  // nullopt while there is no watcher
  bool has_begun_task_ = false;                        // since the watcher last looked
  int sleepers_to_wake_ = 0;
  bool wakes_watcher_ = false;
  std::condition_variable sleepers_;
  std::condition_variable watcher_;
  std::condition_variable task_ended_;
};

}  // namespace steward::runtime
