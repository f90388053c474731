#include "server/state/record_maintenance.h"

#include "server/state/counters.h"
#include "wire/status_counters.h"

namespace steward::state {
namespace {

// After so many abandoned steps the damage is taken to be widespread, and a whole scrub precedes
// the start.
constexpr std::size_t kFailuresBeforeFullScrub = 3;

}  // namespace

RecordMaintenance::RecordMaintenance(const ClusterConfig& config, std::uint64_t nonce,
                                     const RecordOptions& options, ScrubProgress& scrub,
                                     Snapshots& snapshots, step::Outbox& box)
    : forest_(snapshots.forest()),
      scrub_(scrub),
      box_(box),
      scrubber_(snapshots, options.scrub_interval, scrub, box),
      repair_(config, nonce, snapshots, box) {}

void RecordMaintenance::open() {
  forest_.suspects().merge(scrub_.suspects);
  repair_.review();
}

void RecordMaintenance::note_failure(records::Range range, storage::WriteBatch& write) {
  forest_.note_failure(range, write);
  scrub_ = {};
}

// Only damage that a step or the loading of the snapshot has met delays the start, and only if
// there is a server to wait for.
bool RecordMaintenance::delays_start() const {
  if (forest_.failures().empty() || !repair_.has_sources()) return false;
  const bool is_widespread = forest_.failures().size() >= kFailuresBeforeFullScrub;
  return !forest_.suspects().empty() || (is_widespread && !scrubber_.has_finished());
}

void RecordMaintenance::finish_step() {
  step::Output& out = box_.output();
  repair_.follow();
  scrub_.suspects = forest_.suspects();
  if (scrubber_.has_finished() && forest_.suspects().empty()) forest_.forget_failures(out.write);
  if (forest_.should_save()) {
    forest_.save(out.write);
    out.sync = true;
  }
}

void RecordMaintenance::add_status(wire::StatusReply& reply) const {
  const records::Forest::Figures records = forest_.figures();
  wire::add_counter(reply, counters::kRecordsCached, records.cached);
  wire::add_counter(reply, counters::kRecordsCompacted, records.compacted);
  wire::add_counter(reply, counters::kRecordsOnDisk, records.on_tape);
  wire::add_counter(reply, counters::kRecordsWritten, records.written);
  wire::RecordHealth health;
  scrubber_.add_to(health);
  repair_.add_to(health);
  health.put_into(reply);
}

void RecordMaintenance::check_invariants() const {
  scrubber_.check_invariants();
  repair_.check_invariants();
}

}  // namespace steward::state
