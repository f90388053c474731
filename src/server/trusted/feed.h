// All that a trusted node sends its executors: the batches that the site has ordered, and its
// position (docs/protocols/trusted-nodes.md). Not thread-safe.
#pragma once

#include "protocol/site/logical_machine.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/executor/supplier.h"
#include "server/trusted/executor_reports.h"
#include "wire/epoch.pb.h"

namespace steward::trusted {

class Feed final : private delivery::Stock {
 public:
  // What the node tells and asks its executors besides its position.
  struct Needs {
    wire::Reads reads = wire::READS_UNKNOWN;
    const wire::StableCheckpoint* wanted = nullptr;
    bool wants_receipt = false;
  };

  // All references outlive it.
  Feed(const ordering::EpochConfig& epoch, const site::LogicalMachine& machine,
       const wire::ChangePage& change, const ExecutorReports& reports, step::Outbox& box);

  // The executors ask for what they lack of the batches before the start.
  void start() { delivered_ = deliverable(); }
  void on_request(ServerIndex from, const wire::BatchRequest& in) {
    supplier_.on_request(from, in);
  }
  void on_supply_timer() { supplier_.on_timer(); }
  void on_position_timer() { timer_.on_fired(); }
  void finish_step(const Needs& needs);
  void check_invariants() const;

 private:
  Sequence last() const override { return delivered_; }
  std::optional<step::Outgoing> batch_message(Sequence sequence) const override;
  std::optional<step::Outgoing> state_message() const override;

  Sequence deliverable() const;
  step::Outgoing signed_delivery(Sequence sequence, wire::BatchPtr batch) const;
  void deliver();
  void announce(const Needs& needs);
  std::vector<ServerId> all_executors() const;

  const ordering::EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  const wire::ChangePage& change_;
  const ExecutorReports& reports_;
  step::Outbox& box_;
  delivery::Supplier supplier_;
  step::Timer timer_;
  Sequence delivered_ = 0;
  wire::NodePosition announced_;
  bool is_idle_ = false;  // The timer runs for the long interval.
};

}  // namespace steward::trusted
