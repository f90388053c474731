#include "cli/actions/action_text.h"

#include <gtest/gtest.h>

#include "service/access/rule_table.h"
#include "service/exchange/exchange.h"

namespace steward::cli {
namespace {

kv::Request operators_request(std::initializer_list<const char*> words = {}) {
  kv::Request request;
  request.set_login(kv::key_only_login());
  if (words.size() > 0) request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  return request;
}

std::string shown_for(BytesView payload) {
  return describe_payload(payload, {}).value_or(ActionText{"refused"}).text;
}

TEST(ActionText, ShowsEveryByteOfACommandInBothForms) {
  const kv::Request request = operators_request({"SET", "a b", "x\n\x1b[2J'"});
  for (const bool is_tracked : {false, true}) {
    EXPECT_EQ(shown_for(kv::payload_of(request, {.is_tracked = is_tracked})),
              R"(run SET 'a b' 'x\x0a\x1b[2J\'')");
  }
}

TEST(ActionText, RefusesAPayloadWithASecondMeaning) {
  kv::Request limit = operators_request();
  limit.set_new_maxmemory(5);
  const Bytes plain = limit.SerializeAsString();
  ASSERT_EQ(shown_for(plain), "set maxmemory to 5 bytes");
  EXPECT_EQ(shown_for("\x18\x01" + plain), "refused");      // The field stands twice.
  EXPECT_EQ(shown_for(plain + "\xf8\x03\x01"), "refused");  // Nobody knows this field.
  limit.set_work_factor(2);
  EXPECT_EQ(shown_for(limit.SerializeAsString()), "refused");

  kv::Request two = operators_request({"GET", "a"});
  two.add_commands()->add_args("FLUSHALL");
  EXPECT_EQ(shown_for(two.SerializeAsString()), "refused");
  kv::Request as_user = operators_request({"GET", "a"});
  as_user.clear_login();
  EXPECT_EQ(shown_for(as_user.SerializeAsString()), "refused");
  EXPECT_EQ(shown_for(""), "refused");
}

TEST(ActionText, RefusesAnUnknownFieldInsideAnOrder) {
  kv::RulesOrder order;
  order.add_edits()->set_name("eve");
  order.mutable_edits(0)->add_words("on");
  kv::Request request = operators_request();
  request.set_rules_order(order.SerializeAsString());
  EXPECT_EQ(shown_for(request.SerializeAsString()), "change the rule of user 'eve': on");
  request.mutable_rules_order()->append("\x78\x01");
  EXPECT_EQ(shown_for(request.SerializeAsString()), "refused");
}

TEST(ActionText, NobodyApprovesARestoreOrStrangeBytesBySight) {
  wire::Action action;
  action.set_payload("strange");
  EXPECT_NE(describe_action(action, {}).obstacle, "");
  action.set_restore("\x0a\x01x");
  EXPECT_NE(describe_action(action, {}).obstacle, "");
}

}  // namespace
}  // namespace steward::cli
