#include "server/state/client_answers.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "server/state/counters.h"
#include "wire/claimed_result.h"
#include "wire/sessions.h"
#include "wire/signing.h"
#include "wire/status_counters.h"

namespace steward::state {
namespace {

constexpr std::size_t kMaxParkedQueries = 4096;
constexpr std::size_t kMaxParkedBytes = 16 << 20;
// For each client key. The lowest sessions make room, because clients abandon those first.
constexpr std::size_t kMaxUnansweredSessions = 256;

std::size_t room_of(const wire::Query& query) {
  return std::max(query.payload().size(), kMaxParkedBytes / kMaxParkedQueries);
}

}  // namespace

// --- updates

bool ClientAnswers::answer_executed(step::ConnectionId connection, const site::UpdateKey& key,
                                    BytesView origin) {
  auto reply = execution_.sessions().reply(key, origin);
  if (!reply) return false;
  step::ToClient answer{connection, key.client, {}};
  *answer.message.mutable_reply() = std::move(*reply);
  box_.output().to_clients.push_back(std::move(answer));
  return true;
}

// A dropped update is owed no answer, but it shows that a key with earlier updates is still there.
void ClientAnswers::asked(const site::UpdateKey& key, bool kept) {
  if (!execution_.due(key)) return;
  Unanswered& own = unanswered_[key.client];
  if (kept) {
    // What was asked before the last answer may have been abandoned.
    if (own.asked_at != waits_ended_) own.timestamps.clear();
    if (own.timestamps.size() >= kMaxUnansweredSessions)
      own.timestamps.erase(own.timestamps.begin());
    own.timestamps[key.session] = key.timestamp;
  }
  if (own.timestamps.empty()) return;
  own.asked_at = waits_ended_;
  ++updates_asked_;
}

std::vector<site::UpdateKey> ClientAnswers::send_replies() {
  std::vector<site::UpdateKey> answered;
  for (wire::Reply& reply : execution_.take_replies()) {
    answered.push_back({reply.client(), reply.session(), reply.timestamp()});
    if (reply.has_claim_signature() && signer_) {
      probe<"claim signed">();
      const BytesView claim = wire::ClaimedResult::decode(reply.result()).value().claim;
      reply.set_claim_signature(
          signer_->sign(wire::claim_statement(*execution_.keys(), reply.sequence(), claim)));
    }
    // A server that is connected as a guest would take this for the answer to its question.
    if (!execution_.is_server(reply.client())) tell(std::move(reply));
  }
  schedule_waiting();
  answer_signals();
  count_refusals();
  return answered;
}

void ClientAnswers::tell(wire::Reply reply) {
  const auto own = unanswered_.find(reply.client());
  if (own != unanswered_.end()) waits_ended_ += own->second.timestamps.erase(reply.session());
  step::ToClient answer{0, reply.client(), {}};
  *answer.message.mutable_reply() = std::move(reply);
  box_.output().to_clients.push_back(std::move(answer));
}

// A key that has not asked since this server's last answer may have left long ago.
void ClientAnswers::add_status(wire::StatusReply& status) const {
  const auto waits = [this](const auto& entry) {
    const auto due = [&](const auto& one) {
      return execution_.due({entry.first, one.first, one.second});
    };
    return entry.second.asked_at == waits_ended_ &&
           std::ranges::any_of(entry.second.timestamps, due);
  };
  const auto waiting = static_cast<std::uint64_t>(std::ranges::count_if(unanswered_, waits));
  wire::add_counter(status, wire::counters::kUpdatesAsked, updates_asked_);
  wire::add_counter(status, wire::counters::kWaitsEnded, waits_ended_);
  wire::add_counter(status, wire::counters::kClientsWaiting, waiting);
}

// --- reads

void ClientAnswers::read(step::ConnectionId connection, const wire::Query& query,
                         std::optional<Sequence> horizon) {
  if (!horizon) return box_.count(counters::kQuorumReadRefused);
  if (const auto wait = wire::SignalWait::of(query.id()); wait && wire::is_probe(query)) {
    signal_waiters_.add({connection, *wait});
    return answer_signals();
  }
  // A probe that overtook reads would say that they were dropped.
  const bool in_line = wire::is_probe(query) && parked_.contains(query.client()) &&
                       std::ranges::any_of(parked_.at(query.client()).queries, &Parked::turn);
  if (!in_line && is_due(query, *horizon)) return answer(connection, query);
  probe<"read waits for a newer state">();
  if (*horizon > executed_batches_) probe<"linearizable read waits for a prepared batch">();
  Waiting& own = parked_[query.client()];
  own.queries.push_back({connection, query, *horizon});
  scheduled_at_.reset();
  own.bytes += room_of(query);
  parked_bytes_ += room_of(query);
  while (parked_bytes_ > kMaxParkedBytes) {
    const auto less = [](const auto& a, const auto& b) { return a.second.bytes < b.second.bytes; };
    Waiting& most = std::max_element(parked_.begin(), parked_.end(), less)->second;
    const std::size_t room = room_of(most.queries.front().query);
    most.bytes -= room;
    parked_bytes_ -= room;
    most.queries.pop_front();
    box_.count(counters::kTooManyReads);
  }
}

void ClientAnswers::on_executed_batches(Sequence executed) {
  if (std::exchange(executed_batches_, executed) < executed) schedule_waiting();
}

// A key could save up slow reads for one moment, so each read waits in the key's queue again.
void ClientAnswers::schedule_waiting() {
  const std::pair now(execution_.position(), executed_batches_);
  if (std::exchange(scheduled_at_, now) == now) return;
  std::erase_if(parked_, [](const auto& entry) { return entry.second.queries.empty(); });
  for (auto& [client, waiting] : parked_) {
    for (Parked& parked : waiting.queries) {
      if (parked.turn != 0 || !is_due(parked.query, parked.horizon)) continue;
      parked.turn = ++turns_;
      box_.output().timers.push_back(
          {step::timer_id(step::TimerClass::kReads, turns_), Duration(0), client});
    }
  }
}

void ClientAnswers::on_timer(std::uint64_t turn) {
  for (auto& [client, waiting] : parked_) {
    const auto next = std::ranges::find(waiting.queries, turn, &Parked::turn);
    if (next == waiting.queries.end()) continue;
    waiting.bytes -= room_of(next->query);
    parked_bytes_ -= room_of(next->query);
    answer(next->connection, next->query);
    waiting.queries.erase(next);
    return;
  }
}

void ClientAnswers::answer(step::ConnectionId connection, const wire::Query& query) {
  // The next epoch may have acknowledged writes already.
  if (query.linearizable() && execution_.has_ended())
    return box_.count(counters::kQuorumReadRefused);
  // A restore may have begun while the read has waited.
  if (execution_.holds_back_reads() && !wire::is_probe(query)) {
    return box_.count(counters::kHeldBackByRestore);
  }
  step::ToClient answer{connection, {}, {}};
  wire::QueryReply* reply = answer.message.mutable_query_reply();
  reply->set_id(query.id());
  reply->set_sequence(execution_.position());
  if (wire::is_probe(query)) {
    reply->set_next_session(execution_.sessions().table().next_session(query.client()));
    reply->set_epoch(epoch_);
    if (execution_.clock().ticks()) reply->set_agreed_ms(execution_.clock().now());
  } else {
    Bytes result = execution_.service().read(query.client(), query.payload(), query.packed());
    reply->set_result(query.in_brief() ? wire::brief_of(result) : std::move(result));
    reply->set_in_brief(query.in_brief());
    reply->set_linearizable(query.linearizable());
    if (query.linearizable()) reply->set_epoch(epoch_);
    if (receipt_ != nullptr) reply->set_receipt(*receipt_);
    count_refusals();
  }
  box_.output().to_clients.push_back(std::move(answer));
}

void ClientAnswers::answer_signals() {
  if (!execution_.has_state()) return;
  for (const wire::Signal signal : {wire::Signal::kPermissions, wire::Signal::kMessages}) {
    const std::uint64_t value = execution_.service().built_in().signal(signal);
    for (const SignalWaiters::Waiter& waiter : signal_waiters_.take_reached(signal, value)) {
      probe<"client is told of a signal">();
      step::ToClient answer{waiter.connection, {}, {}};
      wire::QueryReply& reply = *answer.message.mutable_query_reply();
      reply.set_id(waiter.wait.id());
      reply.set_sequence(execution_.position());
      reply.set_result(wire::encode_signal(value));
      box_.output().to_clients.push_back(std::move(answer));
    }
  }
}

void ClientAnswers::count_refusals() {
  for (; counted_refusals_ < execution_.service().built_in().refusals(); ++counted_refusals_) {
    box_.count(counters::kCommandsForbidden);
  }
}

}  // namespace steward::state
