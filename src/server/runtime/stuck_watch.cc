#include "server/runtime/stuck_watch.h"

#include <bit>
#include <utility>

#include "common/log.h"

namespace steward::runtime {
namespace {

// The log repeats its warning each time that the length has doubled.
bool is_warning_due(Duration lasted) {
  return lasted % StuckWatch::kStuckAfter == Duration(0) &&
         std::has_single_bit(static_cast<std::uint64_t>(lasted / StuckWatch::kStuckAfter));
}

}  // namespace

StuckWatch::StuckWatch(RunningTask running_task, Listener listener)
    : running_task_(std::move(running_task)), listener_(std::move(listener)) {}

StuckWatch::~StuckWatch() { stop(); }

void StuckWatch::start() {
  thread_ = std::thread([this] {
    std::unique_lock lock(mutex_);
    while (!wake_.wait_for(lock, kTick, [this] { return is_stopping_; })) {
      lock.unlock();
      tick();
      lock.lock();
    }
  });
}

void StuckWatch::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  wake_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void StuckWatch::tick() {
  const std::optional<std::uint64_t> task = running_task_();
  std::unique_lock lock(mutex_);
  const Duration before = lasted_;
  const Duration lasted = task && task == task_ ? before + kTick : Duration(0);
  task_ = task;
  lasted_ = lasted;
  lock.unlock();
  if (lasted >= kStuckAfter) {
    listener_(lasted);
    if (!is_warning_due(lasted)) return;
    log::warning(
        "stuck in one step for {} s, in a slow update, a long replay of the log or a hanging disk; "
        "if that goes on, see docs/recovery.md#servers-are-stuck-in-one-step",
        lasted / 1s);
  } else if (before >= kStuckAfter) {
    listener_(Duration(0));
    log::info("the long step has ended after {} s", before / 1s);
  }
}

// Counters lack the totals of earlier runs here. An old wait would suggest `steward gone`.
void StuckWatch::remember(const wire::StatusReply& status) {
  const std::lock_guard lock(mutex_);
  remembered_ = status;
  remembered_.clear_counters();
  remembered_.clear_wait();
}

Duration StuckWatch::stuck_for() const {
  const std::optional<std::uint64_t> task = running_task_();
  const std::lock_guard lock(mutex_);
  return task == task_ && lasted_ >= kStuckAfter ? lasted_ : Duration(0);
}

// Programs that do not know `stuck_us` still see that the server does not vote.
std::optional<wire::StatusReply> StuckWatch::status() const {
  const Duration lasted = stuck_for();
  if (lasted == Duration(0)) return std::nullopt;
  const std::lock_guard lock(mutex_);
  wire::StatusReply status = remembered_;
  status.set_stuck_us(static_cast<std::uint64_t>(lasted.count()));
  status.set_silent("is stuck in one step");
  return status;
}

}  // namespace steward::runtime
