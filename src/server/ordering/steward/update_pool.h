// The clients' updates that a server of the Steward protocol knows of and that are not executed
// yet. They go to the leader, which is the representative of the leader site, at once. A late one
// is announced to the whole site and to the counterparts in the others, so that a quorum of each
// site knows of it and runs its timeouts (docs/protocols/steward.md). Not thread-safe.
#pragma once

#include <map>
#include <vector>

#include "protocol/site/pending_updates.h"
#include "protocol/steward/core.h"
#include "server/ordering/epoch_config.h"
#include "server/ordering/steward/late_notices.h"
#include "server/ordering/transit.h"
#include "server/step/replicated_state.h"
#include "server/step/timer.h"
#include "server/verify/inbound.h"

namespace steward::ordering {

class UpdatePool {
 public:
  // All references outlive this object.
  UpdatePool(const EpochConfig& epoch, const step::OrderState& order, site::UpdateWindow& window,
             Transit& transit, step::Outbox& box);

  void on_client_update(const verify::CheckedUpdate& update, ServerId leader);
  void on_forwarded(ServerId from, const verify::ForwardedUpdates& in,
                    const hierarchy::Progress& now);
  void on_gather_timer(ServerId leader);  // TimerClass::kForward
  // Returns true if this server has to suspect its representative.
  [[nodiscard]] bool on_late_timer(const hierarchy::Progress& now);  // TimerClass::kLate
  // Returns true if the views or the leader have changed.
  [[nodiscard]] bool follow_leader(const hierarchy::Progress& now);
  void finish_step();

  // Returns true if the batch held an awaited update that could not be executed.
  [[nodiscard]] bool on_executed(const wire::Batch& batch);
  // Drops the updates that a snapshot holds, or that have expired.
  void forget_settled();

  // For the leader. The updates count as proposed until they are executed or the leader changes.
  std::vector<Bytes> take_batch();
  bool fills_half_a_batch() const;
  // The same for a round of up to `batches` batches, to which the limits of a local batch apply.
  bool fills_half_a_round(std::size_t batches) const;

  bool has_pending() const { return !pending_.empty(); }
  bool has_proposed() const { return !proposed_.empty(); }
  bool knows(const site::UpdateKey& key) const {
    return pending_.knows(key) || proposed_.contains(key);
  }
  bool has_room(const Bytes& client, std::size_t bytes) const;
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const;

 private:
  void add(const verify::CheckedUpdate& update, SiteId from, std::optional<ServerId> pass_to);
  void hurry(const verify::CheckedUpdate& update, ServerIndex by);
  void flush(ServerId leader);
  bool fits_links(std::size_t bytes_per_tick) const;
  void announce(const std::vector<Bytes>& late);
  // An update that has waited for more than one tick is late.
  Duration tick() const { return epoch_.cluster.timeouts.client_retry / 2; }

  const EpochConfig& epoch_;
  const step::OrderState& order_;
  site::UpdateWindow& window_;
  Transit& transit_;
  step::Outbox& box_;
  site::PendingUpdates pending_;
  std::map<site::UpdateKey, Bytes> proposed_;
  LateNotices notices_;
  step::Timer late_timer_;
  std::vector<Bytes> gathered_;
  step::Timer gather_timer_;
  hierarchy::ViewPair views_;
  ServerId leader_;  // in those views
};

}  // namespace steward::ordering
