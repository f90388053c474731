// What a server does with clients' updates while another site leads: it passes them on, keeps them
// until they are executed, has its own site order those that the leader site is late with, and
// hands them to the next leader site (docs/protocols/wide-view-changes.md).

#include <algorithm>
#include <set>

#include "common/probe.h"
#include "replica/composed_server.h"
#include "wire/limits.h"

namespace steward::replica {
namespace {

// Updates for the leader site are gathered for so long while others are on their way.
constexpr Duration kForwardDelay = 2ms;
// Passed on and not executed. Of one client no more than it leaves free to the next.
constexpr std::size_t kMaxForwardedBytes = 64 << 20;
constexpr std::size_t kMaxForwardedOfClient = 5 << 20;
constexpr std::size_t kForwardedOverhead = 1 << 10;  // counted for each

// Parts and multiples of T0, after which an update is late.
constexpr int kLookPart = 4;
constexpr int kForgetAfter = 8;
// Of one server at a time: enough to make all sites expect work, and no burden to a slow cluster.
// Each client can have one beyond that, so that no client takes all of these places.
constexpr std::size_t kMaxLate = 64;

site::UpdateKey key_of(const verify::CheckedUpdate& update) {
  return {update.client, update.session, update.timestamp};
}

std::optional<verify::CheckedUpdate> known_update(const Bytes& encoded) {
  const auto key = site::update_key(encoded);
  if (!key) return std::nullopt;
  return verify::CheckedUpdate{key->client, key->session, key->timestamp, encoded};
}

}  // namespace

// Gathers: the first goes at once, what follows shortly after goes together.
void ComposedServer::forward(const verify::CheckedUpdate& update) {
  if (machine_.leader_site() != self_.site) {
    const auto known = forwarded_.find(key_of(update));
    const bool again = known != forwarded_.end();
    if (again && known->second.age < transit_.times().across(update.encoded.size())) {
      return count(ordering::counters::kForwardInFlight);
    }
    if (again) {
      avoid_receiver_of(known->second);
      known->second.shift = shift_of(update.client);
      known->second.sent = known->second.age;
    }
    if (!again && !remember_forwarded(update)) return count(ordering::counters::kTooManyForwarded);
  }
  to_forward_.push_back(update.encoded);
  if (!forward_timer_) flush_forward();
}

std::uint32_t ComposedServer::shift_of(const Bytes& client) const {
  const auto found = forward_shifts_.find(client);
  return found == forward_shifts_.end() ? 0 : found->second;
}

// The update is late or comes again, so the server that got it may be down.
void ComposedServer::avoid_receiver_of(const Forwarded& one) {
  if (one.shift == shift_of(one.update.client)) ++forward_shifts_[one.update.client];
}

void ComposedServer::send_to_leader_site(std::vector<Bytes> updates) {
  const SiteId site = machine_.leader_site();
  const auto servers = static_cast<ServerIndex>(config_.sites[site].servers.size());
  std::map<ServerIndex, std::vector<Bytes>> by_receiver;
  for (Bytes& update : updates) {
    const auto key = forward_shifts_.empty() ? std::nullopt : site::update_key(update);
    const std::uint32_t shift = key ? shift_of(key->client) : 0;
    by_receiver[(self_.server + shift) % servers].push_back(std::move(update));
  }
  for (const auto& [server, some] : by_receiver) send_updates({{site, server}}, some);
}

void ComposedServer::flush_forward() {
  if (to_forward_.empty()) return;
  const ServerId leader = in_site(core_->progress().leader);
  if (machine_.leader_site() != self_.site) {
    send_to_leader_site(std::exchange(to_forward_, {}));
  } else if (leader != self_) {
    send_updates({leader}, std::exchange(to_forward_, {}));
  } else {  // became leader meanwhile
    for (const Bytes& encoded : std::exchange(to_forward_, {})) {
      if (const auto update = known_update(encoded)) accept_update(*update, false);
    }
    return;
  }
  forward_timer_ = true;
  set_timer(step::timer_id(step::TimerClass::kForward), kForwardDelay);
}

bool ComposedServer::remember_forwarded(const verify::CheckedUpdate& update) {
  const std::size_t bytes = update.encoded.size() + kForwardedOverhead;
  std::size_t& of_client = forwarded_by_client_[update.client];
  if (of_client + bytes > std::min(kMaxForwardedOfClient, kMaxForwardedBytes - forwarded_bytes_))
    return false;
  if (!forwarded_.emplace(key_of(update), Forwarded{update, shift_of(update.client)}).second)
    return true;
  of_client += bytes;
  forwarded_bytes_ += bytes;
  if (!std::exchange(late_timer_, true)) {
    set_timer(step::timer_id(step::TimerClass::kLate), config_.timeouts.client_retry / kLookPart);
  }
  return true;
}

void ComposedServer::forget_forwarded(const site::UpdateKey& key) {
  const auto known = forwarded_.find(key);
  if (known == forwarded_.end()) return;
  const std::size_t bytes = known->second.update.encoded.size() + kForwardedOverhead;
  forwarded_bytes_ -= bytes;
  forwarded_by_client_[key.client] -= bytes;
  forwarded_.erase(known);
}

// What is not executed T0 after it was passed on is ordered by this site: all its servers, and then
// all sites, know of it.
void ComposedServer::watch_forwarded() {
  const Duration t0 = config_.timeouts.client_retry;
  std::vector<site::UpdateKey> settled;
  std::vector<const verify::CheckedUpdate*> late;
  std::size_t late_already = 0;
  std::set<Bytes> late_clients;
  for (auto& [key, one] : forwarded_) {
    one.age += t0 / kLookPart;
    late_already += one.late ? 1 : 0;
    if (one.late) late_clients.insert(key.client);
    if (execution_.settled(key) || one.age > kForgetAfter * late_after(one.update))
      settled.push_back(key);
  }
  for (auto& [key, one] : forwarded_) {
    if (machine_.leader_site() == self_.site) break;
    if (one.age < late_after(one.update) || execution_.settled(key)) continue;
    if (one.age - one.sent >= late_after(one.update)) avoid_receiver_of(one);
    const bool is_first_of_client = late_clients.insert(key.client).second;
    if (one.late || (late_already >= kMaxLate && !is_first_of_client)) continue;
    one.late = true;
    ++late_already;
    late.push_back(&one.update);
  }
  const ServerIndex leader = core_->progress().leader;
  for (const verify::CheckedUpdate* update : late) {
    probe<"late update ordered in its own site">();
    count(ordering::counters::kLateUpdate);
    order_here(*update);
    if (leader != self_.server) send_updates({in_site(leader)}, {update->encoded});
  }
  for (const site::UpdateKey& key : settled) forget_forwarded(key);
  if (forwarded_.empty() || std::exchange(late_timer_, true)) return;
  set_timer(step::timer_id(step::TimerClass::kLate), t0 / kLookPart);
}

void ComposedServer::order_here(const verify::CheckedUpdate& update) {
  const site::UpdateKey key = key_of(update);
  if (machine_.knows(key)) return count(ordering::counters::kUpdateBeingOrdered);
  if (execution_.settled(key)) return count(ordering::counters::kUpdateExecuted);
  if (!queue_.add_update(key, update.encoded)) count(ordering::counters::kUpdateNotQueued);
}

// A new leader site gets what was passed to the former one.
void ComposedServer::follow_leader_site() {
  const agreement::Progress wide = machine_.wide();
  if (wide.changing || wide.view == followed_wide_view_) return;
  probe<"wide view installed">();
  const bool led = followed_leader_ == self_.site;
  followed_wide_view_ = wide.view;
  followed_leader_ = machine_.leader_site();
  if (followed_leader_ == self_.site) {
    for (const auto& [key, one] : std::exchange(forwarded_, {})) accept_update(one.update, true);
    forwarded_bytes_ = 0;
    forwarded_by_client_.clear();
    return;
  }
  if (led) hand_over(core_->progress().leader == self_.server);
  for (auto& [key, one] : forwarded_) {
    one.age = one.sent = Duration(0);
    one.late = machine_.knows(key);
    // The server that the client asks first has it, and is one; if it does not pass it on, it will
    // be late again.
    if (key.session % site_.servers.size() != self_.server) continue;
    one.shift = shift_of(key.client);
    to_forward_.push_back(one.update.encoded);
  }
  if (!forward_timer_) flush_forward();
}

// This site led until now: what waits here is for the new leader site.
void ComposedServer::hand_over(bool to_send) {
  std::vector<Bytes> updates;
  for (const site::EventQueue::Waiting& one : queue_.waiting(limits::kMaxForwardUpdates)) {
    updates.insert(updates.end(), one.updates.begin(), one.updates.end());
  }
  for (const Bytes& encoded : updates) {
    const auto update = known_update(encoded);
    if (!update) continue;
    queue_.forget_update(key_of(*update));
    (void)remember_forwarded(*update);
  }
  if (!to_send) return;
  for (Bytes& encoded : machine_.pending_updates().waiting()) updates.push_back(std::move(encoded));
  to_forward_.insert(to_forward_.end(), updates.begin(), updates.end());
}

}  // namespace steward::replica
