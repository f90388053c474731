#include "server/ordering/composed/update_router.h"

#include "server/ordering/counters.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

using Place = UpdateRouter::Place;

class UpdateRouterTest : public ComposedPartTest {
 protected:
  using ComposedPartTest::ComposedPartTest;
  Place place_of(std::uint64_t session) const { return router_.where(key_of(update(session))); }

  UpdateRouter router_{epoch_, machine_, state_, queue_, transit_, box_};
};

TEST_F(UpdateRouterTest, AFollowerInTheLeaderSiteKeepsAnUpdateAndTellsItsLeader) {
  router_.on_client_update(update(1), 0);
  EXPECT_EQ(place_of(1), Place::kQueued);
  EXPECT_EQ(take_sent(wire::KIND_FORWARD).at(0).to, (std::vector<ServerId>{{0, 0}}));
  execute({site::testing::event_of_update(update(1).encoded)});
  router_.forget_settled();
  EXPECT_EQ(place_of(1), Place::kInMachine);
  EXPECT_FALSE(queue_.has_work());
}

TEST_F(UpdateRouterTest, PassesOnNeitherAPeersUpdateNorASettledOne) {
  router_.on_forwarded({0, 2}, {{update(1)}}, 0);
  state_.application.expire(key_of(update(2)));
  router_.on_client_update(update(2), 0);
  EXPECT_EQ(place_of(1), Place::kQueued);
  EXPECT_EQ(place_of(2), Place::kNowhere);
  EXPECT_TRUE(box_.output().sends.empty());
}

class RouterOfAnotherSite : public UpdateRouterTest {
 protected:
  RouterOfAnotherSite() : UpdateRouterTest({1, 1}) {}
};

TEST_F(RouterOfAnotherSite, OrdersAnUpdateOnlyWhenItIsLate) {
  router_.on_client_update(update(1), 0);
  EXPECT_EQ(place_of(1), Place::kForwarded);
  box_.output() = {};
  for (int i = 0; i < 4; ++i) router_.on_late_timer(0, 0ms);
  EXPECT_EQ(place_of(1), Place::kQueued);
  EXPECT_EQ(take_sent(wire::KIND_FORWARD).at(0).to, (std::vector<ServerId>{{1, 0}}));
}

TEST_F(RouterOfAnotherSite, TakesNoUpdateOfAThirdSite) {
  router_.on_forwarded({2, 1}, {{update(1)}}, 0);
  EXPECT_EQ(place_of(1), Place::kNowhere);
  EXPECT_EQ(box_.counters().value(counters::kNotLeaderSite), 1U);
}

TEST_F(UpdateRouterTest, TakesBackTheUpdatesOfADroppedProposalThatAreStillNeeded) {
  const auto event = [this](std::uint64_t session) {
    return site::testing::event_of_update(update(session).encoded);
  };
  execute({event(1)});
  state_.application.expire(key_of(update(2)));
  router_.take_back({wire::make_batch({event(1), event(2), site::testing::event_of_timeout(1, 1)}),
                     wire::make_batch({"junk", event(3), event(3)})});
  EXPECT_EQ(place_of(3), Place::kQueued);
  EXPECT_EQ(queue_.size(), 1U);
}

}  // namespace
}  // namespace steward::ordering
