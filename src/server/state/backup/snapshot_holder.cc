#include "server/state/backup/snapshot_holder.h"

#include <algorithm>
#include <utility>

#include "server/state/counters.h"
#include "server/state/transfer/state_donor.h"

namespace steward::state {

void SnapshotHolder::on_request(step::ConnectionId connection,
                                const wire::SnapshotRequest& request) {
  if (!execution_.service().built_in().may_read_everything(request.client())) {
    return box_.count(counters::kSnapshotForbidden);
  }
  if (request.has_part()) return give(connection, request);
  if (waiting_.size() == kMost) waiting_.pop_front();
  waiting_.push_back({connection, request.id(), request.sequence()});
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
  held_[sequence] = {std::move(pages), ++uses_};
  if (held_.size() <= kMost) return;
  held_.erase(std::ranges::min_element(held_, {}, [](const auto& one) { return one.second.used; }));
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
  follow_changes();
}

void SnapshotHolder::follow_changes() {
  std::set<Sequence> wanted;
  for (const Waiting& request : waiting_) wanted.insert(request.sequence);
  execution_.pages().want_states(std::move(wanted));
  if (is_ticking_ || (held_.empty() && waiting_.empty())) return;
  is_ticking_ = true;
  box_.set_timer(step::timer_id(step::TimerClass::kHold), kTick);
}

}  // namespace steward::state
