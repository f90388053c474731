// Takes the checkpoints that the ordering asks for, decides which of them to store, and asks for
// more when an idle server could give disk space back. Not thread-safe.
#pragma once

#include "server/state/execution.h"
#include "server/state/fork_watch.h"
#include "server/state/idle_compaction.h"
#include "server/state/snapshots.h"
#include "server/step/replicated_state.h"

namespace steward::state {

class CheckpointStore final : public step::Checkpoints {
 public:
  // All references outlive this object.
  CheckpointStore(const ClusterConfig& config, const RecordOptions& options, Execution& execution,
                  Snapshots& snapshots, ForkWatch& forks, step::Outbox& box);

  Stored stored() const override {
    return {snapshots_.stored().sequence, snapshots_.stored().executed};
  }
  std::optional<std::pair<Sequence, crypto::Digest>> newest() const override {
    return snapshots_.newest();
  }
  bool can_give(Sequence checkpoint) const override {
    return snapshots_.kept(false).contains(checkpoint);
  }
  crypto::Digest take(Sequence sequence, const PageChanges& changed, bool replaying) override;
  void store_installed(Sequence sequence, const PageChanges& changed) override;
  void keep_wide() override;
  void store_wide(bool another_site_lags) override;
  bool wants_checkpoint(bool wide) const override { return compaction_.wants_checkpoint(wide); }
  bool should_request(Sequence sequence) override { return compaction_.should_say(sequence); }

  void start();
  void on_wide_request() { others_lagged_at_ = execution_.executed(); }
  // TimerClass::kSpace. `repaired_bytes` counts what repairs have fetched so far.
  void on_timer(std::uint64_t number, IdleCompaction::Stable stable, std::uint64_t repaired_bytes);
  void check_invariants() const;

 private:
  crypto::Digest collect_pages(const PageChanges& changed);

  const ClusterConfig& config_;
  Execution& execution_;
  Snapshots& snapshots_;
  ForkWatch& forks_;
  step::Outbox& box_;
  IdleCompaction compaction_;
  Sequence others_lagged_at_ = 0;  // what was executed here when another site last seemed to lag
};

}  // namespace steward::state
