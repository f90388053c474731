// Ends a process that cannot stop by itself, for example because its disk hangs. No destructor
// runs, so the end is like a crash. The threads that wait for a limit last as long as the process.
#pragma once

#include <atomic>
#include <memory>

#include "common/time.h"
#include "storage/loss_record.h"

namespace steward::process {

// Leaves the caller a moment for a last message, which may hang too.
void exit_soon(int code);

// Bounds the time that a stop takes. When the limit has passed, it says so on the standard error,
// and exits with exit_code(). Its threads outlive it. Thread-safe.
class StopDeadline {
 public:
  explicit StopDeadline(Duration limit) : limit_(limit) {}

  void begin() const;
  // The limit begins when SIGTERM or SIGINT arrives while no thread waits for it. Call this after
  // block_stop_signals().
  void begin_at_unheard_signal() const;

  // The limit does not end a process that holds the only copy of lost files.
  const std::shared_ptr<storage::LossRecord>& losses() const { return state_->losses; }
  void await_repair() const;

  void set_has_saved_steps(bool has_saved) { state_->has_saved_steps = has_saved; }
  bool has_saved_steps() const { return state_->has_saved_steps; }
  void set_failure(int code) { state_->failure = code; }
  void clear_failure() { state_->failure = kNoFailure; }
  // Returns the code of the failure. Without one, it returns an error only if steps may be unsaved.
  int exit_code() const;

 private:
  static constexpr int kNoFailure = -1;
  struct State {
    std::atomic<bool> has_saved_steps = true;
    std::atomic<int> failure = kNoFailure;
    const std::shared_ptr<storage::LossRecord> losses = std::make_shared<storage::LossRecord>();
  };

  [[noreturn]] void expire() const;

  Duration limit_;
  std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace steward::process
