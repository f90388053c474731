#include "server/state/backup/snapshot_holder.h"

#include <algorithm>
#include <utility>

#include "server/state/counters.h"
#include "server/state/transfer/state_donor.h"

namespace steward::state {

void SnapshotHolder::on_request(step::ConnectionId connection,
                                const wire::SnapshotRequest& request) {
  if (!request.consents_to().empty()) return take_consent(connection, request);
  const Bytes& client = request.client();
  const auto held = held_.find(request.sequence());
  const bool is_agreed = request.has_part()
                             ? held != held_.end() && held->second.with_consent.contains(client)
                             : has_consent(client);
  if (!is_agreed && !execution_.service().may_read_everything(client)) {
    return box_.count(counters::kSnapshotForbidden);
  }
  if (request.has_part()) return give(connection, request);
  waiting_.push_back({connection, request.id(), request.sequence(), client});
  if (waiting_.size() <= kMost) return;
  const auto requests_of = [this](const Waiting& one) {
    return std::ranges::count(waiting_, one.client, &Waiting::client);
  };
  waiting_.erase(std::ranges::max_element(waiting_, {}, requests_of));
}

// The verifier has checked that both keys are those of operators.
void SnapshotHolder::take_consent(step::ConnectionId connection,
                                  const wire::SnapshotRequest& request) {
  const Bytes& taker = request.consents_to();
  auto& others = consents_[taker];
  if (request.client() != taker && others.insert_or_assign(request.client(), 0).second) {
    box_.output().orders.push_back("statement of " + to_hex(request.client()) + ": " +
                                   to_hex(taker) + " may take snapshots for an hour");
  }
  wire::SnapshotReply reply;
  reply.set_id(request.id());
  reply.set_consents(static_cast<std::uint32_t>(others.size() + 1));
  send(connection, std::move(reply));
  follow_changes();
}

bool SnapshotHolder::has_consent(const Bytes& client) const {
  const auto others = consents_.find(client);
  return others != consents_.end() && execution_.keys()->needs_approval(client) &&
         others->second.size() + 1 >= execution_.keys()->operators_needed;
}

void SnapshotHolder::give(step::ConnectionId connection, const wire::SnapshotRequest& request) {
  wire::SnapshotReply reply;
  reply.set_id(request.id());
  if (const auto found = held_.find(request.sequence()); found != held_.end()) {
    found->second.used = ++uses_;
    found->second.idle = 0;
    *reply.mutable_part() = answer_request(request.part(), found->second.pages);
  } else {
    reply.mutable_part()->set_lacking(true);
  }
  send(connection, std::move(reply));
}

// A server that had passed the position, or has skipped it by a state transfer, holds its present
// state. That is of use if the cluster is idle.
void SnapshotHolder::finish_step() {
  if (waiting_.empty()) return;
  const std::map<Sequence, Pages> passed = execution_.pages().take_wanted_states();
  for (const Waiting& request : std::exchange(waiting_, {})) {
    if (const auto exact = passed.find(request.sequence); exact != passed.end()) {
      hold(request, exact->first, exact->second);
    } else if (request.sequence <= execution_.position()) {
      hold(request, execution_.position(), execution_.pages().shared());
    } else {
      waiting_.push_back(request);
    }
  }
  follow_changes();
}

void SnapshotHolder::hold(const Waiting& request, Sequence sequence, Pages pages) {
  wire::SnapshotReply reply;
  reply.set_id(request.id);
  reply.set_sequence(sequence);
  reply.set_digest(pages_root(pages).str());
  send(request.connection, std::move(reply));
  Held& held = held_.try_emplace(sequence, std::move(pages)).first->second;
  held.clients.insert(request.client);
  if (has_consent(request.client)) held.with_consent.insert(request.client);
  held.used = ++uses_;
  held.idle = 0;
  if (held_.size() > kMost) make_room();
}

// Whoever holds the most states loses the one that it has used longest ago, so that no key can push
// out the state that another is fetching.
void SnapshotHolder::make_room() {
  std::map<Bytes, int> counts;
  for (const auto& [sequence, held] : held_) {
    for (const Bytes& client : held.clients) ++counts[client];
  }
  const auto worth = [&counts](const auto& one) {
    const auto count_of = [&counts](const Bytes& client) { return counts.at(client); };
    return std::pair(-count_of(std::ranges::min(one.second.clients, {}, count_of)),
                     one.second.used);
  };
  held_.erase(std::ranges::min_element(held_, {}, worth));
}

void SnapshotHolder::send(step::ConnectionId connection, wire::SnapshotReply reply) {
  step::ToClient answer{connection, {}, {}};
  *answer.message.mutable_snapshot_reply() = std::move(reply);
  box_.output().to_clients.push_back(std::move(answer));
}

void SnapshotHolder::on_timer() {
  is_ticking_ = false;
  for (auto& [sequence, held] : held_) ++held.idle;
  for (Waiting& request : waiting_) ++request.idle;
  std::erase_if(held_, [](const auto& one) { return one.second.idle > kIdleTicks; });
  std::erase_if(waiting_, [](const Waiting& one) { return one.idle > kIdleTicks; });
  for (auto& [taker, others] : consents_) {
    for (auto& [other, age] : others) ++age;
    std::erase_if(others, [](const auto& one) { return one.second > kTicksOfConsent; });
  }
  std::erase_if(consents_, [](const auto& one) { return one.second.empty(); });
  follow_changes();
}

void SnapshotHolder::follow_changes() {
  std::set<Sequence> wanted;
  for (const Waiting& request : waiting_) wanted.insert(request.sequence);
  execution_.pages().want_states(std::move(wanted));
  if (is_ticking_ || (held_.empty() && waiting_.empty() && consents_.empty())) return;
  is_ticking_ = true;
  box_.set_timer(step::timer_id(step::TimerClass::kHold), kTick);
}

}  // namespace steward::state
