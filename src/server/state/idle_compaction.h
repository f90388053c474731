// Gives the disk space of deleted records back when too little is written for compaction to do so
// by itself (docs/protocols/storage.md#disk-space). Not thread-safe.
#pragma once

#include <array>
#include <utility>

#include "server/state/snapshots.h"
#include "server/step/outbox.h"

namespace steward::state {

class IdleCompaction {
 public:
  // The last stable checkpoints: of the site, and among the sites.
  struct Stable {
    Sequence own = 0;
    Sequence wide = 0;
  };

  // `snapshots` and `box` outlive it. Less waste than `least_bytes` is not worth a checkpoint.
  IdleCompaction(Snapshots& snapshots, std::uint64_t least_bytes, step::Outbox& box)
      : snapshots_(snapshots), least_bytes_(least_bytes), box_(box) {}

  void start();
  // `repaired_bytes` counts what repairs have fetched so far.
  void on_look_timer(Stable stable,
                     std::uint64_t repaired_bytes);  // TimerClass::kSpace with the number 0
  void on_work_timer();                              // and with 1

  bool is_idle() const;  // little has been changed or written since the last look
  // The newest checkpoint holds much that has been deleted, and no other has come for a while.
  bool wants_checkpoint(bool wide) const;
  // True once for each `turn` of that wish, and again after each look: it may have been lost.
  bool should_say(std::uint64_t turn) { return std::exchange(said_, turn) != turn; }

 private:
  using Kept = std::map<Sequence, Pages>;

  bool is_oversized(const PageMap& records) const;
  bool any_oversized(Kept::const_iterator first, Kept::const_iterator end) const;
  bool stores_outdated_wide() const;
  void look_at_snapshots(bool wide, Sequence stable);
  bool holds_oversized() const;
  bool has_waste();
  void finish_pass();

  Snapshots& snapshots_;
  const std::uint64_t least_bytes_;
  step::Outbox& box_;
  std::uint64_t written_ = 0;  // at the last look
  std::uint64_t changed_ = 0;  // likewise

  struct Oversized {
    Sequence seen = 0;    // the newest checkpoint, if it was so at the last look
    Sequence wanted = 0;  // the same, if it was so at two looks
  };
  std::array<Oversized, 2> oversized_;  // by `wide`
  bool has_seen_oversized_ = false;     // in this run
  std::uint64_t said_ = 0;

  // A pass pauses while clients write, and is never begun anew: it might never reach the end.
  bool in_pass_ = false;
  std::uint64_t repaired_ = 0;
  struct Standing {
    std::uint64_t excess = 0;  // of the tape over the live records
    std::uint64_t live = 0;
    std::uint64_t written = 0;
  };
  Standing before_pass_;
  Standing after_pass_;
};

}  // namespace steward::state
