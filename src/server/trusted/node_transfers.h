// Fetches what the ordering of a trusted node asks for: its site's snapshot from the other trusted
// nodes, and the sessions of other sites' state from the executors, which fetch that state.
// Not thread-safe.
#pragma once

#include <optional>

#include "server/ordering/epoch_config.h"
#include "server/state/fork_watch.h"
#include "server/trusted/executor_reports.h"
#include "server/trusted/node_snapshots.h"
#include "server/trusted/page_fetch.h"
#include "server/trusted/relay.h"

namespace steward::trusted {

class NodeTransfers final : public step::Transfers {
 public:
  // All references outlive it.
  NodeTransfers(const ordering::EpochConfig& epoch, OrderTable& table, NodeSnapshots& snapshots,
                const ExecutorReports& reports, const state::ForkWatch& forks, const Relay& relay,
                step::Outbox& box);
  // Takes the sessions that an earlier run has fetched.
  void open(const step::layout::Stored& stored);

  void fetch(const wire::StableCheckpoint& certificate, ServerIndex first_source) override;
  bool is_fetching() const override { return own_.is_active(); }
  step::OrderingPages install(const PageChanges& changed) override;
  void discard() override { fetched_.reset(); }
  void fetch_wide(const wire::StableCheckpoint& certificate, ServerId first_source) override;
  void stop_wide() override;
  bool holds_wide(Sequence sequence) const override { return table_.holds(sequence); }
  void store_held() override {}  // The sessions are stored when they arrive.
  void drop_wide() override;
  bool is_fetched_by(SiteId site) const override { return relay_.is_fetched_by(site); }
  bool is_disputed() const override { return forks_.is_disputed(); }

  [[nodiscard]] step::Fetched on_answer(ServerIndex from, const wire::PagesAnswer& answer);
  [[nodiscard]] step::Fetched on_timer(bool wide);  // TimerClass::kFetch
  [[nodiscard]] step::Fetched on_offer();           // follows a report with an offer of sessions
  // Gives up a snapshot that the node has reached by itself.
  void finish_step();

  // The state of other sites whose sessions it still needs.
  const std::optional<wire::StableCheckpoint>& wanted() const { return wanted_; }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  void start_own(const wire::StableCheckpoint& certificate, ServerIndex first_source);
  step::Fetched follow_own(PageFetch::Outcome outcome);
  step::Fetched follow_sessions(PageFetch::Outcome outcome);

  const ordering::EpochConfig& epoch_;
  OrderTable& table_;
  NodeSnapshots& snapshots_;
  const ExecutorReports& reports_;
  const state::ForkWatch& forks_;
  const Relay& relay_;
  step::Outbox& box_;
  PageFetch own_;
  wire::StableCheckpoint target_;
  std::optional<wire::StableCheckpoint> next_;
  std::optional<delivery::PageImage> fetched_;
  PageFetch sessions_;
  std::optional<wire::StableCheckpoint> wanted_;
};

}  // namespace steward::trusted
