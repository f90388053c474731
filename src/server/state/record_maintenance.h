// Keeps the records on disk sound. It scrubs and repairs them, saves the Merkle node store, and
// delays the start of a server that has met damage
// (docs/protocols/storage.md#scrubbing-and-repair). Not thread-safe.
#pragma once

#include "server/state/record_repair.h"
#include "server/state/scrubber.h"

namespace steward::state {

class RecordMaintenance {
 public:
  // `scrub`, `snapshots` and `box` outlive this object. `nonce` is drawn for this incarnation.
  RecordMaintenance(const ClusterConfig& config, std::uint64_t nonce, const RecordOptions& options,
                    ScrubProgress& scrub, Snapshots& snapshots, step::Outbox& box);

  // Follows the opening of the snapshots.
  void open();
  void start() { scrubber_.start(); }
  bool delays_start() const;
  // Whether repair may fail, so that only a newer snapshot is sure to help.
  bool needs_newer_snapshot() const { return repair_.needs_newer_checkpoint(); }

  // Returns false if this is not an answer to a repair.
  bool on_answer(ServerId from, const wire::StateAnswer& answer) {
    return repair_.on(from, answer);
  }
  // TimerClass::kScrub. A server that has not started has nothing else to do, and scrubs at once.
  void on_scrub_timer(bool has_started) { scrubber_.on_timer(!has_started); }
  void on_repair_timer() { repair_.on_timer(); }  // TimerClass::kRepair
  void finish_step();
  // Notes damage that a step or the loading of the snapshot has met, in `write`. The next scrub
  // begins at once, since the start may have to wait for it.
  void note_failure(records::Range range, storage::WriteBatch& write);

  std::uint64_t repaired_bytes() const { return repair_.repaired_bytes(); }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  records::Forest& forest_;
  ScrubProgress& scrub_;
  step::Outbox& box_;
  Scrubber scrubber_;
  RecordRepair repair_;
};

}  // namespace steward::state
