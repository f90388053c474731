// How a client finds out where the servers stand.

#include <algorithm>
#include <limits>
#include <utility>

#include "client/client.h"
#include "client/timers.h"
#include "common/probe.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// Agreed time pauses for up to 2 s when a server fails whose reports it relies on.
constexpr Duration kBarrierIfUnconfirmedFor = 4s;

}  // namespace

wire::ClientMessage Client::probe_message() const {
  wire::ClientMessage message;
  message.mutable_query()->set_id(wire::kProbeIds + probes_);
  return message;
}

// One for all requests that are late at about the same time.
void Client::probe(Output& out) {
  if (std::exchange(just_probed_, true)) return;
  out.timers.push_back({kProbeTimer, options_.query_timeout / 2});
  ++probes_;
  const ServerList all = servers_.all_connected();
  servers_.await_all();
  if (!all.empty()) out.sends.push_back({all, probe_message()});
}

void Client::probe_answered(ServerIndex from, const wire::QueryReply& reply, Output& out) {
  const std::uint64_t number = reply.id() - wire::kProbeIds;
  if (number > probes_) return;
  probed_[from] = std::max(probed_[from], number);
  hear_time(from, reply.agreed_ms());
  if (!floor_.sequence()) {
    floor_.hear(from, reply.sequence());
    if (floor_.sequence()) begin_waiting_reads(out);
  }
  if (uninformed_.empty()) return;
  const Standing said{reply.sequence(), reply.next_session()};
  standings_[from] = said;
  const ServerList alike =
      servers_where(standings_, [&](const Standing& one) { return one == said; });
  if (options_.trust.include_correct(alike) || options_.trust.are_quorum(servers_in(standings_))) {
    begin(out);
  }
}

// A site that follows the order may still be unable to bring an update into it.
void Client::hear_time(ServerIndex from, UnixMs agreed) {
  agreed_times_[from] = agreed;
  if (!windows_.observe(believe_number(agreed_times_, options_.trust), time_)) return;
  const auto is_sent = [](const auto& entry) { return entry.second.signed_message.has_value(); };
  if (std::ranges::none_of(requests_, is_sent)) confirmed_at_ = time_;
}

void Client::watch_progress(Output& out) {
  if (!confirmed_at_) confirmed_at_ = time_;
  probe(out);
  if (unconfirmed_for() >= kBarrierIfUnconfirmedFor && barriers_.under_way() == 0) {
    begin_barrier(out);
  }
}

void Client::await_standings(RequestId id, Output& out) {
  if (uninformed_.empty()) {
    standings_.clear();
    just_probed_ = false;
  }
  uninformed_.insert(id);
  probe(out);
  out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.query_timeout});
}

// A new process has to hear from a correct server, because it would otherwise choose sessions that
// have expired, and could not tell what became of their updates.
bool Client::can_begin_without_quorum() const {
  return options_.trust.include_correct(begun_ ? reachable() : servers_in(standings_));
}

void Client::begin(Output& out) {
  const auto believed = [this](std::uint64_t Standing::*field) {
    return believe_field(standings_, field, options_.trust);
  };
  begun_ = true;
  skip_to(std::max<std::uint64_t>(1, believed(&Standing::next_session)));
  seen_ = std::max(seen_, believed(&Standing::sequence));
  informed_ = true;
  idle_from_ = next_request_;
  out.timers.push_back({kIdleTimer, options_.retry});
  for (const RequestId id : std::exchange(uninformed_, {})) {
    out.timers.push_back({timer_of(id, TimerKind::kRetry), std::nullopt});
    order(id, requests_.at(id), out);
  }
}

void Client::skip_to(std::uint64_t session) {
  if (session <= next_session_) return;
  const std::uint64_t room = std::numeric_limits<std::uint64_t>::max() - session;
  next_session_ = session + std::min(options_.sessions_apart, room);
}

// Another process with this key may open sessions faster than this one tries them, and a faulty
// server can hide how many identifiers have expired. The distance therefore grows with each loss.
void Client::leap(std::uint32_t earlier_losses) {
  constexpr std::uint32_t kMostGrowth = 16;
  const std::uint64_t length = (std::uint64_t{1} << 2 * std::min(earlier_losses, kMostGrowth)) - 1;
  next_session_ += std::min(length, std::numeric_limits<std::uint64_t>::max() - next_session_);
}

// Sessions may expire while they are not used. Only who knows a recent sequence can tell that this
// was before its update. An idle process must not keep the room of its last results from others.
void Client::look_if_idle(Output& out) {
  if (free_sessions_.size() == sessions_.size() && owes_acknowledgement()) {
    steward::probe<"idle client acknowledges its results">();
    begin_barrier(out);
  }
  informed_ = std::exchange(idle_from_, next_request_) != next_request_ || !requests_.empty();
  if (informed_) out.timers.push_back({kIdleTimer, options_.retry});
}

}  // namespace steward::client
