#include "server/state/checkpoint_store.h"

#include <utility>

#include "common/check.h"
#include "server/state/counters.h"

namespace steward::state {
namespace {

// Deleted records are worth a checkpoint from this part of the slack on.
constexpr std::uint64_t kLeastWastePart = 1024;
// Wide checkpoints are stored for so many intervals after another site has lagged.
constexpr Sequence kIntervalsAfterLag = 8;

}  // namespace

CheckpointStore::CheckpointStore(const ClusterConfig& config, const RecordOptions& options,
                                 Execution& execution, Snapshots& snapshots, ForkWatch& forks,
                                 step::Outbox& box)
    : config_(config),
      execution_(execution),
      snapshots_(snapshots),
      forks_(forks),
      box_(box),
      compaction_(snapshots, options.slack_bytes / kLeastWastePart, box) {}

// A server that has just started cannot know whether another site lags.
void CheckpointStore::start() {
  others_lagged_at_ = execution_.executed();
  compaction_.start();
}

crypto::Digest CheckpointStore::collect_pages(const PageChanges& changed) {
  snapshots_.pages().apply(changed, 0);
  execution_.pages().flush();
  return snapshots_.pages().root();
}

// The pages go to the store in the same write as the marker, and a vote for this checkpoint leaves
// after that write. Under the Steward protocol all sites have the same pages.
crypto::Digest CheckpointStore::take(Sequence sequence, const PageChanges& changed,
                                     bool replaying) {
  const crypto::Digest digest = collect_pages(changed);
  snapshots_.keep(sequence, digest, replaying);
  const bool is_comparable = config_.wide == WideProtocol::kSteward &&
                             execution_.rules().has(Feature::kComparedCheckpoints);
  if (is_comparable) forks_.on_checkpoint(sequence, digest);
  return digest;
}

void CheckpointStore::store_installed(Sequence sequence, const PageChanges& changed) {
  snapshots_.store_installed(sequence, collect_pages(changed));
}

void CheckpointStore::keep_wide() {
  const bool is_given = config_.sites.size() > 1 || config_.sites[0].has_executors();
  if (auto taken = execution_.pages().take_checkpoint(); taken && is_given) {
    snapshots_.keep_wide(taken->first, std::move(taken->second));
  }
  for (const auto& [sequence, digest] : execution_.pages().take_digests()) {
    forks_.on_checkpoint(sequence, digest);
  }
}

// Without records this may double what a checkpoint writes, so it is then done only while another
// site is known to need it.
void CheckpointStore::store_wide(bool another_site_lags) {
  const Sequence executed = execution_.executed();
  if (another_site_lags) others_lagged_at_ = executed;
  const Sequence interval = config_.ordering.wide_checkpoint_interval;
  // The trusted nodes may not have confirmed an executor's newest checkpoint yet.
  if (config_.sites[box_.self().site].has_executors()) {
    return snapshots_.store_wide(executed - interval);
  }
  const bool needed = execution_.rules().has(Feature::kRecords) ||
                      executed <= others_lagged_at_ + kIntervalsAfterLag * interval;
  snapshots_.store_wide(needed ? executed / interval * interval : 0);
}

void CheckpointStore::on_timer(std::uint64_t number, IdleCompaction::Stable stable,
                               std::uint64_t repaired_bytes) {
  if (number != 0) return compaction_.on_work_timer();
  // The pages pin the records as they were when the state's digest was last computed.
  if (compaction_.is_idle() && execution_.rules().has(Feature::kRecords)) (void)execution_.digest();
  compaction_.on_look_timer(stable, repaired_bytes);
}

// These hold only after the start, because the service may not have loaded its snapshot before.
void CheckpointStore::check_invariants() const {
  STEWARD_CHECK(snapshots_.stored().executed <= execution_.executed());
  STEWARD_CHECK(others_lagged_at_ <= execution_.executed());
}

}  // namespace steward::state
