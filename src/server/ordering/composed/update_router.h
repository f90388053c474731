// Decides where a client's update waits. It has three possible homes: the UpdateForwarder while
// another site leads, the EventQueue until this site has ordered it, and the logical machine's
// pending updates until all sites have. Not thread-safe.
#pragma once

#include "protocol/site/event_queue.h"
#include "protocol/site/logical_machine.h"
#include "server/ordering/composed/update_forwarder.h"

namespace steward::ordering {

class UpdateRouter {
 public:
  enum class Place { kNowhere, kForwarded, kQueued, kInMachine };

  // All references outlive this object.
  UpdateRouter(const EpochConfig& epoch, const site::LogicalMachine& machine,
               const step::OrderState& order, site::EventQueue& queue, Transit& transit,
               step::Outbox& box);

  // `leader` is always that of this site.
  void on_client_update(const verify::CheckedUpdate& update, ServerIndex leader);
  void on_forwarded(ServerId from, const verify::ForwardedUpdates& in, ServerIndex leader);
  void on_gather_timer(ServerIndex leader);                      // TimerClass::kForward
  void on_late_timer(ServerIndex leader, Duration extra_delay);  // TimerClass::kLate
  // Has this site order an update that it has forwarded, so that all sites hear of it.
  void declare_late(const verify::CheckedUpdate& update, ServerIndex leader);
  // These two are for LeaderSitePace, and UpdateForwarder describes them.
  bool reroute_overdue(Duration before, ServerIndex leader,
                       const UpdateForwarder::Filter& is_timed) {
    return forwarder_.reroute_overdue(before, leaders(leader), is_timed);
  }
  void declare_newest_late(ServerIndex leader, const UpdateForwarder::Filter& is_timed);
  // Queues the updates of batches that were proposed and will not be committed. Their clients would
  // otherwise have to repeat those that only the former leader knew.
  void take_back(const agreement::Released& batches);
  // Moves the waiting updates if the leader site has changed.
  void follow_leader_site(ServerIndex leader);
  void on_answered(const site::UpdateKey& key) { forwarder_.forget(key); }
  void avoid(const std::set<ServerId>& convicted) { forwarder_.avoid(convicted); }
  // Drops the queued updates that need not be ordered any more.
  void forget_settled();

  // The furthest that this update has come, unless it has been executed.
  Place where(const site::UpdateKey& key) const;
  bool has_room(const Bytes& client, std::size_t bytes) const;
  void expect_copy(const site::UpdateKey& key) { forwarder_.expect_copy(key); }
  bool has_forwarded() const { return !forwarder_.empty(); }
  void add_status(wire::StatusReply& reply) const;
  void check_invariants() const { forwarder_.check_invariants(); }

 private:
  bool site_leads() const { return machine_.leader_site() == epoch_.self.site; }
  UpdateForwarder::Leaders leaders(ServerIndex local) const {
    return {machine_.leader_site(), local};
  }
  void accept(const verify::CheckedUpdate& update, ServerIndex leader, bool pass_on);
  bool exceeds_window(const Bytes& client, std::size_t bytes) const;
  void answer(ServerId from, const wire::Inquiry& inquiry, bool is_demand);
  void order_late(const verify::CheckedUpdate& update);
  void hurry(const std::vector<verify::CheckedUpdate>& updates, ServerIndex by);
  std::vector<Bytes> hand_over();

  const EpochConfig& epoch_;
  const site::LogicalMachine& machine_;
  const step::OrderState& order_;
  site::EventQueue& queue_;
  Transit& transit_;
  step::Outbox& box_;
  UpdateForwarder forwarder_;
  View wide_view_ = 0;
  SiteId leader_site_ = 0;  // of that view
};

}  // namespace steward::ordering
