#include "replica/idle_compaction.h"

#include <algorithm>

namespace steward::replica {
namespace {

constexpr Duration kSpaceLookInterval = 5s;
constexpr std::uint64_t kIdleBytes = 1 << 20;  // written between two looks, at most
constexpr Duration kSpaceWorkPause = 10ms;
constexpr std::uint64_t kPassStepBytes = 1 << 20;

}  // namespace

void IdleCompaction::start() { box_.set_timer(timer_id(TimerClass::kSpace), kSpaceLookInterval); }

bool IdleCompaction::is_idle() const {
  return snapshots_.forest().figures().written - written_ < kIdleBytes;
}

void IdleCompaction::on_look_timer(Stable stable) {
  start();
  records::Forest& forest = snapshots_.forest();
  const bool idle = is_idle();
  written_ = forest.figures().written;
  said_ = 0;
  if (snapshots_.transferring()) return;
  forest.forget_loaded();
  look_at_snapshots(false, stable.own);
  look_at_snapshots(true, stable.wide);
  if (!idle || in_pass_) return;
  in_pass_ = has_waste();
  if (in_pass_) forest.begin_full_pass();
  if (in_pass_ || forest.trim()) box_.set_timer(timer_id(TimerClass::kSpace, 1), kSpaceWorkPause);
}

bool IdleCompaction::is_oversized(const PageMap& records) const {
  std::uint64_t bytes = 0;
  for (const auto& [key, page] : records) {
    bytes += records::Root::of(*page.content).stored_bytes();
  }
  const std::uint64_t live = snapshots_.forest().live_bytes();
  return bytes > live + live / 4 + least_bytes_;
}

// The wide checkpoint in the store is replaced only at a checkpoint of the site.
bool IdleCompaction::stores_outdated_wide() const {
  const StoredCheckpoint& stored = snapshots_.stored_wide();
  const std::map<Sequence, Pages>& kept = snapshots_.kept(true);
  return kept.upper_bound(stored.sequence()) != kept.end() && is_oversized(stored.records());
}

// A server that lags needs the stable checkpoint, and none before it unless it is fetching that.
void IdleCompaction::look_at_snapshots(bool wide, Sequence stable) {
  const std::map<Sequence, Pages>& kept = snapshots_.kept(wide);
  const auto oversized = [this](const auto& entry) {
    return is_oversized(records_pages(entry.second));
  };
  if (std::any_of(kept.begin(), kept.lower_bound(stable), oversized)) {
    snapshots_.forget_before(wide, stable);
  }
  const bool holds_deleted =
      !kept.empty() && (oversized(*kept.rbegin()) || (!wide && stores_outdated_wide()));
  const Sequence newest = holds_deleted ? kept.rbegin()->first : 0;
  Oversized& state = oversized_.at(wide ? 1 : 0);
  state.wanted = std::exchange(state.seen, newest) == newest ? newest : 0;
}

bool IdleCompaction::wants_checkpoint(bool wide) const {
  const Sequence wanted = oversized_.at(wide ? 1 : 0).wanted;
  const std::map<Sequence, Pages>& kept = snapshots_.kept(wide);
  return wanted > 0 && !kept.empty() && kept.rbegin()->first == wanted;
}

std::uint64_t IdleCompaction::held_bytes() const {
  std::uint64_t bytes = 0;
  for (const records::Root* root : snapshots_.forest().roots(records::Forest::Scope::kAll)) {
    bytes += root->stored_bytes();
  }
  return bytes;
}

// The size of what snapshots hold apart from the live records is known only after a pass. It is
// taken to stay the same until a good part of all that the roots hold has gone.
bool IdleCompaction::has_waste() {
  records::Forest& forest = snapshots_.forest();
  if (!forest.suspects().empty()) return false;  // a damaged node cannot be moved
  if (held_bytes() < held_after_pass_ - held_after_pass_ / 4) tape_ratio_ = 1;
  const auto live = static_cast<double>(forest.live_bytes() + records::kGrain);
  return static_cast<double>(forest.figures().on_tape) > 1.5 * tape_ratio_ * live;
}

void IdleCompaction::on_work_timer() {
  records::Forest& forest = snapshots_.forest();
  in_pass_ = in_pass_ && is_idle();
  if (!is_idle()) return;
  if (in_pass_ && forest.continue_full_pass(kPassStepBytes)) {
    in_pass_ = false;
    forest.save(box_.output().write);
    box_.output().sync = true;
    if (!forest.suspects().empty()) return;
    const auto live = static_cast<double>(forest.live_bytes() + records::kGrain);
    tape_ratio_ = std::max(1.0, static_cast<double>(forest.figures().on_tape) / live);
    held_after_pass_ = held_bytes();
  }
  if (in_pass_ || forest.trim()) box_.set_timer(timer_id(TimerClass::kSpace, 1), kSpaceWorkPause);
}

}  // namespace steward::replica
