#include "server/state/sessions.h"

#include <utility>

#include "wire/sessions.h"

namespace steward::state {
namespace {

wire::Reply reply_to(const site::UpdateKey& key) {
  wire::Reply reply;
  reply.set_client(key.client);
  reply.set_session(key.session);
  reply.set_timestamp(key.timestamp);
  return reply;
}

}  // namespace

std::optional<Sessions::Decision> Sessions::decide(BytesView item, bool has_owners) const {
  Decision decision;
  wire::Update& update = decision.update;
  if (!decision.signed_update.ParseFromArray(item.data(), static_cast<int>(item.size())) ||
      !update.ParseFromString(decision.signed_update.update())) {
    return std::nullopt;
  }
  decision.key = {update.client(), update.session(), update.timestamp()};
  if (has_owners) decision.owner = wire::owner_of(update.origin());
  // Its sender gets the refusal when it asks again (reply()).
  if (table_.taken(decision.key, decision.owner)) return std::nullopt;
  decision.verdict = table_.judge(decision.key);
  return decision;
}

void Sessions::record(const Decision& decision, Bytes result, UnixMs awaited_until) {
  table_.record(decision.key, progress_.position(), std::move(result), decision.owner,
                awaited_until);
}

void Sessions::record_read(const Decision& decision) {
  table_.record(decision.key, progress_.position(), std::nullopt, decision.owner);
}

// After the end of an epoch, clients send their updates to the next one.
bool Sessions::settled(const site::UpdateKey& key) const {
  const Verdict verdict = table_.judge(key);
  return progress_.has_ended() || verdict == Verdict::kDuplicate || verdict == Verdict::kExpired;
}

bool Sessions::due(const site::UpdateKey& key) const {
  return !progress_.has_ended() && table_.judge(key) == Verdict::kExecute;
}

bool Sessions::is_taken(const site::UpdateKey& key, BytesView origin) const {
  return table_.taken(key, wire::owner_of(origin));
}

wire::Reply Sessions::first_reply(const Decision& decision, const Bytes& result) const {
  wire::Reply reply = reply_to(decision.key);
  reply.set_sequence(progress_.position());
  reply.set_result(result);
  reply.set_origin(decision.owner);
  reply.set_is_read(decision.update.is_read());
  return reply;
}

std::optional<wire::Reply> Sessions::reply(const site::UpdateKey& key, BytesView origin) const {
  wire::Reply reply = reply_to(key);
  if (table_.judge(key) == Verdict::kExpired) {
    reply.set_outcome(wire::OUTCOME_SESSION_EXPIRED);
    reply.set_executed_by(table_.executed_by(key));
    reply.set_next_session(table_.next_session(key.client));
    return reply;
  }
  const ClientTable::Session* session = table_.find(key.client, key.session);
  if (session == nullptr) return std::nullopt;
  reply.set_origin(session->owner);
  if (is_taken(key, origin)) {
    reply.set_outcome(wire::OUTCOME_SESSION_TAKEN);
    reply.set_next_session(table_.next_session(key.client));
    return reply;
  }
  // The table keeps only the last result of a session, because its client has seen the others.
  if (session->timestamp != key.timestamp) return std::nullopt;
  reply.set_sequence(session->sequence);
  reply.set_result(session->result);
  if (session->result_gone) reply.set_outcome(wire::OUTCOME_RESULT_GONE);
  return reply;
}

std::optional<wire::Reply> Sessions::refusal(const site::UpdateKey& key, BytesView origin) const {
  const bool taken = is_taken(key, origin);
  if (!taken && table_.judge(key) != Verdict::kExpired) return std::nullopt;
  wire::Reply reply = reply_to(key);
  reply.set_outcome(taken ? wire::OUTCOME_SESSION_TAKEN : wire::OUTCOME_SESSION_EXPIRED);
  return reply;
}

void Sessions::set_rules(Rules rules) {
  if (rules.has(Feature::kBoundedTablePages)) table_.bound_pages();
}

}  // namespace steward::state
