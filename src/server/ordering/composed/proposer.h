// Forms the batches that this server proposes while it leads its site. Not thread-safe.
#pragma once

#include "protocol/agreement/core.h"
#include "protocol/site/event_queue.h"
#include "server/ordering/composed/spare_events.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/flow_control.h"
#include "server/ordering/proposal_spacing.h"
#include "server/step/outbox.h"

namespace steward::ordering {

// A local batch is full with so many events.
std::size_t local_batch_items(const ClusterConfig& config);
site::EventQueue make_event_queue(const EpochConfig& epoch);

class Proposer {
 public:
  struct Position {
    Sequence committed = 0;
    bool site_leads = false;
    bool only_start = false;    // the site may order nothing but a start event
    bool empty_is_due = false;  // a server waits for a sequence number
  };

  // All references outlive this object.
  Proposer(const EpochConfig& epoch, site::EventQueue& queue, site::UpdateWindow& window,
           const FlowControl& flow, ProposalSpacing& spacing, SpareEvents& spare, step::Outbox& box)
      : epoch_(epoch),
        queue_(queue),
        window_(window),
        flow_(flow),
        spacing_(spacing),
        spare_(spare),
        box_(box) {}

  // The caller has to propose the batch. Null if there is none, and after an empty one the caller
  // does not ask again in this step.
  wire::BatchPtr next_batch(const Position& now);
  // A former leader may have lost what it had taken from the queue.
  void on_new_view();

 private:
  bool is_half_full() const;
  std::vector<Bytes> take_due_events(const Position& now);
  bool pauses_updates();
  wire::BatchPtr empty_batch(const Position& now);

  const EpochConfig& epoch_;
  site::EventQueue& queue_;
  site::UpdateWindow& window_;
  const FlowControl& flow_;
  ProposalSpacing& spacing_;
  SpareEvents& spare_;
  step::Outbox& box_;
  Sequence proposed_ = 0;  // the highest local sequence number, in this view
};

}  // namespace steward::ordering
