// The scenarios in tests/scenarios/bad_days_test.cc show that the lead moves. These tests show what
// faulty servers cannot achieve.
#include "server/ordering/lead/lead.h"

#include <set>

#include "server/ordering/testing/pace_part_test.h"

namespace steward::ordering {
namespace {

class LeadTest : public PacePartTest {
 protected:
  LeadTest() : PacePartTest({1, 1}, four_pbft_sites()) { lead_.follow(position_); }

  void hear(ServerId from, bool is_leaving, View resigns_before = 0) {
    wire::PaceMessage message;
    message.mutable_condition()->set_is_leaving(is_leaving);
    message.mutable_condition()->set_resigns_before(resigns_before);
    pass(1ms);
    lead_.on_message(from, message);
    lead_.follow(position_);
  }

  Lead& lead_ = shared_.lead;
  Lead::Position position_{.votes = true, .is_current = true};
};

TEST_F(LeadTest, AServerGivesUpOnlyItsOwnRole) {
  hear({1, 2}, true);
  hear({0, 0}, true);
  EXPECT_FALSE(lead_.wants_other_server());
  hear({1, 2}, false);
  hear({1, 0}, true);
  EXPECT_TRUE(lead_.wants_other_server());
  position_.local_view = 1;
  lead_.follow(position_);
  EXPECT_FALSE(lead_.wants_other_server());
}

TEST_F(LeadTest, OnlyACorrectServerOfTheLeaderSiteCanResignForIt) {
  for (ServerIndex server = 0; server < 4; ++server) hear({2, server}, false, 1);
  hear({0, 0}, false, 1);
  hear({0, 1}, false, 5);
  EXPECT_FALSE(lead_.wants_other_site());
  hear({0, 2}, false, 1);
  EXPECT_TRUE(lead_.wants_other_site());
  position_.wide_view = 4;
  lead_.follow(position_);
  EXPECT_FALSE(lead_.wants_other_site());
}

TEST_F(LeadTest, AByzantineSiteCannotLeaveInEndlessTurns) {
  for (ServerIndex server = 0; server < 4; ++server) hear({2, server}, true);
  EXPECT_EQ(shared_.conditions.leaving(), (std::set<ServerId>{{2, 3}}));
  hear({2, 0}, false);
  hear({2, 0}, true);
  EXPECT_EQ(shared_.conditions.leaving(), (std::set<ServerId>{{2, 3}}));
}

TEST_F(LeadTest, ALiarCannotMakeOneDepartureLookLikeTheStopOfTheSite) {
  position_.wide_view = 1;
  hear({1, 3}, true);
  hear({1, 2}, true);
  EXPECT_EQ(shared_.conditions.of({1, 1}).resigns_before(), 0U);
  hear({1, 0}, true);
  EXPECT_EQ(shared_.conditions.of({1, 1}).resigns_before(), 2U);
}

TEST_F(LeadTest, AServerIsLostUntilEachCauseHasEnded) {
  using enum Conditions::Loss;
  Conditions& conditions = shared_.conditions;
  for (const auto& [first, second] : {std::pair{kClosed, kSilent}, {kSilent, kClosed}}) {
    conditions.on_loss({1, 0}, first, true);
    conditions.on_loss({1, 0}, second, true);
    conditions.on_loss({1, 0}, first, false);
    EXPECT_TRUE(conditions.leaving().contains({1, 0}));
    conditions.on_loss({1, 0}, second, false);
    EXPECT_TRUE(conditions.leaving().empty());
  }
}

TEST_F(LeadTest, AWishLapses) {
  wire::LeadRequest request;
  request.set_site(3);
  lead_.on_request(request);
  lead_.follow(position_);
  EXPECT_TRUE(lead_.wants_other_site());
  pass(5s);
  lead_.follow(position_);
  EXPECT_FALSE(lead_.wants_other_site());
}

TEST_F(LeadTest, ARelayGivesEachOriginAShareOfItsLink) {
  const verify::DetourAsked asked{{3, 0}, Bytes(100'000, 'x')};
  for (ServerIndex i = 0; i < 100; ++i) shared_.detours.pass_on({2, i % 4}, asked);
  EXPECT_EQ(take_sent(wire::KIND_DETOURED).size(), 15U);
  shared_.detours.pass_on({0, 0}, asked);
  EXPECT_EQ(take_sent(wire::KIND_DETOURED).size(), 1U);
}

TEST_F(LeadTest, ACopyCountsOnlyWhileNothingComesDirectly) {
  const verify::Detoured copy{{0, 0}, verify::ForwardedUpdates{}};
  hear({0, 3}, false);
  EXPECT_FALSE(shared_.detours.accepts(copy));
  pass(1s);
  EXPECT_TRUE(shared_.detours.accepts(copy));
}

}  // namespace
}  // namespace steward::ordering
