// One of several required operators, or an auditor, can change nothing in the service.
#include <gtest/gtest.h>

#include <cstdlib>
#include <vector>

#include "server/state/testing/joint_state.h"
#include "service/access/rule_table.h"
#include "service/commands/command_table.h"
#include "service/exchange/exchange.h"
#include "service/messages/messages.pb.h"
#include "service/request/history.pb.h"
#include "wire/pack.h"

namespace steward::state {
namespace {

using testing::JointState;

// Each of these changes the service when it is approved.
std::vector<kv::Request> admin_requests() {
  std::vector<kv::Request> all;
  all.emplace_back().set_new_maxmemory(1 << 30);
  all.emplace_back().set_work_factor(2);
  kv::ScriptOrder scripts;
  scripts.mutable_allow()->set_all(true);
  all.emplace_back().set_script_order(scripts.SerializeAsString());
  kv::RulesOrder rules;
  rules.add_edits()->set_name("eve");
  rules.mutable_edits(0)->add_words("on");
  all.emplace_back().set_rules_order(rules.SerializeAsString());
  kv::MessagesRequest messages;
  messages.set_log_bytes(1 << 20);
  all.emplace_back().set_messages(messages.SerializeAsString());
  kv::HistoryOrder history;
  history.set_name("d");
  history.mutable_add()->set_keep_ms(1000);
  history.mutable_add()->set_quota(1 << 20);
  all.emplace_back().set_history_order(history.SerializeAsString());
  return all;
}

// The parameter is whether the cluster has accountability.
class OneKeyTest : public ::testing::TestWithParam<bool> {
 protected:
  OneKeyTest() { state_.send("gateway", state_.request({"SET", "door", "closed"}, true)); }

  JointState state_{GetParam()};
};

INSTANTIATE_TEST_SUITE_P(Accountability, OneKeyTest, ::testing::Bool());

TEST_P(OneKeyTest, EveryCommandOfTheTableIsRefused) {
  const Bytes before = state_.service_digest();
  for (const kv::CommandSpec& spec : kv::commands()) {
    kv::Request request;
    request.set_login(kv::key_only_login());
    request.set_client_time_ms(1);
    kv::Command& command = *request.add_commands();
    command.add_args(Bytes(spec.name));
    while (command.args_size() < std::abs(spec.arity)) command.add_args("door");
    for (const char* name : {"thief", "auditor"}) {
      const auto response = kv::response_in(state_.send(name, request.SerializeAsString()), false);
      ASSERT_TRUE(response.ok() && response->values_size() == 1) << spec.name;
      if (spec.writes() || name == std::string("thief")) {
        EXPECT_TRUE(response->values(0).error().starts_with("NOPERM"))
            << name << " runs " << spec.name;
      }
      EXPECT_EQ(state_.service_digest(), before) << name << " runs " << spec.name;
    }
  }
}

TEST_P(OneKeyTest, AnAdminCommandTakesEffectOnlyWhenItIsApproved) {
  for (const kv::Request& request : admin_requests()) {
    const Bytes payload = request.SerializeAsString();
    const Bytes before = state_.service_digest();
    wire::Update packed;
    packed.set_packed(true);
    packed.set_payload(wire::pack_of({payload, payload}));
    for (const char* name : {"thief", "auditor", "gateway"}) {
      state_.send(name, payload);
      state_.order(packed, JointState::key(name));
    }
    const wire::Action action = state_.action_with(payload);
    state_.approve("ann", action);
    EXPECT_EQ(state_.service_digest(), before) << to_hex(payload);
    EXPECT_TRUE(state_.approve("bob", action).has_result());
    EXPECT_NE(state_.service_digest(), before) << to_hex(payload);
  }
}

// A future admin command is a new field, which this meets with each kind of value that exists
// today.
TEST_P(OneKeyTest, NoFieldOfARequestHasAnEffect) {
  std::vector<Bytes> values = {Bytes("\x08\x01"), Bytes("\x28\x01")};
  for (const kv::Request& one : admin_requests()) {
    values.push_back(one.script_order() + one.rules_order() + one.messages() + one.history_order());
  }
  const Bytes before = state_.service_digest();
  for (int field = 1; field < 64; ++field) {
    const auto tag = [field](int type) {
      const int number = field << 3 | type;
      return number < 128 ? Bytes{static_cast<char>(number)}
                          : Bytes{static_cast<char>(number | 128), static_cast<char>(number >> 7)};
    };
    state_.send("thief", tag(0) + '\x02');
    for (const Bytes& value : values)
      state_.send("thief", tag(2) + static_cast<char>(value.size()) + value);
    EXPECT_EQ(state_.service_digest(), before) << "field " << field;
  }
}

TEST(OneKey, GivesNoOrderAboutTheGraph) {
  JointState state(true);
  state.send("gateway", state.request({"SET", "door", "closed"}, true));
  audit::Request request;
  request.mutable_order()->mutable_mark()->set_kind(audit::MARK_HONEST_BAD);
  const Bytes before = state.service_digest();
  EXPECT_TRUE(state.send("thief", request.SerializeAsString()).contains("NOPERM"));
  EXPECT_EQ(state.service_digest(), before);
  state.decide(state.action_with(request.SerializeAsString()));
  EXPECT_NE(state.service_digest(), before);
}

TEST(OneKey, StillActsAloneInALogOfVersion9) {
  JointState state(false, Rules(9));
  state.send("thief", state.request({"SET", "door", "open"}, true));
  state.send("thief", admin_requests().front().SerializeAsString());
  wire::StatusReply status;
  state.execution.add_status(status);
  EXPECT_EQ(state.get("door"), "open");
  EXPECT_EQ(status.max_stored_bytes(), 1U << 30);
}

}  // namespace
}  // namespace steward::state
