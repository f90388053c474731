#include "server/state/order_trace.h"

#include <gtest/gtest.h>

namespace steward::state {
namespace {

TEST(OrderTrace, IsTextWithNamesAndNoStateUnderOlderRules) {
  crypto::KeyDirectory keys;
  keys.clients = {"olga's", "eve's"};
  keys.client_names = {"olga", "eve"};
  OrderTrace trace;
  trace.add(7, "olga's", "mark client:" + to_hex("eve's") + "/\n\x9b", Rules(2));
  EXPECT_EQ(keys.with_names(trace.take_lines().at(0)),
            "order of olga at sequence 7: mark client:eve/" + std::string(2, '?'));
  EXPECT_TRUE(trace.collect().empty());
}

TEST(OrderTrace, KeepsKeysOfEveryScriptAndEscapesTheRest) {
  OrderTrace ahead;
  ahead.add(7, "o", "acl set user ann ~ключ:* ~\n\x9b", Rules::newest());
  const std::vector<std::string> lines = ahead.take_lines();
  EXPECT_EQ(lines.at(0), R"(order of 6f at sequence 7: acl set user ann ~ключ:* ~\x0a\x9b)");
  OrderTrace behind;
  ASSERT_TRUE(behind.load({{0, ahead.collect().at(0).value()}}));
  EXPECT_EQ(behind.take_lines(), lines);
}

TEST(OrderTrace, WhoTakesTheStateTellsWhatHeMissed) {
  OrderTrace ahead;
  OrderTrace behind;
  for (OrderTrace* one : {&ahead, &behind}) {
    one->add(1, "o", "first", Rules::newest());
    (void)one->take_lines();
  }
  ahead.add(2, "o", "second", Rules::newest());
  ASSERT_TRUE(behind.load({{0, *ahead.collect().at(0)}}));
  EXPECT_EQ(behind.take_lines(), ahead.take_lines());

  for (Sequence i = 0; i < OrderTrace::kMostKept + 5; ++i)
    ahead.add(3 + i, "o", "more", Rules::newest());
  ASSERT_TRUE(behind.load({{0, *ahead.collect().at(0)}}));
  const auto lines = behind.take_lines();
  ASSERT_EQ(lines.size(), OrderTrace::kMostKept + 1);
  EXPECT_TRUE(lines[0].starts_with("5 orders that this server missed"));
  for (OrderTrace* one : {&ahead, &behind}) one->add(1000, "o", "last", Rules::newest());
  EXPECT_EQ(behind.collect(), ahead.collect());
  EXPECT_FALSE(behind.load({{0, "short\n"}}));
}

TEST(OrderTrace, RepeatsNoLineWhenItsProcessLoadsTheStateOfANewEpoch) {
  OrderTrace before;
  before.add(1, "o", "first", Rules::newest());
  OrderTrace after;
  after.continue_from(before.logged());
  (void)before.take_lines();
  before.add(2, "o", "missed", Rules::newest());
  ASSERT_TRUE(after.load({{0, before.collect().at(0).value()}}));
  EXPECT_EQ(after.take_lines(), before.take_lines());
  EXPECT_EQ(after.logged(), 2U);
}

TEST(OrderTrace, RepeatsNoLineWhenItsProcessReplaysTheLog) {
  OrderTrace trace;
  trace.continue_from(1);
  trace.add(1, "o", "first", Rules::newest());
  EXPECT_TRUE(trace.take_lines().empty());
  trace.add(2, "o", "second", Rules::newest());
  EXPECT_EQ(trace.take_lines().size(), 1U);
}

}  // namespace
}  // namespace steward::state
