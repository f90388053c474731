// Reads all records of the stored snapshot from the disk, at a bounded rate: once when the server
// opens, and then after each interval (docs/protocols/storage.md#scrubbing-and-repair). What it
// finds becomes the forest's suspects. Not thread-safe.
#pragma once

#include "server/state/scrub_progress.h"
#include "server/state/snapshots.h"
#include "server/step/outbox.h"
#include "wire/record_health.h"

namespace steward::state {

class Scrubber {
 public:
  // All references outlive it. `interval` runs from the end of a pass to the next one.
  Scrubber(Snapshots& snapshots, Duration interval, ScrubProgress& progress, step::Outbox& box)
      : snapshots_(snapshots), interval_(interval), progress_(progress), box_(box) {}

  void start();
  // TimerClass::kScrub. `hurry`: the server does nothing else, so the rate need not be bounded.
  void on_timer(bool hurry);

  // Whether it has finished a pass since the last abandoned step, or has no state to read.
  bool has_finished() const { return progress_.has_passed || snapshots_.stores_no_state(); }
  void add_to(wire::RecordHealth& health) const;
  void check_invariants() const;

 private:
  void wake_after(Duration delay);

  Snapshots& snapshots_;
  const Duration interval_;
  ScrubProgress& progress_;
  step::Outbox& box_;
  std::uint64_t passes_ = 0;
};

}  // namespace steward::state
