// How a server deals with clients, and with updates on their way to the leader site.

#include <algorithm>

#include "common/check.h"
#include "replica/composed_server.h"
#include "wire/limits.h"
#include "wire/sessions.h"

namespace steward::replica {
namespace {

site::UpdateKey key_of(const verify::CheckedUpdate& update) {
  return {update.client, update.session, update.timestamp};
}

}  // namespace

// --- updates

void ComposedServer::on(step::ConnectionId connection, const verify::CheckedUpdate& in) {
  if (answers_.answer_executed(connection, {in.client, in.session, in.timestamp}, in.origin))
    return;
  accept_update(in, true);
  const site::UpdateKey key = key_of(in);
  answers_.asked(key, forwarded_.contains(key) || queue_.knows(key) || machine_.knows(key));
}

// Queues an update where it will be ordered, and sends it on towards there. All servers of the
// leader site keep what they know of until it is executed: a leader that drops it is noticed, and
// the next one has it.
void ComposedServer::accept_update(const verify::CheckedUpdate& update, bool pass_on) {
  const site::UpdateKey key = key_of(update);
  if (execution_.settled(key)) return count(ordering::counters::kUpdateExecuted);
  transit_.saw(update.encoded.size());
  if (machine_.leader_site() != self_.site) return forward(update);
  if (machine_.knows(key)) return count(ordering::counters::kUpdateBeingOrdered);
  if (has_too_much_under_way(update)) return count(ordering::counters::kClientWindowFull);
  if (!queue_.add_update(key, update.encoded)) count(ordering::counters::kUpdateNotQueued);
  if (!queue_.knows(key)) return;  // a flood goes no further
  if (pass_on && core_->progress().leader != self_.server) forward(update);
}

// Another server of the site holds that its leader, which we are, passes over these.
void ComposedServer::hurry(const std::vector<verify::CheckedUpdate>& updates) {
  if (updates.size() > site::EventQueue::kOldest) return count(ordering::counters::kTooManyOverdue);
  for (auto update = updates.rbegin(); update != updates.rend(); ++update) {
    const site::UpdateKey key = key_of(*update);
    if (machine_.knows(key) || execution_.settled(key)) continue;
    queue_.hurry_update(key, update->encoded);
  }
}

void ComposedServer::on(ServerId from, const verify::ForwardedUpdates& in) {
  const bool ours = from.site == self_.site && core_->progress().leader == self_.server;
  if (in.overdue && ours) return hurry(in.updates);
  if (machine_.leader_site() != self_.site) {
    // An update crosses the wide area once: only the leader site takes what others forward. Who
    // does so within a site holds that the leader site is late.
    if (from.site != self_.site) return count(ordering::counters::kNotLeaderSite);
    for (const verify::CheckedUpdate& update : in.updates) order_here(update);
    return;
  }
  // Who forwards within a site sees to it that the leader gets it.
  const bool pass_on = from.site != self_.site;
  for (const verify::CheckedUpdate& update : in.updates) accept_update(update, pass_on);
}

void ComposedServer::answer_clients() {
  for (wire::Reply& reply : execution_.take_replies()) {
    const site::UpdateKey key{reply.client(), reply.session(), reply.timestamp()};
    forget_forwarded(key);
    window_.forget(key);
    answers_.tell(std::move(reply));
  }
  answers_.schedule_waiting();
}

// For whoever asks how the cluster is: does a client wait, as far as is known here? Not one that
// skipped an update of its own, or whose session another origin has taken. A late update is in the
// site's queues until it is ordered, whereas `forwarded_` keeps it if it was ordered in vain.
bool ComposedServer::updates_wait() const {
  const auto due = [this](const site::UpdateKey& key) { return execution_.due(key); };
  const auto waits = [&](const auto& entry) {
    const auto& [key, one] = entry;
    return !one.late && due(key) && !execution_.reply(key, one.update.origin);
  };
  return queue_.has_update(due) || machine_.pending_updates().has_update(due) ||
         std::ranges::any_of(forwarded_, waits);
}

// --- reads

void ComposedServer::on(step::ConnectionId connection, const wire::Query& in) {
  if (!may_read() && !wire::is_probe(in)) return count(ordering::counters::kReadRefused);
  answers_.read(connection, in);
}

void ComposedServer::on(step::ConnectionId connection, const wire::StatusRequest& in) {
  wire::StatusReply reply = status();
  reply.set_state_digest(execution_.digest().str());
  answers_.tell_status(connection, in.id(), std::move(reply));
}

}  // namespace steward::replica
