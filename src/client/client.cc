#include "client/client.h"

#include <algorithm>
#include <utility>

#include "client/timers.h"
#include "common/probe.h"
#include "wire/body_size.h"
#include "wire/claimed_result.h"
#include "wire/limits.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// By then, the clock reports that waited behind an early write have usually been executed, and
// other processes have acknowledged their results.
constexpr Duration kPauseAfterRefusal = 250ms;
constexpr Duration kLongestPostponement = 4s;

// A smaller write passes the large ones, and queues only behind its like.
std::size_t bytes_if_large(const Bytes& payload) {
  return payload.size() >= wire::kLeastBodyBytes ? payload.size() : 0;
}

bool is_anothers(const wire::Reply& reply, const Options& options) {
  return !reply.origin().empty() && reply.origin() != wire::owner_of(options.origin);
}

}  // namespace

Client::Client(Options options)
    : options_(std::move(options)),
      servers_(options_.trust),
      floor_(options_.trust, !options_.origin.empty()),
      receipts_(options_.trust, options_.read_receipt, options_.epoch_start),
      next_session_(options_.origin.empty() ? 1 : 0),
      lies_(options_.trust.servers(), 0),
      probed_(options_.trust.servers(), 0),
      informed_(options_.origin.empty()) {}

void Client::begin_update(Request request, Duration deadline, Output& out) {
  if (const auto id = admit(std::move(request), deadline, out)) order(*id, requests_.at(*id), out);
}

std::optional<RequestId> Client::admit(Request request, Duration deadline, Output& out) {
  if (requests_.size() >= options_.max_outstanding + barriers_.under_way()) {
    out.completions.push_back(
        {request.token, Error{ErrorCode::kUnavailable, "too many requests are under way"}, 0});
    return std::nullopt;
  }
  const RequestId id = next_request_++;
  payload_bytes_ += request.payload.size();
  large_bytes_ += bytes_if_large(request.payload);
  requests_.emplace(id, std::move(request));
  out.timers.push_back({timer_of(id, TimerKind::kDeadline), deadline});
  return id;
}

// Gives the request a session and asks for its signature.
void Client::order(RequestId id, Request& request, Output& out) {
  request.is_query = false;
  request.waits = 0;
  if (!informed_) return await_standings(id, out);
  if (free_sessions_.empty()) {
    free_sessions_.push_back(next_session_);
    sessions_[next_session_++] = {};
  }
  request.session = free_sessions_.back();
  free_sessions_.pop_back();
  sign_next(id, request, out);
}

void Client::sign_next(RequestId id, Request& request, Output& out) {
  Session& session = sessions_.at(request.session);
  session.request = id;
  request.timestamp = ++session.timestamp;
  request.attempts = request.waited = 0;
  request.forget_servers();
  request.was_sent = request.is_late = request.was_asked_early = request.has_met_full_server =
      false;
  request.seen = seen_;
  request.signed_message.reset();

  wire::Update update;
  update.set_client(options_.client);
  update.set_session(request.session);
  update.set_timestamp(request.timestamp);
  update.set_payload(request.payload);
  update.set_packed(request.packed);
  update.set_restores(request.restores);
  update.set_reconfigures(request.reconfigures);
  update.set_approves(request.approves);
  update.set_nonce(request.nonce);
  update.set_origin(options_.origin);
  update.set_is_read(request.is_read);
  update.set_is_barrier(request.is_barrier);
  request.acknowledges = owes_acknowledgement() ? last_unawaited() : 0;
  update.set_acknowledged(request.acknowledges);
  if (request.on_refusal != Window::kNone) {
    if (request.on_refusal == Window::kRenewed) request.asked_at = time_;
    const std::size_t ahead =
        payload_bytes_ - (bytes_if_large(request.payload) > 0 ? 0 : large_bytes_);
    const Duration travel = options_.bulk_times ? options_.bulk_times->in_overload(ahead) : 0s;
    request.window = windows_.window_for(request.asked_at, options_.margin + travel);
    update.set_stamp_ms(request.window.stamp);
    update.set_margin_ms(request.window.margin_ms);
  }
  out.to_sign.push_back({id, update.SerializeAsString()});
}

