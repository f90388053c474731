// For tests: a key-value store that requires two of its three operators, and has an auditor and a
// gateway.
#pragma once

#include <memory>
#include <string>

#include "crypto/ideal.h"
#include "server/state/testing/kv_state.h"
#include "wire/signing.h"

namespace steward::state::testing {

struct JointState : KvState {
  explicit JointState(bool accounts = false, Rules rules = Rules::newest())
      : KvState(2, accounts, joint_keys(rules)) {}

  static std::unique_ptr<crypto::Signer> signer(const std::string& name) {
    return crypto::IdealAuthority(1).signer(name);
  }
  static Bytes key(const std::string& name) { return signer(name)->public_key(); }
  static std::shared_ptr<const crypto::KeyDirectory> joint_keys(Rules rules = Rules::newest()) {
    auto keys = std::make_shared<crypto::KeyDirectory>();
    keys->client_names = {"ann", "bob", "thief", "auditor", "gateway"};
    for (const std::string& name : keys->client_names) keys->clients.push_back(key(name));
    keys->operators = {key("ann"), key("bob"), key("thief")};
    keys->auditors = {key("auditor")};
    keys->operators_needed = 2;
    keys->signatures = crypto::IdealAuthority(1).verifier();
    keys->first_id = crypto::sha256("the cluster");
    keys->rules = rules.number();
    return keys;
  }

  Bytes send(const std::string& name, BytesView payload) {
    return order(payload, false, key(name));
  }
  wire::ActionResult act(const std::string& name, const wire::ActionStep& step = {}) {
    wire::Update update;
    update.set_approves(true);
    update.set_payload(step.SerializeAsString());
    wire::ActionResult result;
    result.ParseFromString(order(update, key(name)));
    return result;
  }
  // It is the next action.
  wire::Action action_with(Bytes payload) {
    wire::Action action;
    action.set_serial(act("auditor").serial() + 1);
    action.set_payload(std::move(payload));
    return action;
  }
  wire::ActionStep approval(const std::string& name, const wire::Action& action) {
    wire::ActionStep step;
    step.set_turn(act(name).turn());
    step.mutable_approve()->set_action(action.SerializeAsString());
    const Bytes statement =
        wire::action_statement(execution.keys()->cluster_id().view(), step.approve().action());
    step.mutable_approve()->set_signature(signer(name)->sign(statement));
    return step;
  }
  wire::ActionResult approve(const std::string& name, const wire::Action& action) {
    return act(name, approval(name, action));
  }
  wire::ActionResult decide(const wire::Action& action) {
    approve("ann", action);
    return approve("bob", action);
  }

  // It covers the data, the rules and all settings of the service.
  Bytes service_digest() { return steps().back().end().digest(); }
};

}  // namespace steward::state::testing
