#include "server/ordering/composed/update_router.h"

#include <set>
#include <utility>

#include "common/probe.h"
#include "server/ordering/counters.h"
#include "server/ordering/updates.h"
#include "wire/limits.h"
#include "wire/windows.h"

namespace steward::ordering {

UpdateRouter::UpdateRouter(const EpochConfig& epoch, const site::LogicalMachine& machine,
                           const step::OrderState& order, site::EventQueue& queue, Transit& transit,
                           step::Outbox& box)
    : epoch_(epoch),
      machine_(machine),
      order_(order),
      queue_(queue),
      transit_(transit),
      box_(box),
      forwarder_(epoch, order, transit, box) {}

UpdateRouter::Place UpdateRouter::where(const site::UpdateKey& key) const {
  if (machine_.pending_updates().knows(key)) return Place::kInMachine;
  if (queue_.knows(key)) return Place::kQueued;
  return forwarder_.knows(key) ? Place::kForwarded : Place::kNowhere;
}

void UpdateRouter::on_client_update(const verify::CheckedUpdate& update, ServerIndex leader) {
  accept(update, leader, true);
}

void UpdateRouter::on_forwarded(ServerId from, const verify::ForwardedUpdates& in,
                                ServerIndex leader) {
  const bool is_near = from.site == epoch_.self.site;
  const bool is_demand = in.overdue && is_near && leader == epoch_.self.server;
  if (in.inquiry) return answer(from, *in.inquiry, is_demand);
  if (in.holdings) return forwarder_.on_holdings(from, *in.holdings);
  if (in.updates.empty()) return;  // It had only previews.
  if (is_demand) return hurry(in.updates, from.server);
  // An update crosses the wide area once, so only the leader site takes those of other sites.
  if (!site_leads() && !is_near) return box_.count(counters::kNotLeaderSite);
  for (const verify::CheckedUpdate& update : in.updates) {
    if (site_leads()) {
      accept(update, leader, !is_near);  // A peer has already told the leader.
    } else {
      order_late(update);  // The peer holds that the leader site is late with it.
    }
  }
}

// Every server of the leader site keeps the updates that it knows until they are executed. It then
// notices a leader that drops one, and the next leader can have it.
void UpdateRouter::accept(const verify::CheckedUpdate& update, ServerIndex leader, bool pass_on) {
  const site::UpdateKey key = key_of(update);
  if (order_.settled(key)) return box_.count(counters::kUpdateExecuted);
  transit_.saw(update.encoded.size());
  if (!site_leads()) return forwarder_.forward(update, leaders(leader));
  if (machine_.pending_updates().knows(key)) return box_.count(counters::kUpdateBeingOrdered);
  if (exceeds_window(update.client, update.encoded.size())) {
    return box_.count(counters::kClientWindowFull);
  }
  if (!queue_.add_update(key, update.encoded)) box_.count(counters::kUpdateNotQueued);
  if (!queue_.knows(key)) return;  // A flood goes no further.
  if (pass_on && leader != epoch_.self.server) forwarder_.forward(update, leaders(leader));
}

// The window releases every update in the end, so it alone does not bound a client that waits for
// no answers.
bool UpdateRouter::exceeds_window(const Bytes& client, std::size_t bytes) const {
  return bytes > site::UpdateWindow::kOwnBytes &&
         machine_.pending_updates().bytes_of(client) >
             wire::window_scale(epoch_.cluster) * wire::kBaseWindowBytes;
}

bool UpdateRouter::has_room(const Bytes& client, std::size_t bytes) const {
  if (!site_leads()) return forwarder_.has_room(client, bytes);
  return !exceeds_window(client, bytes) && queue_.has_room(client, bytes);
}

// The leader makes room for what a peer demands. A peer needs no answer unless it is to send.
void UpdateRouter::answer(ServerId from, const wire::Inquiry& inquiry, bool is_demand) {
  if (is_demand && std::cmp_greater(inquiry.updates_size(), site::EventQueue::kOldest)) {
    return box_.count(counters::kTooManyOverdue);
  }
  std::set<site::UpdateKey> demanded;
  const auto lacks = [&](const wire::UpdateName& name) {
    const site::UpdateKey key = key_of(inquiry.client(), name);
    const bool is_new = is_demand && demanded.insert(key).second;
    if (const Bytes* waiting = is_new ? queue_.waiting_update(key) : nullptr) {
      // A faulty client may have given the peer a smaller version, which that expects sooner.
      if (waiting->size() > name.bytes()) return true;
      queue_.hurry_update(key, std::nullopt, from.server);
    }
    return where(key) < Place::kQueued && !order_.settled(key);
  };
  const auto fits = [&](std::size_t bytes) {
    const bool is_held_back = site_leads() && exceeds_window(inquiry.client(), bytes);
    return is_demand || (!is_held_back && queue_.has_room(inquiry.client(), bytes));
  };
  wire::Forward message;
  *message.mutable_holdings() = wire::holdings_for(inquiry, lacks, fits);
  if (from.site == epoch_.self.site && message.holdings().unknown().empty()) return;
  box_.send({from}, wire::KIND_FORWARD, message);
}

void UpdateRouter::order_late(const verify::CheckedUpdate& update) {
  const site::UpdateKey key = key_of(update);
  if (machine_.pending_updates().knows(key)) return box_.count(counters::kUpdateBeingOrdered);
  if (order_.settled(key)) return box_.count(counters::kUpdateExecuted);
  if (!queue_.add_update(key, update.encoded)) box_.count(counters::kUpdateNotQueued);
}

// A peer holds that this server, as the leader, passes over these.
void UpdateRouter::hurry(const std::vector<verify::CheckedUpdate>& updates, ServerIndex by) {
  if (updates.size() > site::EventQueue::kOldest) return box_.count(counters::kTooManyOverdue);
  for (const verify::CheckedUpdate& update : updates) {
    const site::UpdateKey key = key_of(update);
    if (!machine_.pending_updates().knows(key) && !order_.settled(key))
      queue_.hurry_update(key, update.encoded, by);
  }
}

void UpdateRouter::on_gather_timer(ServerIndex leader) {
  for (const Bytes& encoded : forwarder_.on_gather_timer(leaders(leader))) {
    if (const auto update = queued_update(encoded)) accept(*update, leader, false);
  }
}

// Once this site has ordered a late update, all its servers know of it, and then all sites.
void UpdateRouter::on_late_timer(ServerIndex leader, Duration extra_delay) {
  for (const auto& update : forwarder_.on_late_timer(leaders(leader), extra_delay)) {
    probe<"late update ordered in its own site">();
    box_.count(counters::kLateUpdate);
    declare_late(update, leader);
  }
}

void UpdateRouter::declare_late(const verify::CheckedUpdate& update, ServerIndex leader) {
  order_late(update);
  if (leader != epoch_.self.server) send_updates({box_.in_site(leader)}, {update.encoded}, box_);
}

void UpdateRouter::declare_newest_late(ServerIndex leader,
                                       const UpdateForwarder::Filter& is_timed) {
  if (const auto update = forwarder_.mark_newest_late(is_timed)) declare_late(*update, leader);
}

void UpdateRouter::take_back(const agreement::Released& batches) {
  for (const wire::BatchPtr& batch : batches) {
    for (const Bytes& item : batch->items) {
      wire::LmEvent event;
      if (!event.ParseFromString(item) || !event.has_client_update()) continue;
      if (const auto update = queued_update(event.client_update())) order_late(*update);
    }
  }
}

void UpdateRouter::follow_leader_site(ServerIndex leader) {
  const agreement::Progress wide = machine_.wide();
  if (wide.changing || wide.view == wide_view_) return;
  probe<"wide view installed">();
  wide_view_ = wide.view;
  const bool has_led = std::exchange(leader_site_, machine_.leader_site()) == epoch_.self.site;
  if (site_leads()) {
    for (const verify::CheckedUpdate& update : forwarder_.take_all()) accept(update, leader, true);
    return;
  }
  std::vector<Bytes> handed_over = has_led ? hand_over() : std::vector<Bytes>();
  if (leader != epoch_.self.server) handed_over.clear();  // One copy is enough.
  forwarder_.resend(std::move(handed_over), leaders(leader), [this](const site::UpdateKey& key) {
    return machine_.pending_updates().knows(key);
  });
}

// Moves the queued updates to the forwarder, and returns them with those of the machine.
std::vector<Bytes> UpdateRouter::hand_over() {
  std::vector<Bytes> updates;
  for (const site::EventQueue::Waiting& one : queue_.waiting(limits::kMaxForwardUpdates)) {
    updates.insert(updates.end(), one.updates.begin(), one.updates.end());
  }
  for (const Bytes& encoded : updates) {
    const auto update = queued_update(encoded);
    if (!update) continue;
    queue_.forget_update(key_of(*update));
    forwarder_.adopt(*update);
  }
  for (Bytes& encoded : machine_.pending_updates().waiting()) updates.push_back(std::move(encoded));
  return updates;
}

void UpdateRouter::forget_settled() {
  queue_.forget_updates_if([this](const site::UpdateKey& key) {
    return machine_.pending_updates().knows(key) || order_.settled(key);
  });
}

// A client that has skipped one of its own updates, or has lost its session, does not wait.
void UpdateRouter::add_status(wire::StatusReply& reply) const {
  const auto due = [this](const site::UpdateKey& key) { return order_.due(key); };
  reply.set_queued_events(queue_.size() + machine_.pending_updates().size());
  reply.set_updates_wait(queue_.has_update(due) || machine_.pending_updates().has_update(due) ||
                         forwarder_.has_awaited_update());
}

}  // namespace steward::ordering
