// How a client reads without having the read ordered.

#include <algorithm>
#include <utility>
#include <vector>

#include "client/client.h"
#include "client/query_ids.h"
#include "client/timers.h"
#include "common/probe.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// Its reads have their own deadlines, and get another barrier if they outlast this one.
constexpr Duration kBarrierDeadline = 60s;

}  // namespace

void Client::query(Bytes payload, Sequence min_sequence, Token token, Duration deadline,
                   Output& out, bool packed) {
  const auto id =
      admit(Request::read(token, std::move(payload), packed, min_sequence), deadline, out);
  if (!id) return;
  requests_.at(*id).is_query = true;
  begin_read(*id, requests_.at(*id), out);
}

void Client::query_linearizable(Bytes payload, Sequence min_sequence, Token token,
                                Duration deadline, Output& out, bool packed) {
  const auto id =
      admit(Request::read(token, std::move(payload), packed, min_sequence), deadline, out);
  if (!id) return;
  if (!tries_quorum_reads()) {
    barriers_.add_read(*id);
    return order_needed_barrier(out);
  }
  wire::ClientMessage message = query_message(*id, requests_.at(*id));
  quorum_reads_.begin(*id, std::move(*message.mutable_query()), {options_, servers_, out});
}

void Client::order_needed_barrier(Output& out) {
  if (!barriers_.needs_barrier()) return;
  if (!pauses_barriers_ || barriers_.under_way() < ReadBarriers::kAtOnce) begin_barrier(out);
}

void Client::begin_barrier(Output& out) {
  barriers_.add_barrier(next_request_);  // It therefore finds room.
  begin_update(Request::barrier(0), kBarrierDeadline, out);
  pauses_barriers_ = true;
  out.timers.push_back({kBarrierTimer, ReadBarriers::kPause});
}

void Client::end_barrier(RequestId id, std::optional<Sequence> position, Output& out) {
  const auto served = position ? barriers_.take_reads_before(id) : std::vector<RequestId>();
  if (served.size() > 1) steward::probe<"linearizable reads share a barrier">();
  for (const RequestId read : served) {
    Request& request = requests_.at(read);
    request.is_query = true;
    request.min_sequence = std::max(request.min_sequence, position.value_or(0));
    begin_read(read, request, out);
  }
  order_needed_barrier(out);
}

void Client::end_quorum_read(RequestId id, std::optional<QuorumReads::Outcome> outcome,
                             Output& out) {
  if (!outcome) return;
  for (const ServerIndex server : outcome->liars) ++lies_[server];
  auto& answer = outcome->answer;
  if (answer) return complete(id, std::move(answer->result), answer->sequence, out);
  quorum_reads_.forget(id);
  out.timers.push_back({timer_of(id, TimerKind::kRetry), std::nullopt});
  barriers_.add_read(id);
  order_needed_barrier(out);
}

void Client::begin_read(RequestId id, Request& request, Output& out) {
  if (!floor_.sequence()) {
    probe(out);
    return out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.query_timeout});
  }
  request.min_sequence = std::max(request.min_sequence, *floor_.sequence());
  if (options_.few_timeout > Duration(0)) request.few = servers_.next_readers();
  request.few.empty() ? send_query(id, request, out) : ask_few(id, request, out);
}

void Client::begin_waiting_reads(Output& out) {
  for (auto& [id, request] : requests_) {
    if (request.is_query) begin_read(id, request, out);
  }
}

wire::ClientMessage Client::query_message(RequestId id, const Request& request) {
  wire::ClientMessage message;
  wire::Query& query = *message.mutable_query();
  query.set_id(query_id(id, request.attempts));
  query.set_min_sequence(request.min_sequence);
  query.set_payload(request.payload);
  query.set_packed(request.packed);
  return message;
}

void Client::send_query(RequestId id, Request& request, Output& out) {
  request.answers.clear();
  request.giver.reset();
  request.given.reset();
  ask_others(id, request, out);
}

// The first for the result, the rest for their word on it.
void Client::ask_few(RequestId id, Request& request, Output& out) {
  out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.few_timeout});
  out.sends.push_back({{request.few.front()}, query_message(id, request)});
  if (request.few.size() == 1) return;
  request.giver = request.few.front();
  out.sends.push_back({{request.few.begin() + 1, request.few.end()}, query_message(id, request)});
  out.sends.back().message.mutable_query()->set_in_brief(true);
}

void Client::ask_others(RequestId id, Request& request, Output& out) {
  out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.query_timeout});
  request.waits = 0;
  request.probes = probes_;
  ServerList to = reachable();
  if (!request.few.empty()) steward::probe<"read from few servers goes to all">();
  if (!request.few.empty()) servers_.few_failed();
  for (const ServerIndex asked : std::exchange(request.few, {})) std::erase(to, asked);
  if (!to.empty()) out.sends.push_back({std::move(to), query_message(id, request)});
}

