// Reads all records of the stored snapshot from the disk, at a bounded rate: once when the server
// starts, and then after each interval (docs/protocols/repair.md). What it finds becomes the
// forest's suspects. Not thread-safe.
#pragma once

#include <optional>

#include "records/damage.h"
#include "state/snapshots.h"
#include "step/outbox.h"
#include "wire/record_health.h"

namespace steward::state {

class Scrubber {
 public:
  // `snapshots` and `box` outlive it. `interval` runs from the end of a pass to the next one.
  Scrubber(Snapshots& snapshots, Duration interval, step::Outbox& box)
      : snapshots_(snapshots), interval_(interval), box_(box) {}

  void start();
  // TimerClass::kScrub. `hurry`: the server does nothing else, so the rate need not be bounded.
  void on_timer(bool hurry);

  bool has_finished() const { return passes_ > 0; }  // a pass, in this run
  void add_to(wire::RecordHealth& health) const;
  void check_invariants() const;

 private:
  Snapshots& snapshots_;
  const Duration interval_;
  step::Outbox& box_;
  PageKey tree_ = kRecordsPages;  // the page of the tree that is being read
  std::optional<records::Scrub> scrub_;
  std::uint64_t passes_ = 0;
};

}  // namespace steward::state
