// Decides which servers get a signed update. No timer sends one: a timer asks about it, and a copy
// follows a server's word that it lacks the update (docs/protocols/repeats.md#clients).

#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "client/client.h"
#include "client/timers.h"
#include "common/probe.h"
#include "wire/inquiries.h"

namespace steward::client {
namespace {

// Updates that are this part of T0 apart share an inquiry.
constexpr int kInquiriesInT0 = 8;
// The answers to one batch of updates arrive within this time.
constexpr Duration kPauseBeforeLookForRoom = 50ms;
// A slow link is thought to carry so much. A second holder would cause a second copy meanwhile.
constexpr std::size_t kBytesInT0 = 400'000;

}  // namespace

void Client::update_signed(RequestId id, wire::SignedUpdate update, Output& out) {
  const auto found = requests_.find(id);
  if (found == requests_.end() || found->second.is_query) return;
  *found->second.signed_message.emplace().mutable_update() = std::move(update);
  send_update(id, found->second, out);
  begin_period(id, found->second, out);
}

// Nobody holds the update.
void Client::send_update(RequestId id, Request& request, Output& out) {
  if (request.was_sent) {
    request.chosen = servers_.best(request.session);
  } else {
    servers_.end_update(id, false);  // in an earlier session
    request.chosen = servers_.begin_update(id, request.session, request.payload.size());
  }
  if (!request.chosen) return;
  if (options_.trust.site_of(*request.chosen) != 0) {
    const auto after = site_return_.on_leaving(options_.retry);
    if (after) out.timers.push_back({kForgiveTimer, after});
  }
  send_copy(id, request, *request.chosen, out);
}

void Client::send_copy(RequestId id, Request& request, ServerIndex to, Output& out) {
  request.holders.add(to, inquiries_);
  out.sends.push_back({{to}, *request.signed_message, id, !std::exchange(request.was_sent, true)});
}

void Client::not_sent(RequestId update, ServerIndex to) {
  const auto found = requests_.find(update);
  if (found == requests_.end()) return;
  found->second.holders.remove(to);
  servers_.await(to);
}

// Nothing that a server says moves this timer.
void Client::begin_period(RequestId id, Request& request, Output& out) const {
  request.holders.begin_period();
  request.period_ends = time_ + options_.retry;
  out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.retry});
}

void Client::update_is_late(RequestId id, Request& request, Output& out) {
  if (request.refusals.end_period(options_.trust)) return end_refused(id, request, out);
  if (!request.signed_message) return;
  servers_.end_update(id, false);  // Its server fails instead.
  // It may be late because the leader is silent, so the next update must not go to that alone.
  if (++request.waited == 1) servers_.await_all();
  if (const auto chosen = std::exchange(request.chosen, std::nullopt)) servers_.failed(*chosen);
  if (!request.was_asked_early) inquire_about_late(id, out);
  request.was_asked_early = false;
  begin_period(id, request, out);
}

void Client::inquire_about_late(RequestId id, Output& out) {
  std::set<const Request*> named;
  for (auto& [other, request] : requests_) {
    const bool is_due_soon = !request.was_asked_early && request.signed_message &&
                             request.period_ends <= time_ + options_.retry / kInquiriesInT0;
    if (other != id && !is_due_soon) continue;
    const std::size_t periods = request.waited + (other == id ? 0 : 1);
    request.is_late = periods >= request.payload.size() / kBytesInT0;
    request.was_asked_early |= is_due_soon;
    named.insert(&request);
  }
  const auto is_named = [&](const Request& request, ServerIndex server) {
    return named.contains(&request) && awaits_word(request, server);
  };
  inquire(servers_.all_connected(), is_named, out);
}

// An executor that has answered may still have to refuse, as refused() explains.
bool Client::awaits_word(const Request& request, ServerIndex from) const {
  return !request.refusals.contains(from) &&
         !(request.answers.contains(from) && options_.trust.takes_updates(from));
}

void Client::inquire(const ServerList& to,
                     const std::function<bool(const Request&, ServerIndex)>& is_named,
                     Output& out) {
  ++inquiries_;
  for (const ServerIndex server : to) {
    std::vector<wire::Inquiry> inquiries;
    for (const auto& [id, request] : requests_) {
      if (!request.signed_message || !is_named(request, server)) continue;
      const std::size_t bytes = request.signed_message->ByteSizeLong();
      wire::add_name(inquiries, {}, wire::update_name(request.session, request.timestamp, bytes));
    }
    for (wire::Inquiry& inquiry : inquiries) {
      inquiry.set_id(inquiries_);
      inquiry.set_origin(options_.origin);
      Send& send = out.sends.emplace_back();
      send.to = {server};
      *send.message.mutable_inquiry() = std::move(inquiry);
    }
  }
}

bool Client::wants_holder(const Request& request, ServerIndex server) const {
  return (request.is_late || request.holders.empty()) &&
         request.holders.should_include(server, options_.trust);
}

// A false answer only gets its sender the same bytes again, once in a period.
void Client::holdings_received(ServerIndex from, const wire::Holdings& holdings, Output& out) {
  if (holdings.id() > inquiries_ || !options_.trust.takes_updates(from)) return;
  for (const wire::UpdateName& name : holdings.unknown()) {
    const auto id = holdings.id() > 0 ? take_denial(from, name, holdings.id()) : std::nullopt;
    if (!id || !wants_holder(requests_.at(*id), from)) continue;
    steward::probe<"client gives an update to a server that lacks it">();
    send_copy(*id, requests_.at(*id), from, out);
  }
  for (const wire::UpdateName& name : holdings.full()) {
    const auto id = take_denial(from, name, holdings.id());
    if (!id) continue;
    Request& request = requests_.at(*id);
    if (!request.holders.empty() && !wants_holder(request, from)) continue;
    lacks_room_ = true;
    // Another server may have room. Later on, only the end of another request can make some.
    if (!std::exchange(request.has_met_full_server, true)) look_for_room_soon(out);
  }
}

// Returns the request, unless the server's word is about an old update or an old copy.
std::optional<RequestId> Client::take_denial(ServerIndex from, const wire::UpdateName& name,
                                             std::uint64_t inquiry) {
  const auto session = sessions_.find(name.session());
  if (session == sessions_.end() || !session->second.request) return std::nullopt;
  Request& request = requests_.at(*session->second.request);
  if (!request.signed_message || request.timestamp != name.timestamp()) return std::nullopt;
  if (!request.holders.deny(from, inquiry)) return std::nullopt;
  return session->second.request;
}

void Client::look_for_room_soon(Output& out) {
  if (!std::exchange(looks_for_room_, true)) {
    out.timers.push_back({kRoomTimer, kPauseBeforeLookForRoom});
  }
}

void Client::look_for_room(Output& out) {
  steward::probe<"client asks full servers for room">();
  lacks_room_ = looks_for_room_ = false;
  inquire(servers_.all_connected(), std::bind_front(&Client::wants_holder, this), out);
}

}  // namespace steward::client
