// Notices when any thread of a server stays in one task, logs that, and keeps a status that other
// threads can give out while a step is stuck. It counts its own ticks instead of reading a clock,
// so a process that was suspended does not take itself for stuck. It is thread-safe.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "common/time.h"
#include "storage/reader_pool.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class StuckWatch {
 public:
  static constexpr Duration kTick = 500ms;

  // A task of this kind is stuck once it has run for so long. Cryptography gets the most time,
  // because a key renewal or a view change brings long tasks to all servers of a site at once.
  static constexpr Duration limit_of(wire::WorkKind kind) {
    if (kind == wire::WORK_STEP) return 3s;
    return kind == wire::WORK_SIGNING || kind == wire::WORK_VERIFYING ? 30s : 5s;
  }

  struct Work {
    wire::WorkKind kind = wire::WORK_STEP;
    // It returns a number that only the oldest running task has, or nullopt if none runs.
    std::function<std::optional<std::uint64_t>()> running_task;
  };
  // The lengths of the stuck tasks. A length is 0 if no such task is stuck.
  struct Stuck {
    Duration step{0};
    Duration other{0};  // This is the longest of all other tasks, and `kind` is its kind.
    wire::WorkKind kind = wire::WORK_STEP;
    Duration disk{0};  // A write counts here as well, even if another task has lasted longer.

    bool operator==(const Stuck&) const = default;
  };
  // It is called at each tick while a task is stuck, and once more afterwards. It must not wait.
  using Listener = std::function<void(const Stuck&)>;

  StuckWatch(std::vector<Work> work, Listener listener);
  ~StuckWatch();  // It stops the thread.
  StuckWatch(const StuckWatch&) = delete;
  StuckWatch& operator=(const StuckWatch&) = delete;

  // The owner starts and stops a thread that calls tick(). Only one thread may call that.
  void start();
  void stop();
  void tick();

  // The protocol thread passes on the server's status from time to time.
  void remember(const wire::StatusReply& status);

  // A task that has ended since the last tick no longer counts.
  Stuck stuck() const;
  // It marks a current status if work other than a step is stuck.
  void fill(wire::StatusReply& status) const;
  // While a step is stuck, it returns the remembered status, marked as that of a stuck server.
  // If the server takes no more steps, it does so for any stuck work.
  std::optional<wire::StatusReply> status(bool has_ended = false) const;

 private:
  struct Watched {
    Work work;
    std::optional<std::uint64_t> task;  // This task ran at the last tick.
    Duration lasted{0};
  };

  void advance(Watched& watched);

  const Listener listener_;
  Stuck told_;  // Only tick() uses it.
  // The log file may be on the disk that hangs, so the thread that ticks must not write to it.
  storage::ReaderPool logging_;

  mutable std::mutex mutex_;  // It guards the next three.
  std::vector<Watched> watched_;
  wire::StatusReply remembered_;
  bool is_stopping_ = false;

  std::condition_variable wake_;
  std::thread thread_;
};

}  // namespace steward::runtime
