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

constexpr std::size_t kSmallBytes = 5 << 10;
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

// A full server drops most of a burst, and then most of its repeats, which leave together too. A
// prompt answer to one copy shows that there is room for another. If the updates are merely queued,
// the youngest is the last to be answered, so that its repeat causes no further one.
void Client::pass_turn(const Request& answered, Output& out) {
  const auto is_large = [](const Request& one) {
    return one.patience > 0 || one.payload.size() > kSmallBytes;
  };
  if (!is_large(answered) || answered.waits > 0) return;
  // New updates may never end, so their answers repeat a recent copy only a few times.
  const auto is_limited = [&](const Request& one) {
    return answered.waited == 0 && one.waits == 0;
  };
  const auto next = std::find_if(requests_.rbegin(), requests_.rend(), [&](const auto& entry) {
    const Request& one = entry.second;
    const bool has_no_later_copy = one.waits > 0 || one.looked <= answered.looked;
    return one.signed_message && is_large(one) && one.waited > 0 && has_no_later_copy &&
           one.payload.size() < 2 * answered.payload.size() && one.repliers().empty() &&
           (!is_limited(one) || one.evidence.has_overtaking_left());
  });
  if (next == requests_.rend()) return;
  if (is_limited(next->second)) next->second.evidence.take_overtaking(next_request_);
  steward::probe<"client repeats a large update in place of an answered one">();
  send_update(next->first, next->second, out);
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

bool Client::has_holder_spoken(const Request& request) const {
  return std::ranges::any_of(
      request.sent_to, [&](ServerIndex one) { return servers_.heard_since(one, request.looked); });
}

// A pause protects servers that are busy or unreachable. Those that have answered the last period's
// probe are neither. Their links may still be full, so only a few updates are repeated.
bool Client::is_pause_needless(Request& request, Output& out) {
  if (!is_among_oldest_small(request) && !is_oldest_moderate(request)) return false;
  ServerList prompt;
  for (ServerIndex server = 0; request.pause_probe && server < probed_.size(); ++server) {
    if (probed_[server] >= *request.pause_probe) prompt.push_back(server);
  }
  if (options_.trust.are_majority(prompt)) {
    steward::probe<"client ends a pause because the servers answer">();
    return true;
  }
  probe(out);
  request.pause_probe = probes_;
  return false;
}

bool Client::is_among_oldest_small(const Request& request) const {
  constexpr std::size_t kBytesForSignature = 1 << 10;  // This stands for the work of verifying it.
  constexpr std::size_t kBudgetBytes = 12 << 10;
  if (request.payload.size() > kSmallBytes) return false;
  std::size_t bytes = 0;
  for (const auto& [id, one] : requests_) {
    if (!one.signed_message || one.payload.size() > kSmallBytes) continue;
    bytes += one.payload.size() + kBytesForSignature;
    if (bytes > kBudgetBytes) return false;
    if (&one == &request) return true;
  }
  return false;
}

// One copy finds out whether the servers have room again. If so, pass_turn() lets the others
// follow.
bool Client::is_oldest_moderate(const Request& request) const {
  constexpr std::size_t kModerateBytes = 64 << 10;
  const auto is_moderate = [](const Request& one) {
    return one.signed_message && one.payload.size() > kSmallBytes &&
           one.payload.size() <= kModerateBytes;
  };
  if (!is_moderate(request)) return false;
  const auto oldest =
      std::ranges::find_if(requests_, [&](const auto& entry) { return is_moderate(entry.second); });
  return &oldest->second == &request;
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
