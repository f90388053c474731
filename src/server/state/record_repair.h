// Fetches the damaged ranges of the stored snapshot from other servers, and mends all trees with
// them (docs/protocols/storage.md#scrubbing-and-repair). It uses the messages of a state transfer.
// Each node is checked against the digest in its parent here, so it needs no certificate, and any
// snapshot of a source will do in which the range has not changed. Not thread-safe.
#pragma once

#include <optional>
#include <set>
#include <vector>

#include "server/state/snapshots.h"
#include "server/step/outbox.h"
#include "steward/cluster_config.h"
#include "storage/records/range_fetch.h"
#include "wire/record_health.h"

namespace steward::state {

class RecordRepair {
 public:
  // `snapshots` and `box` outlive it. `nonce` is drawn for this run.
  RecordRepair(const ClusterConfig& config, std::uint64_t nonce, Snapshots& snapshots,
               step::Outbox& box);

  // Forgets the suspects that are no damage, or no longer any.
  void review();
  // After each step: begins an attempt if there are suspects.
  void follow();
  // False if this does not answer the request that is under way.
  bool on(ServerId from, const wire::StateAnswer& answer);
  void on_timer();  // TimerClass::kRepair

  bool has_sources() const { return !sources_.empty(); }  // false in a cluster of one server
  // The sources that are left may all be faulty, so that only a newer checkpoint is sure to help.
  bool needs_newer_checkpoint() const { return failed_sources() + faults_ >= sources_.size(); }
  std::uint64_t repaired_bytes() const { return repaired_bytes_; }
  void add_to(wire::RecordHealth& health) const;
  void check_invariants() const;

 private:
  struct Source {
    ServerId id;
    std::uint32_t in_vain = 0;  // requests since the last that brought something
    // It is asked for the snapshot that it has stored, and not for this server's checkpoint.
    bool any_snapshot = false;
  };
  struct Attempt {
    Sequence stored = 0;      // the snapshot that it began with
    Sequence checkpoint = 0;  // of the sources, at or before that
    records::RangeFetch ranges;
    std::vector<std::uint8_t> trees = {};
    std::set<records::Place> asked = {};
    std::size_t in_vain = 0;      // requests since the last that brought something
    std::size_t all_in_vain = 0;  // and since it began
  };

  std::size_t failed_sources() const;
  void ask();
  void ask_another();
  void finish();
  void pause();

  Snapshots& snapshots_;
  step::Outbox& box_;
  const bool wide_;  // the sources are other sites, with which only a part of the state is shared
  const Sequence interval_;
  const std::uint32_t faults_;
  std::vector<Source> sources_;
  std::size_t source_ = 0;
  std::uint64_t number_;  // of the last request
  std::optional<Attempt> attempt_;
  bool paused_ = false;
  Duration patience_;
  bool timed_out_ = false;  // since the patience was last doubled
  std::uint64_t repaired_bytes_ = 0;
  std::uint64_t saved_bytes_ = 0;  // of these
};

}  // namespace steward::state
