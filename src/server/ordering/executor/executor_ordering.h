// The ordering of an executor. It takes no part in any agreement: it executes what the trusted
// nodes of its site deliver, and reports to them (docs/protocols/trusted-nodes.md).
// Not thread-safe.
#pragma once

#include <algorithm>

#include "server/ordering/executor/catch_up.h"
#include "server/ordering/executor/delivery_log.h"
#include "server/ordering/executor/read_gate.h"
#include "server/ordering/executor/session_source.h"
#include "server/ordering/ordering.h"

namespace steward::delivery {

class ExecutorOrdering final : public ordering::Ordering {
 public:
  // The trusted nodes hear of the executor's progress after so many batches.
  static constexpr Sequence kBatchesInReport = 4;

  // All references outlive it.
  ExecutorOrdering(const ordering::EpochConfig& epoch, step::ReplicatedState state,
                   const step::SessionExport& sessions, step::Outbox& box);
  Status open(const std::vector<agreement::Record>& records) { return log_.load(records); }
  // It covers what has been executed. The reference stays valid.
  const Bytes& receipt() const { return log_.receipt(); }

  bool load(const step::OrderingPages& pages) override;
  void replay() override { execute_waiting(true); }
  void start(const std::optional<wire::StableCheckpoint>& installed) override;
  void ask_for_certificate() override;
  std::optional<wire::StableCheckpoint> certificate_in(
      const verify::Inbound& message) const override;

  bool submit(const verify::CheckedUpdate& update) override;
  void receive(ServerId from, const verify::Inbound& message) override;
  void on_timer(step::TimerName timer) override;
  void on_fetched(const step::Fetched& fetched) override;
  void finish_step() override;

  // An executor has no key share, waits for no peer, and makes no promises.
  void on_signing_result(const site::SigningResult& /*result*/) override {}
  std::uint64_t renew_keys(const Bytes& /*command*/) override { return 0; }
  void declare_gone(const wire::GoneRequest& /*statement*/) override {}
  void throttle(std::set<Bytes> /*clients*/, std::set<Bytes> /*liable*/) override {}
  void seal_output() override {}
  bool is_spare(const wire::AgreementMessage& /*vote*/) const override { return false; }
  void add_core_counters(wire::StatusReply& /*reply*/) const override {}

  // An executor counts as recovered once it has reached a trusted node.
  bool voting() const override { return has_caught_up_; }
  bool may_read() const override { return reads_.is_open(executed()) && has_receipt(); }
  Stable stable() const override { return {log_.confirmed(), std::min(stable_, log_.confirmed())}; }
  std::optional<Sequence> oldest_needed_wide_checkpoint() const override;
  void add_status(wire::StatusReply& reply) const override;
  void check_invariants() const override;

 private:
  Sequence executed() const { return state_.order.executed(); }
  bool has_receipt() const { return log_.proven() >= executed(); }
  void on_delivered(ServerId from, const verify::Delivered& in);
  void on_position(ServerId from, const wire::NodePosition& in);
  void on_tick();
  void install(Sequence checkpoint);
  void execute_waiting(bool replaying);
  void fetch(const wire::StateAt& checkpoint);
  void follow_fetch();
  void note_checkpoint(const Bytes& digest);
  wire::TrustedSiteMessage report() const;
  void send_report(std::vector<ServerId> to, const wire::TrustedSiteMessage& message);

  const ordering::EpochConfig& epoch_;
  const Sequence interval_;
  const step::ReplicatedState state_;
  step::Outbox& box_;
  DeliveryLog log_;
  Supplier supplier_;
  CatchUp catch_up_;
  SessionSource sessions_;
  ReadGate reads_;
  step::Timer timer_;
  bool has_state_;        // False in a new epoch until a state is installed.
  Sequence stable_ = 0;   // the newest stable checkpoint that a trusted node has named
  bool is_idle_ = false;  // The timer runs for the long interval.
  bool has_caught_up_ = false;
  Sequence ticked_at_ = 0;
  Sequence reported_ = 0;
  bool has_new_checkpoint_ = false;
  Sequence target_ = 0;       // the newest checkpoint that it fetches or holds
  wire::StateAt held_;        // It has been fetched, and is installed once it is confirmed.
  Sequence unavailable_ = 0;  // the newest checkpoint that no source gave
};

}  // namespace steward::delivery