// An update is executed after all that had been executed when it was signed.
Sequence Client::last_unawaited() const {
  Sequence last = seen_;
  for (const auto& [id, request] : requests_) {
    if (request.session != 0 && !request.is_read) last = std::min(last, request.seen);
  }
  return last;
}

void Client::timer_fired(TimerId timer, Output& out) {
  if (timer == kProbeTimer) just_probed_ = false;
  if (timer == kIdleTimer) look_if_idle(out);
  if (timer == kForgiveTimer) {
    const auto after = site_return_.on_timer(options_.retry, servers_);
    if (after) out.timers.push_back({kForgiveTimer, after});
  }
  if (timer == kRoomTimer) look_for_room(out);
  if (timer == kSignalTimer) signals_.on_timer({options_, servers_, out});
  if (timer == kQuorumReadsTimer) quorum_reads_.forget_timeouts();
  if (timer == kBarrierTimer) {
    pauses_barriers_ = false;
    if (barriers_.needs_barrier()) begin_barrier(out);
  }
  const RequestId id = timer / 2;
  const auto found = requests_.find(id);
  if (found == requests_.end()) return;
  Request& request = found->second;
  if (timer == timer_of(id, TimerKind::kDeadline)) {
    const bool harmless = request.is_read || !request.was_sent;
    const std::string why = options_.trust.sites().size() > 1
                                ? "not enough sites agreed in time"
                                : "not enough servers of the site agreed in time";
    complete(id, harmless ? Error{ErrorCode::kUnavailable, why} : unknown_outcome(why), 0, out);
  } else if (quorum_reads_.has(id)) {
    end_quorum_read(id, quorum_reads_.on_timer(id, {options_, servers_, out}), out);
  } else if (request.is_refused) {
    end_refusal(id, request, out);
  } else if (request.is_query) {
    query_is_late(id, request, out);
  } else if (!uninformed_.contains(id)) {
    update_is_late(id, request, out);
  } else if (can_begin_without_quorum() && ++request.waits >= kProbeAttempts) {
    begin(out);
  } else {
    await_standings(id, out);
  }
}

void Client::received(ServerIndex from, const wire::ClientMessage& message, Output& out) {
  if (from >= options_.trust.servers()) return;
  servers_.heard(from);
  if (message.has_reply()) reply_received(from, message.reply(), out);
  if (message.has_holdings()) holdings_received(from, message.holdings(), out);
  if (message.has_query_reply() && options_.trust.answers(from)) {
    query_reply_received(from, message.query_reply(), out);
  }
}

void Client::reply_received(ServerIndex from, const wire::Reply& reply, Output& out) {
  const auto session = sessions_.find(reply.session());
  if (session == sessions_.end() || reply.client() != options_.client ||
      reply.timestamp() != session->second.timestamp) {
    return;
  }
  if (reply.outcome() != wire::OUTCOME_EXECUTED || is_anothers(reply, options_)) {
    // Of an answered update it is no news: one that is ordered twice finds its session gone.
    if (session->second.request) refused(*session->second.request, from, reply, out);
    return;
  }
  const Answer answer{reply.sequence(), reply.outcome(), wire::brief_of(reply.result())};
  if (!session->second.request) {
    if (answer != session->second.last) ++lies_[from];
    return;
  }
  const RequestId id = *session->second.request;
  Request& request = requests_.at(id);
  if (!request.nonce.empty() && !take_signature(from, reply, request)) return;
  request.answers[from] = answer;
  request.refusals.erase(from);
  if (believe_update(request.answers, options_.trust) != answer) return;
  count_lies(request, answer);
  session->second.request.reset();
  session->second.last = answer;
  if (request.refuser) servers_.failed(*request.refuser);
  free_sessions_.push_back(request.session);
  confirmed_at_ = time_;
  acknowledged_ = std::max(acknowledged_, request.acknowledges);
  // A client that signs no windows may be talking to servers that know no acknowledgements.
  if (reply.result().size() > limits::kSmallResultBytes && !request.is_read &&
      options_.margin > Duration(0)) {
    large_result_at_ = std::max(large_result_at_, reply.sequence());
  }
  if (request.on_refusal != Window::kNone) return take_timed_result(id, request, reply, out);
  std::map<Bytes, Bytes> signatures;
  for (const auto& [server, signature] : request.signatures) {
    if (request.answers.at(server) == answer) signatures.insert(signature);
  }
  complete(id, reply.result(), reply.sequence(), out);
  if (!signatures.empty()) out.completions.back().signatures = std::move(signatures);
}

