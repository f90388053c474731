#include "server/ordering/recovery/voting_gate.h"

#include <iterator>
#include <utility>

#include "common/check.h"
#include "server/ordering/counters.h"
#include "server/ordering/promises.h"

namespace steward::ordering {
namespace {

bool is_vote_of_local_protocol(const step::Outgoing& message) {
  return message.promise &&
         (message.kind == wire::KIND_AGREEMENT || message.kind == wire::KIND_VIEW_CHANGE);
}

bool speaks_for_server(const step::Outgoing& message) {
  const wire::Kind kind = message.kind;
  return kind == wire::KIND_TIMER_EXPIRED || kind == wire::KIND_SHARE ||
         kind == wire::KIND_REFRESH || kind == wire::KIND_ACCUSATION ||
         (kind == wire::KIND_HIERARCHY && message.promise);
}

bool carries_incarnation(const step::Outgoing& message) {
  const bool is_integrated =
      message.kind == wire::KIND_HIERARCHY || message.kind == wire::KIND_SHARE;
  return is_vote_of_local_protocol(message) || (is_integrated && message.promise);
}

Readmission open_readmission(const EpochConfig& epoch, const step::layout::Stored& stored,
                             Confirmation confirmation) {
  const ClusterConfig& cluster = epoch.cluster;
  return {
      {epoch.self.server, epoch.site().quorums(), epoch.nonce, cluster.ordering.checkpoint_interval,
       cluster.wide == WideProtocol::kSteward, cluster.timeouts.view_change, confirmation},
      {stored.own_life, stored.lives, stored.said}};
}

}  // namespace

VotingGate::VotingGate(const EpochConfig& epoch, const step::layout::Stored& stored,
                       Confirmation confirmation, StartWait& start_wait, step::Outbox& box)
    : epoch_(epoch),
      start_wait_(start_wait),
      box_(box),
      readmission_(open_readmission(epoch, stored, confirmation)) {}

VotingGate::Actions VotingGate::start() {
  Actions actions;
  readmission_.start(actions);
  return actions;
}

VotingGate::Actions VotingGate::on_timer() {
  Actions actions;
  readmission_.on_timer(actions);
  return actions;
}

VotingGate::Actions VotingGate::receive(ServerId from, const verify::Introduced& in,
                                        const Standing& now) {
  Actions actions;
  readmission_.receive(from.server, in, now, actions);
  return actions;
}

VotingGate::Actions VotingGate::on_promise(ServerId from, const std::optional<wire::Life>& life,
                                           bool& is_current) {
  Actions actions;
  const bool is_peer = from.site == epoch_.self.site && from != epoch_.self;
  is_current = !life || !is_peer || readmission_.heard(from.server, *life, actions);
  return actions;
}

VotingGate::Actions VotingGate::on_births(const std::map<ServerIndex, agreement::Birth>& births,
                                          const Standing& now) {
  Actions actions;
  const auto own = births.find(epoch_.self.server);
  if (own != births.end()) readmission_.shown(own->second, now, actions);
  return actions;
}

VotingGate::Actions VotingGate::observe(const Standing& now) {
  Actions actions;
  readmission_.observe(now, actions);
  return actions;
}

VotingGate::Actions VotingGate::extend(const Readmission::Reach& reach) {
  Actions actions;
  readmission_.extend(reach, actions);
  return actions;
}

VotingGate::Actions VotingGate::declare_gone(const wire::GoneRequest& statement) {
  Actions actions;
  if (statement.has_server()) {
    readmission_.declare_gone(statement.server(), actions);
  } else {
    start_wait_.declare_gone(statement.site());
  }
  return actions;
}

void VotingGate::perform(const Actions& actions) {
  if (actions.memory_lost) box_.count(counters::kStateLost);
  step::Output& out = box_.output();
  if (actions.durable) out.sync = true;
  const bool signs = epoch_.site().protocol == LocalProtocol::kPbft ||
                     epoch_.cluster.wide == WideProtocol::kSteward;
  for (const auto& [to, message] : actions.sends) {
    box_.send({box_.in_site(to)}, wire::KIND_INTRODUCTION, message);
    out.sends.back().promise = binds(message);
    out.sends.back().sign = signs && message.has_hello();
  }
  if (actions.timer) box_.set_timer(step::timer_id(step::TimerClass::kIntroduce), *actions.timer);
}

// They go first, so that no vote leaves after a later promise not to cast it.
void VotingGate::release_withheld() {
  if (withheld_.empty()) return;
  std::vector<step::Outgoing>& sends = box_.output().sends;
  sends.insert(sends.begin(), std::make_move_iterator(withheld_.begin()),
               std::make_move_iterator(withheld_.end()));
  withheld_.clear();
}

void VotingGate::finish_step() { start_wait_.erase_record_if_ended(); }

void VotingGate::seal_output(bool may_promise) {
  if (!may_promise) withhold();
  step::Output& out = box_.output();
  if (out.sync) {
    readmission_.count_step();
    step::layout::put_own_life(readmission_.own_record(), out.write);
    for (const auto& [peer, life] : readmission_.peers().take_dirty()) {
      step::layout::put_life(peer, life, out.write);
      const auto said = readmission_.peers().said().find(peer);
      if (said != readmission_.peers().said().end())
        step::layout::put_said(peer, said->second, out.write);
    }
  }
  for (step::Outgoing& message : out.sends) {
    STEWARD_CHECK(binding(message.kind) != Binding::kAlways || message.promise);
    if (carries_incarnation(message)) message.life = readmission_.life();
  }
}

// A server that has lost state drops the messages that speak for it, and withholds none.
void VotingGate::withhold() {
  std::vector<step::Outgoing>& sends = box_.output().sends;
  for (step::Outgoing& message : std::exchange(sends, {})) {
    STEWARD_CHECK(!is_vote_of_local_protocol(message));  // the core knows that it may not vote
    if (!speaks_for_server(message)) {
      sends.push_back(std::move(message));
    } else if (!is_recovering() && withheld_.size() < kMaxWithheld) {
      withheld_.push_back(std::move(message));
    }
  }
}

void VotingGate::add_status(wire::StatusReply& reply) const {
  reply.set_silent(to_string(readmission_.state()));
  for (const ServerIndex peer : readmission_.awaited_peers())
    reply.mutable_wait()->add_servers(peer);
}

void VotingGate::check_invariants() const {
  STEWARD_CHECK(withheld_.size() <= (is_recovering() ? 0 : kMaxWithheld));
}

}  // namespace steward::ordering
