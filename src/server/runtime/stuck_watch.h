// Notices when the protocol thread stays in one task, logs that, and keeps a status that other
// threads can give out meanwhile. It counts its own ticks instead of reading a clock, so a process
// that was suspended does not take itself for stuck. It is thread-safe.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>

#include "common/time.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class StuckWatch {
 public:
  static constexpr Duration kTick = 500ms;
  static constexpr Duration kStuckAfter = 3s;

  // It returns a number for the running task that no other task has, or nullopt between tasks.
  using RunningTask = std::function<std::optional<std::uint64_t>()>;
  // It is told the length of a stuck task at each tick, beginning with kStuckAfter, and is told 0
  // once when that task has ended. It must not wait.
  using Listener = std::function<void(Duration)>;

  StuckWatch(RunningTask running_task, Listener listener);
  ~StuckWatch();  // It stops the thread.
  StuckWatch(const StuckWatch&) = delete;
  StuckWatch& operator=(const StuckWatch&) = delete;

  // The owner starts and stops a thread that calls tick(). Only one thread may call that.
  void start();
  void stop();
  void tick();

  // The protocol thread passes on the server's status from time to time.
  void remember(const wire::StatusReply& status);

  bool is_stuck() const { return stuck_for() > Duration(0); }
  // While a task is stuck, it returns the remembered status, marked as that of a stuck server.
  std::optional<wire::StatusReply> status() const;

 private:
  Duration stuck_for() const;

  const RunningTask running_task_;
  const Listener listener_;

  mutable std::mutex mutex_;           // It guards the next four.
  std::optional<std::uint64_t> task_;  // This task ran at the last tick.
  Duration lasted_{0};
  wire::StatusReply remembered_;
  bool is_stopping_ = false;

  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace steward::runtime