// A reply with a claim counts only with its signature, so the agreeing servers have all signed.
bool Client::take_signature(ServerIndex from, const wire::Reply& reply, Request& request) {
  if (request.answers.contains(from)) return false;
  const auto claimed = wire::ClaimedResult::decode(reply.result());
  if (claimed && claimed->claim.empty()) return true;
  const auto key = claimed ? options_.claim_signer(from, reply.sequence(), claimed->claim,
                                                   reply.claim_signature())
                           : std::nullopt;
  if (key) {
    request.signatures[from] = {*key, reply.claim_signature()};
  } else {
    ++lies_[from];
  }
  return key.has_value();
}

void Client::take_timed_result(RequestId id, Request& request, const wire::Reply& reply,
                               Output& out) {
  const auto timed = wire::read_timed_result(reply.result());
  request.session = 0;  // It is free for others, however this request ends.
  if (!timed) return complete(id, unknown_outcome("the servers' answer makes no sense"), 0, out);
  windows_.on_answer(request.window, request.asked_at, timed->agreed, time_);
  if (timed->result) {
    postponed_since_.reset();
    return complete(id, Bytes(*timed->result), reply.sequence(), out);
  }
  ++refusals_;
  seen_ = std::max(seen_, reply.sequence());
  servers_.end_update(id, false);
  request.signed_message.reset();
  request.was_sent = false;
  request.is_refused = true;
  request.forget_servers();
  Duration pause = kPauseAfterRefusal;
  if (request.window.contains(timed->agreed)) {  // Its pause doubles until a write is executed.
    postponed_since_ = postponed_since_.value_or(time_);
    pause = std::clamp(time_ - *postponed_since_, kPauseAfterRefusal, kLongestPostponement);
  } else if (timed->agreed > request.window.stamp) {
    return end_refusal(id, request, out);
  }
  out.timers.push_back({timer_of(id, TimerKind::kRetry), pause});
}

void Client::end_refusal(RequestId id, Request& request, Output& out) {
  if (request.on_refusal == Window::kOnce) {
    const Error refusal{ErrorCode::kOutsideWindow, "the write was refused, and may be sent again"};
    return complete(id, refusal, 0, out);
  }
  steward::probe<"refused write is signed again">();
  request.is_refused = false;
  out.timers.push_back({timer_of(id, TimerKind::kRetry), std::nullopt});
  order(id, request, out);
}

// The update gets another session if it was not executed in this one. Otherwise the servers that
// executed it may still send the result, which a refusal never replaces.
void Client::refused(RequestId id, ServerIndex from, const wire::Reply& reply, Output& out) {
  Request& request = requests_.at(id);
  // Only f+1 executors are correct. If one has answered before the session expired and another
  // could not, nothing but the refusals of both ends the wait.
  const bool has_answered = request.answers.contains(from);
  if (has_answered && (options_.trust.takes_updates(from) || request.awaits_laggard())) return;
  // The signature that is being made would be taken for that of the next session.
  if (!request.signed_message) return;
  const bool taken = is_anothers(reply, options_);
  request.refusals.add(from, reply, {request.seen, request.is_read, taken, has_answered});
  if (!request.refusals.allow_another_session(options_.trust)) {
    if (request.refusals.are_from_all(options_.trust)) return end_refused(id, request, out);
    if (!request.holders.remove(from) || request.refuser) return;
    // It has not passed the update on, so the others say nothing unless they are asked.
    request.refuser = from;
    return inquire_about_late(id, out);
  }
  out.timers.push_back({timer_of(id, TimerKind::kRetry), std::nullopt});
  if (request.is_read && request.refusals.report_execution(options_.trust)) {
    steward::probe<"ordered read is repeated in its session">();
    ++request.rereads;
    return sign_next(id, request, out);
  }
  steward::probe<"update moves to another session">();
  skip_to(request.refusals.next_session(options_.trust));
  leap(request.sessions_lost++);
  sessions_.erase(request.session);
  // Those that were idle for longer have expired, too.
  for (const std::uint64_t session : std::exchange(free_sessions_, {})) sessions_.erase(session);
  order(id, request, out);
}

