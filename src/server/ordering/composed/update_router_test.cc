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

class RouterWithInquiries : public UpdateRouterTest {
 protected:
  void ask(ServerId from, const std::vector<std::uint64_t>& sessions, std::size_t bytes,
           ServerIndex leader = 0) {
    std::vector<wire::Inquiry> inquiries;
    for (const std::uint64_t session : sessions) {
      wire::add_name(inquiries, update(session).client, name_of(key_of(update(session)), bytes));
    }
    router_.on_forwarded(from, {.updates = {}, .overdue = true, .inquiry = inquiries.at(0)},
                         leader);
  }
  wire::Holdings answer() {
    return body_of<wire::Forward>(take_sent(wire::KIND_FORWARD).at(0)).holdings();
  }
};

TEST_F(RouterWithInquiries, AsksForWhatItLacksAndHasRoomFor) {
  router_.on_forwarded({0, 2}, {{update(1)}}, 0);
  state_.application.expire(key_of(update(2)));
  ask({0, 2}, {1, 2, 3, 4, 5}, 3 << 19);
  const wire::Holdings holdings = answer();
  ASSERT_EQ(holdings.unknown_size(), 2);
  EXPECT_EQ(holdings.unknown(0).session(), 3U);
  EXPECT_EQ(holdings.full(0).session(), 5U);
}

TEST_F(RouterWithInquiries, TellsOnlyOtherSitesThatItLacksNothing) {
  router_.on_forwarded({0, 2}, {{update(1)}}, 0);
  ask({0, 2}, {1}, 0);
  EXPECT_TRUE(box_.output().sends.empty());
  ask({1, 2}, {1}, 0);
  EXPECT_TRUE(answer().unknown().empty());
}

TEST_F(RouterWithInquiries, ALeaderOrdersAnOverdueUpdateFirstThatIsOnlyNamed) {
  router_.on_forwarded({0, 2}, {{update(1), update(2)}}, 1);
  ask({0, 2}, {2}, update(2).encoded.size(), 1);
  EXPECT_EQ(queue_.waiting(1).at(0).updates, std::vector{update(2).encoded});
}

TEST_F(RouterWithInquiries, ALeaderAsksForASmallerVersionOfAnOverdueUpdate) {
  router_.on_forwarded({0, 2}, {{update(1, Bytes(20'000, 'x'))}}, 1);
  ask({0, 2}, {1}, 1500, 1);
  EXPECT_EQ(answer().unknown_size(), 1);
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
