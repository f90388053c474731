// Fetches the snapshots that the ordering asks for, and holds a complete one until the ordering
// installs it (docs/protocols/storage.md#state-transfer). Not thread-safe.
#pragma once

#include <optional>

#include "server/state/execution.h"
#include "server/state/fork_watch.h"
#include "server/state/snapshots.h"
#include "server/step/replicated_state.h"

namespace steward::state {

class StateTransfer final : public step::Transfers, public step::SessionExport {
 public:
  // All references outlive this object.
  StateTransfer(Execution& execution, Snapshots& snapshots, const ForkWatch& forks)
      : execution_(execution), snapshots_(snapshots), forks_(forks) {}
  // Holds the wide snapshot that an earlier run has reported. The snapshots must be open.
  void open(const step::layout::Stored& stored);

  void fetch(const wire::StableCheckpoint& certificate, ServerIndex first_source) override {
    snapshots_.fetch(certificate, first_source);
  }
  bool is_fetching() const override { return snapshots_.fetching(); }
  step::OrderingPages install(const PageChanges& changed) override;
  void discard() override;
  void fetch_wide(const wire::StableCheckpoint& certificate, ServerId first_source) override;
  void stop_wide() override { snapshots_.stop_wide(); }
  bool holds_wide(Sequence sequence) const override { return execution_.pages().holds(sequence); }
  void store_held() override;
  void drop_wide() override;
  bool is_fetched_by(SiteId site) const override { return snapshots_.is_fetched_by(site); }
  bool is_disputed() const override { return forks_.is_disputed(); }
  step::OrderingPages sessions_at(Sequence checkpoint) const override;

  [[nodiscard]] step::Fetched on_answer(ServerId from, const wire::StateAnswer& answer);
  [[nodiscard]] step::Fetched on_timer(bool wide);  // TimerClass::kFetch
  // The records of a replaced state stay pinned until the ordering has resumed.
  void release_replaced() { replaced_.clear(); }
  // Stores the fetched snapshot without loading it, for a server that has not started.
  void replace_stored();
  // The ordering's pages, as of the last checkpoint or installed snapshot.
  step::OrderingPages ordering_pages() const;
  void check_invariants() const;

 private:
  step::Fetched take(Snapshots::Outcome outcome);
  void hold(Sequence sequence, Pages pages);

  Execution& execution_;
  Snapshots& snapshots_;
  const ForkWatch& forks_;
  std::optional<StateFetch::Snapshot> fetched_;
  Pages replaced_;
  Sequence damaged_ = 0;  // the reported state, if it had holes at the start
};

}  // namespace steward::state
