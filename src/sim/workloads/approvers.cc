#include "sim/workloads/approvers.h"

#include <memory>
#include <utility>

#include "common/probe.h"
#include "service/access/access.pb.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

wire::ActionResult action_result_in(const client::Completion& completion) {
  wire::ActionResult result;
  const bool is_parsed = result.ParseFromString(*completion.result);
  STEWARD_CHECK(is_parsed);
  return result;
}

}  // namespace

Approvers::Approvers(World& world) : world_(world), operator_(world), granter_(world) {
  for (const auto& clients : world.client_pool().all_clients()) {
    clients->propose_with(std::bind_front(&Approvers::propose, this));
  }
}

void Approvers::grant_rights(const std::function<void()>& then) {
  kv::RulesOrder order;
  for (SiteId site = 0; site < world_.config().sites.size(); ++site) {
    kv::RuleEdit& edit = *order.add_edits();
    edit.set_of_client(true);
    edit.set_name(world_.keys().directory->client_name(site));
    for (const char* word : {"reset", "+@all", "~*", "&*"}) edit.add_words(word);
  }
  kv::Request request;
  request.set_rules_order(order.SerializeAsString());
  const auto send = [this, request](SiteId site, SiteClients::Completed completed) {
    world_.clients(site).order(request.SerializeAsString(), std::move(completed));
  };
  granter_.ask(send, [then](const client::Completion& /*completion*/) { then(); });
}

void Approvers::propose(Bytes payload, SiteClients::Completed completed) {
  probe<"admin command becomes an action">();
  queue_.push_back({std::move(payload), std::move(completed)});
  if (queue_.size() == 1) ask_for_turn();
}

void Approvers::ask_for_turn() {
  if (world_.corruption().deceives_clients(operator_.site())) operator_.move_on();
  const auto send = [this](SiteId site, SiteClients::Completed completed) {
    world_.clients(site).act({}, std::move(completed));
  };
  operator_.ask(send, [this](const auto& completion) { approve(action_result_in(completion)); });
}

void Approvers::approve(const wire::ActionResult& state) {
  std::optional<wire::Action>& action = queue_.front().action;
  if (!action) {
    action.emplace().set_epoch_id(state.epoch_id());
    action->set_serial(state.serial() + 1);
    action->set_payload(queue_.front().payload);
  }
  if (action->epoch_id() != state.epoch_id() || action->serial() != state.serial() + 1) {
    return finish(
        {.token = 0, .result = Error{ErrorCode::kUnknown, "the action has lapsed or run"}});
  }
  const auto step = std::make_shared<wire::ActionStep>();
  step->set_turn(state.turn());
  step->mutable_approve()->set_action(action->SerializeAsString());
  const auto send = [this, step](SiteId site, SiteClients::Completed completed) {
    const Bytes statement =
        wire::action_statement(world_.chain().cluster_id(), step->approve().action());
    step->mutable_approve()->set_signature(world_.keys().clients[site]->sign(statement));
    world_.clients(site).act(step->SerializeAsString(), std::move(completed));
  };
  operator_.ask(send, [this, step](const client::Completion& completion) {
    const wire::ActionResult result = action_result_in(completion);
    if (!result.has_result()) {
      if (result.refusal().empty()) operator_.move_on();
      return ask_for_turn();
    }
    world_.checker().update_completed(step->SerializeAsString(), result.result(),
                                      completion.sequence);
    finish({.token = 0, .result = result.result(), .sequence = completion.sequence});
  });
}

void Approvers::finish(const client::Completion& completion) {
  const Wanted done = std::move(queue_.front());
  queue_.pop_front();
  if (!queue_.empty()) ask_for_turn();
  done.completed(completion);
}

}  // namespace steward::sim