// A server that had the result would have sent it by now.
void Client::end_refused(RequestId id, const Request& request, Output& out) {
  skip_to(request.refusals.next_session(options_.trust));
  complete(id, request.refusals.error(options_.trust), 0, out);
}

void Client::count_lies(const Request& request, const Answer& accepted) {
  const ServerList wrong =
      contradicting(request.answers, accepted, options_.trust, request.is_query);
  for (const ServerIndex server : wrong) ++lies_[server];
}

void Client::complete(RequestId id, Result<Bytes> result, Sequence sequence, Output& out) {
  const auto found = requests_.find(id);
  // An unanswered update's session is given up: its next timestamp must not overtake this one.
  if (!result && !found->second.is_query) sessions_.erase(found->second.session);
  out.timers.push_back({timer_of(id, TimerKind::kRetry), std::nullopt});
  out.timers.push_back({timer_of(id, TimerKind::kDeadline), std::nullopt});
  servers_.end_update(id, static_cast<bool>(result));
  seen_ = std::max(seen_, sequence);
  const bool is_own_barrier = barriers_.is_barrier(id);
  const auto position = result ? std::optional(sequence) : std::nullopt;
  if (!is_own_barrier)
    out.completions.push_back({found->second.token, std::move(result), sequence});
  payload_bytes_ -= found->second.payload.size();
  large_bytes_ -= bytes_if_large(found->second.payload);
  uninformed_.erase(id);
  quorum_reads_.forget(id);
  barriers_.forget(id);
  requests_.erase(found);
  if (lacks_room_) look_for_room_soon(out);
  if (is_own_barrier) end_barrier(id, position, out);
}

void Client::connected(ServerIndex server, Output& out) {
  if (server >= options_.trust.servers()) return;
  if (!servers_.connect(server)) return;
  signals_.on_connected(server, {options_, servers_, out});
  const bool reads_wait = !floor_.sequence() && !requests_.empty();
  if (reads_wait || !uninformed_.empty()) out.sends.push_back({{server}, probe_message()});
  // It may have executed updates already, and had nobody to tell.
  inquire(
      {server}, [](const Request&, ServerIndex) { return true; }, out);
  for (auto& [id, request] : requests_) {
    if (request.is_query) {
      if (!reads_wait && options_.trust.answers(server))
        out.sends.push_back({{server}, query_message(id, request)});
    } else if (request.signed_message && request.holders.empty()) {
      send_update(id, request, out);
    }
  }
}

void Client::change_servers(const Options& cluster) {
  options_.trust = cluster.trust;
  options_.epoch = cluster.epoch;
  options_.quorum_timeout = cluster.quorum_timeout;
  options_.retry = cluster.retry;
  if (options_.margin > Duration(0)) options_.margin = cluster.margin;
  options_.bulk_times = cluster.bulk_times;
  options_.claim_signer = cluster.claim_signer;
  options_.query_timeout = cluster.query_timeout;
  if (options_.few_timeout > Duration(0)) options_.few_timeout = cluster.few_timeout;
  servers_ = Servers(options_.trust);
  floor_.change_servers(options_.trust);
  receipts_ = Receipts(options_.trust, cluster.read_receipt, cluster.epoch_start);
  lies_.assign(options_.trust.servers(), 0);
  probed_.assign(options_.trust.servers(), 0);
  signals_.change_servers();
  quorum_reads_.change_servers();
  standings_.clear();
  agreed_times_.clear();
  for (auto& [id, request] : requests_) {
    request.forget_servers();
    request.few.clear();
    request.giver.reset();
    request.given.reset();
    request.attempts = std::min(request.attempts, 1U);
  }
}

void Client::disconnected(ServerIndex server, Output& out) {
  if (!servers_.disconnect(server)) return;
  for (auto& [id, request] : requests_) {
    if (request.is_query || !request.signed_message) continue;
    // The servers of a Byzantine site could each hold the update for a while, and then leave.
    const bool is_suspect = request.is_late || options_.trust.sites().size() > 1;
    if (request.chosen == server && is_suspect) servers_.failed(server);
    // Nobody else has it: do not wait for the timer.
    if (request.holders.remove(server) && request.holders.empty()) send_update(id, request, out);
  }
}

}  // namespace steward::client
