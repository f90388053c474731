#include "server/runtime/stuck_watch.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "common/log.h"
#include "wire/stuck_work.h"

namespace steward::runtime {
namespace {

constexpr std::size_t kMostUnloggedLines = 16;

// The log repeats its warning each time that the length has doubled.
bool is_warning_due(Duration lasted, Duration limit) {
  return lasted % limit == Duration(0) &&
         std::has_single_bit(static_cast<std::uint64_t>(lasted / limit));
}

void log_stuck(wire::WorkKind kind, Duration lasted) {
  if (kind == wire::WORK_STEP) {
    return log::warning(
        "stuck in one step for {} s, in a slow update, a long replay of the log or a hanging disk; "
        "if that goes on, see docs/recovery.md#servers-are-stuck-in-one-step",
        lasted / 1s);
  }
  log::warning(
      "this server has been stuck in {} for {} s, so its site cannot count on it; check the "
      "machine's disks and load, and see docs/operations.md#stuck-servers",
      wire::to_string(kind), lasted / 1s);
}

void log_unstuck(wire::WorkKind kind, Duration lasted) {
  if (kind == wire::WORK_STEP) return log::info("the long step has ended after {} s", lasted / 1s);
  log::info("after {} s, this server is no longer stuck in {}", lasted / 1s, wire::to_string(kind));
}

}  // namespace

StuckWatch::StuckWatch(std::vector<Work> work, Listener listener)
    : listener_(std::move(listener)), logging_(1, kMostUnloggedLines) {
  for (Work& one : work) watched_.push_back({std::move(one), std::nullopt});
}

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
  {
    const std::lock_guard lock(mutex_);
    for (Watched& watched : watched_) advance(watched);
  }
  const Stuck now = stuck();
  if (std::exchange(told_, now) != now) listener_(now);
}

void StuckWatch::advance(Watched& watched) {
  const std::optional<std::uint64_t> task = watched.work.running_task();
  const Duration before = watched.lasted;
  const Duration lasted = task && task == watched.task ? before + kTick : Duration(0);
  watched.task = task;
  watched.lasted = lasted;
  const wire::WorkKind kind = watched.work.kind;
  if (is_warning_due(lasted, limit_of(kind))) {
    logging_.post([kind, lasted] { log_stuck(kind, lasted); });
  } else if (lasted < before && before >= limit_of(kind)) {
    logging_.post([kind, before] { log_unstuck(kind, before); });
  }
}

// Counters lack the totals of earlier runs here. An old wait would suggest `steward gone`.
void StuckWatch::remember(const wire::StatusReply& status) {
  const std::lock_guard lock(mutex_);
  remembered_ = status;
  remembered_.clear_counters();
  remembered_.clear_wait();
}

StuckWatch::Stuck StuckWatch::stuck() const {
  Stuck found;
  const std::lock_guard lock(mutex_);
  for (const auto& [work, task, lasted] : watched_) {
    if (lasted < limit_of(work.kind) || work.running_task() != task) continue;
    if (work.kind == wire::WORK_DISK) found.disk = lasted;
    if (work.kind == wire::WORK_STEP) {
      found.step = lasted;
    } else if (lasted > found.other) {
      found.other = lasted;
      found.kind = work.kind;
    }
  }
  return found;
}

// Every command counts a server as lost if `silent` is set.
void StuckWatch::fill(wire::StatusReply& status) const {
  const Stuck found = stuck();
  if (found.other == Duration(0)) return;
  status.mutable_stuck_work()->set_kind(found.kind);
  status.mutable_stuck_work()->set_lasted_us(static_cast<std::uint64_t>(found.other.count()));
  status.set_silent(std::string("is stuck in ") + wire::to_string(found.kind));
}

std::optional<wire::StatusReply> StuckWatch::status(bool has_ended) const {
  const Stuck found = stuck();
  const Duration lasted = has_ended ? std::max(found.step, found.other) : found.step;
  if (lasted == Duration(0)) return std::nullopt;
  std::unique_lock lock(mutex_);
  wire::StatusReply status = remembered_;
  lock.unlock();
  status.set_stuck_us(static_cast<std::uint64_t>(lasted.count()));
  status.set_silent("is stuck in one step");
  fill(status);
  return status;
}

}  // namespace steward::runtime
