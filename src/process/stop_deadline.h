// Ends a process that cannot stop by itself, for example because its disk hangs. No destructor
// runs, so the end is like a crash. The threads that wait for a limit last as long as the process.
#pragma once

#include <atomic>
#include <memory>

#include "common/time.h"

namespace steward::process {

void exit_at_the_latest(Duration limit, int code);

// Bounds the time that a stop takes. When the limit has passed, it says so on the standard error,
// and exits with an error only if steps may be unsaved. Its threads outlive it. Thread-safe.
class StopDeadline {
 public:
  explicit StopDeadline(Duration limit) : limit_(limit) {}

  void begin() const;
  // The limit begins when SIGTERM or SIGINT arrives while no thread waits for it. Call this after
  // block_stop_signals().
  void begin_at_unheard_signal() const;

  void set_has_saved_steps(bool has_saved) { *has_saved_steps_ = has_saved; }
  bool has_saved_steps() const { return *has_saved_steps_; }

 private:
  [[noreturn]] void expire() const;

  Duration limit_;
  std::shared_ptr<std::atomic<bool>> has_saved_steps_ = std::make_shared<std::atomic<bool>>(true);
};

}  // namespace steward::process