// Who has answered a later probe, and not the read, is not working on it.
bool Client::round_is_over(const Request& request) const {
  ServerList done;
  for (ServerIndex server = 0; server < probed_.size(); ++server) {
    if (request.answers.contains(server) || probed_[server] > request.probes)
      done.push_back(server);
  }
  if (options_.trust.are_majority(done)) return true;
  const bool long_ago = options_.query_timeout * request.waits >= options_.retry * kMaxPatience;
  return options_.trust.include_correct(done) &&
         (long_ago || done.size() >= servers_.connected().size());
}

void Client::query_is_late(RequestId id, Request& request, Output& out) {
  if (!floor_.sequence()) {  // reads go on without a quorum
    if (floor_.heard() >= servers_.connected().size() || ++request.waits >= kProbeAttempts) {
      floor_.settle();
    }
    return floor_.sequence() ? begin_waiting_reads(out) : begin_read(id, request, out);
  }
  if (!request.few.empty()) return ask_others(id, request, out);
  if (!round_is_over(request)) {
    ++request.waits;
    probe(out);
    return out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.query_timeout});
  }
  for (const ServerIndex server : servers_.connected()) {
    if (!request.answers.contains(server)) servers_.await(server);
  }
  if (++request.attempts < kQueryAttempts || servers_.has_only_executors()) {
    request.attempts %= kQueryAttempts;
    send_query(id, request, out);
  } else {
    steward::probe<"read falls back to ordering">();
    out.timers.push_back({timer_of(id, TimerKind::kRetry), std::nullopt});
    order(id, request, out);
  }
}

void Client::query_reply_received(ServerIndex from, const wire::QueryReply& reply, Output& out) {
  if (const auto wait = wire::SignalWait::of(reply.id())) {
    return signals_.on_reply(from, wait->signal, reply, {options_, servers_, out});
  }
  if (reply.id() >= wire::kProbeIds) return probe_answered(from, reply, out);
  const RequestId id = reply.id() / kQueryAttempts;
  if (quorum_reads_.has(id)) {
    return end_quorum_read(id, quorum_reads_.on_reply(from, reply, {options_, servers_, out}), out);
  }
  const auto found = requests_.find(id);
  if (found == requests_.end() || !found->second.is_query || !floor_.sequence()) return;
  Request& request = found->second;
  if (reply.id() != query_id(id, request.attempts) || !receipts_.covers(from, reply)) return;
  const bool again = request.answers.contains(from);  // which must not put the timer off
  if (reply.in_brief() && (!request.giver || reply.result().size() > sizeof(crypto::Digest)))
    return;
  request.answers[from] = {reply.sequence(), wire::OUTCOME_EXECUTED,
                           reply.in_brief() ? reply.result() : wire::brief_of(reply.result())};
  if (from == request.giver) {
    request.given = reply.in_brief() ? std::nullopt : std::optional(reply.result());
  }
  if (auto accepted = judge_read(request, from, reply)) {
    return complete(id, std::move(accepted->result), accepted->sequence, out);
  }
  if (!request.few.empty()) {
    const auto has_answered = [&](ServerIndex one) { return request.answers.contains(one); };
    if (!std::ranges::all_of(request.few, has_answered)) return;
    ask_others(id, request, out);
  }
  const auto awaited = [&](ServerIndex one) {
    return !request.answers.contains(one) && !servers_.silent(one);
  };
  const auto& all = servers_.connected();
  if (!again && round_is_over(request) && std::none_of(all.begin(), all.end(), awaited) &&
      !servers_.has_only_executors()) {
    out.timers.push_back({timer_of(id, TimerKind::kRetry), options_.query_pause});
  }
}

// What can be believed by now. Its whole result comes from the last reply or from the giver.
std::optional<Answer> Client::judge_read(Request& request, ServerIndex from,
                                         const wire::QueryReply& last) {
  auto accepted = believe_query(request.answers, options_.trust, request.min_sequence);
  if (!accepted) return std::nullopt;
  const ServerList right = servers_where(
      request.answers, [&](const Answer& one) { return one.result == accepted->result; });
  const bool is_given = request.given && std::ranges::count(right, request.giver) > 0;
  if (!is_given && (last.in_brief() || std::ranges::count(right, from) == 0)) return std::nullopt;
  count_lies(request, *accepted);
  accepted->result = is_given ? std::move(*request.given) : Bytes(last.result());
  if (request.few.empty()) servers_.were_quickest(options_.trust.fewest(right));
  return accepted;
}

}  // namespace steward::client
