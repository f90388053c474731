#include "server/state/idle_compaction.h"

#include <algorithm>

#include "common/probe.h"

namespace steward::state {
namespace {

constexpr Duration kSpaceLookInterval = 5s;
constexpr std::uint64_t kIdleBytes = 1 << 20;  // written between two looks, at most
constexpr Duration kSpaceWorkPause = 10ms;
constexpr std::uint64_t kPassStepBytes = 1 << 20;

}  // namespace

void IdleCompaction::start() {
  box_.set_timer(step::timer_id(step::TimerClass::kSpace), kSpaceLookInterval);
}

bool IdleCompaction::is_idle() const {
  const records::Forest::Figures now = snapshots_.forest().figures();
  return std::max(now.written - written_, now.changed - changed_) < kIdleBytes;
}

void IdleCompaction::on_look_timer(Stable stable, std::uint64_t repaired_bytes) {
  start();
  records::Forest& forest = snapshots_.forest();
  const bool idle = is_idle();
  written_ = forest.figures().written;
  changed_ = forest.figures().changed;
  said_ = 0;
  if (snapshots_.transferring() || snapshots_.awaits_state()) return;
  forest.forget_loaded();
  look_at_snapshots(false, stable.own);
  look_at_snapshots(true, stable.wide);
  if (std::exchange(repaired_, repaired_bytes) != repaired_bytes) after_pass_ = {};
  if (!idle) return;
  if (!in_pass_ && has_waste()) {
    in_pass_ = true;
    before_pass_ = {0, forest.live_bytes(), written_};
    forest.begin_full_pass();
  }
  if (in_pass_ || forest.trim())
    box_.set_timer(step::timer_id(step::TimerClass::kSpace, 1), kSpaceWorkPause);
}

bool IdleCompaction::is_oversized(const PageMap& records) const {
  std::uint64_t bytes = 0;
  for (const auto& [key, page] : records) {
    bytes += records::Root::of(*page.content).stored_bytes();
  }
  const std::uint64_t live = snapshots_.forest().live_bytes();
  return bytes > live + live / 4 + least_bytes_;
}

bool IdleCompaction::any_oversized(Kept::const_iterator first, Kept::const_iterator end) const {
  return std::any_of(first, end,
                     [this](const auto& kept) { return is_oversized(records_pages(kept.second)); });
}

// The wide checkpoint in the store is replaced only at a checkpoint of the site.
bool IdleCompaction::stores_outdated_wide() const {
  const StoredCheckpoint& stored = snapshots_.stored_wide();
  const Kept& kept = snapshots_.kept(true);
  return kept.upper_bound(stored.sequence()) != kept.end() && is_oversized(stored.records());
}

// A server that lags needs the stable checkpoint, and none before it unless it is fetching that.
void IdleCompaction::look_at_snapshots(bool wide, Sequence stable) {
  const Kept& kept = snapshots_.kept(wide);
  has_seen_oversized_ = has_seen_oversized_ || any_oversized(kept.begin(), kept.end());
  if (any_oversized(kept.begin(), kept.lower_bound(stable))) snapshots_.forget_before(wide, stable);
  const bool holds_deleted = !kept.empty() && (any_oversized(std::prev(kept.end()), kept.end()) ||
                                               (!wide && stores_outdated_wide()));
  const Sequence newest = holds_deleted ? kept.rbegin()->first : 0;
  Oversized& state = oversized_.at(wide ? 1 : 0);
  state.wanted = std::exchange(state.seen, newest) == newest ? newest : 0;
}

// After a restart a server may have no wide checkpoint, while other sites hold an oversized one.
bool IdleCompaction::wants_checkpoint(bool wide) const {
  const Sequence wanted = oversized_.at(wide ? 1 : 0).wanted;
  const Kept& kept = snapshots_.kept(wide);
  return kept.empty() ? wide && has_seen_oversized_ : kept.rbegin()->first == wanted;
}

bool IdleCompaction::holds_oversized() const {
  const Kept& own = snapshots_.kept(false);
  const Kept& wide = snapshots_.kept(true);
  return any_oversized(own.begin(), own.end()) || any_oversized(wide.begin(), wide.end()) ||
         is_oversized(snapshots_.stored_wide().records());
}

// A pass cannot free what snapshots hold apart from the live records, or what lies behind a damaged
// node. How much that is shows only after a pass. It is taken to stay the same until the live
// records have shrunk, or until so much has been written that another pass is paid for.
bool IdleCompaction::has_waste() {
  records::Forest& forest = snapshots_.forest();
  if (!forest.suspects().empty() || holds_oversized()) return false;
  const std::uint64_t live = forest.live_bytes();
  if (live < after_pass_.live - after_pass_.live / 4 ||
      written_ - after_pass_.written > after_pass_.excess) {
    after_pass_ = {};
  }
  const std::uint64_t expected = live + after_pass_.excess + records::kGrain;
  return forest.figures().on_tape > expected + expected / 2;
}

void IdleCompaction::on_work_timer() {
  records::Forest& forest = snapshots_.forest();
  if (!is_idle()) return;
  if (in_pass_ && forest.continue_full_pass(kPassStepBytes)) finish_pass();
  if (in_pass_ || forest.trim())
    box_.set_timer(step::timer_id(step::TimerClass::kSpace, 1), kSpaceWorkPause);
}

void IdleCompaction::finish_pass() {
  records::Forest& forest = snapshots_.forest();
  probe<"idle compaction ends a pass">();
  in_pass_ = false;
  forest.save(box_.output().write);
  box_.output().sync = true;
  if (holds_oversized()) {  // the next checkpoint will let another pass free more
    after_pass_ = {};
    return;
  }
  const records::Forest::Figures now = forest.figures();
  const std::uint64_t live = forest.live_bytes();
  // What was deleted or written during the pass may be garbage that another pass can free.
  after_pass_ = {now.on_tape - std::min(now.on_tape, live), std::max(live, before_pass_.live),
                 before_pass_.written};
}

}  // namespace steward::state
