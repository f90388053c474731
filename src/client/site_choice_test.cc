#include "client/site_choice.h"

#include <gtest/gtest.h>

namespace steward::client {
namespace {

class SiteChoiceTest : public ::testing::Test {
 protected:
  using Kind = SiteChoice::Action::Kind;

  SiteChoiceTest() {
    for (const char* name : {"home", "second", "third"}) config_.sites.emplace_back().name = name;
  }

  // It returns the first action within a minute in which the present site stays as it is.
  std::optional<SiteChoice::Action> next(SiteId site, Duration unconfirmed_for) {
    for (int tick = 0; tick < 60; ++tick) {
      if (auto action = choice_.on_tick({config_, site, unconfirmed_for})) return action;
    }
    return std::nullopt;
  }
  static void expect(const std::optional<SiteChoice::Action>& action, Kind kind,
                     const std::string& site) {
    ASSERT_TRUE(action.has_value());
    const SiteChoice::Action taken = action.value_or(SiteChoice::Action());
    EXPECT_EQ(taken.kind, kind);
    EXPECT_EQ(taken.site, site);
    EXPECT_EQ(taken.needs_several_sites, site == "second" || site == "third");
  }

  ClusterConfig config_;
  SiteChoice choice_{"home", true};
};

TEST_F(SiteChoiceTest, ItMovesOnlyToASiteThatHasOrderedAndReturnsLikewise) {
  EXPECT_FALSE(next(0, 9s));
  expect(next(0, 10s), Kind::kSendScout, "second");
  expect(next(0, 10s), Kind::kSendScout, "third");
  EXPECT_FALSE(choice_.on_scouted(true));
  expect(next(0, 10s), Kind::kMove, "third");
  expect(next(2, 0s), Kind::kSendScout, "home");
  EXPECT_FALSE(next(2, 0s)) << "a site that lags answers no barrier";
  expect(choice_.on_scouted(true), Kind::kMove, "home");
  EXPECT_FALSE(next(0, 0s));
}

TEST_F(SiteChoiceTest, ItStaysIfItsSiteAnswersJustAfterTheScouts) {
  expect(next(0, 10s), Kind::kSendScout, "second");
  EXPECT_FALSE(choice_.on_scouted(true));
  expect(next(0, 0s), Kind::kRecallScout, "");
}

TEST_F(SiteChoiceTest, SomeGatewaysNeverMove) {
  choice_ = SiteChoice("home", false);
  EXPECT_FALSE(next(0, 60s));
  choice_ = SiteChoice("home", true);
  config_.cross_site_answers = true;
  EXPECT_FALSE(next(0, 60s));
}

TEST_F(SiteChoiceTest, AGatewayWhoseSiteHasBeenRemovedIsNotAway) {
  config_.sites.erase(config_.sites.begin());
  EXPECT_FALSE(choice_.is_away({config_, 0, 0s}));
  EXPECT_FALSE(next(0, 0s));
}

}  // namespace
}  // namespace steward::client
