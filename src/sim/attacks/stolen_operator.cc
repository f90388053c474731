#include "sim/attacks/stolen_operator.h"

#include "common/probe.h"
#include "service/request/kv.pb.h"
#include "wire/signing.h"

namespace steward::sim {

wire::ChangeStep StolenOperator::draw_step(Random& random) const {
  probe<"stolen operator key takes a step">();
  const wire::ChangePage& page = last_.page();
  wire::Change change;
  change.set_epoch_id(last_.epoch_id());
  change.set_serial(page.serial() + 1);
  const std::uint64_t kind = random.below(6);
  if (kind == 0) return {};
  if (kind == 1 && page.has_pending()) return finishing();
  if (kind == 2 && !page.proposals().empty()) {
    wire::ChangeStep replay = signing({});
    *replay.mutable_propose() = page.proposals(0);
    return replay;
  }
  if (kind == 3) change.mutable_next()->set_cluster_file(std::to_string(random.next()));
  return signing(change.SerializeAsString());
}

wire::ChangeStep StolenOperator::signing(Bytes change) const {
  wire::ChangeStep step;
  wire::KeySignature& by = *step.mutable_propose()->add_signatures();
  by.set_key(key_.public_key());
  by.set_signature(key_.sign(wire::change_statement(cluster_id_, change)));
  step.mutable_propose()->set_change(std::move(change));
  for (const wire::OperatorTurn& one : last_.page().turns()) {
    if (one.key() == by.key()) step.set_turn(one.turn());
  }
  return step;
}

wire::ChangeStep StolenOperator::finishing() const {
  wire::Change pending;
  pending.ParseFromString(last_.page().pending().change());
  wire::ChangeStep step;
  wire::Absentees& absent = *step.mutable_finish()->mutable_absent();
  for (const wire::KeysOfSite& site : pending.next().sites()) {
    absent.mutable_keys()->MergeFrom(site.servers());
    absent.mutable_keys()->MergeFrom(site.executors());
  }
  return step;
}

wire::ActionStep StolenOperator::draw_action_step(Random& random) const {
  const std::uint64_t kind = random.below(8);
  wire::ActionStep step;
  step.set_turn(actions_.turn() - (kind == 0 ? 1 : 0));
  if (kind == 1) step.set_withdraws(true);
  if (kind == 1) return step;
  kv::Request request;
  request.set_new_maxmemory(kind == 2 ? 2 : 1);
  wire::Action action;
  action.set_epoch_id(actions_.epoch_id());
  action.set_serial(actions_.serial() + (kind == 3 ? 0 : 1));
  action.set_payload(request.SerializeAsString());
  wire::Approval& approval = *step.mutable_approve();
  approval.set_action(action.SerializeAsString());
  const auto statement = kind == 4 ? wire::change_statement : wire::action_statement;
  approval.set_signature(key_.sign(statement(cluster_id_, approval.action())));
  return step;
}

wire::RestoreStep StolenOperator::draw_restore_step(Random& random) {
  wire::RestoreStep step;
  random.below(2) == 0 ? step.set_cancels(true) : step.set_id(Bytes(32, 's'));
  return step;
}

bool StolenOperator::hear(const wire::ActionResult& result) {
  actions_ = result;
  return !result.has_result();
}

bool StolenOperator::hear(const wire::ChangeResult& result) {
  last_ = result;
  const wire::ChangePage& page = result.page();
  const bool has_finished = page.ended_at() > 0 && result.refusal().empty();
  return !has_finished && page.pending().signatures_size() != 1;
}

}  // namespace steward::sim
