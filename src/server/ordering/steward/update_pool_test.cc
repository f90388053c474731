#include "server/ordering/steward/update_pool.h"

#include "server/ordering/testing/part_test.h"

namespace steward::ordering {
namespace {

class UpdatePoolTest : public PartTest {
 protected:
  // This server's site has four servers, and site 2 has seven.
  static ClusterConfig with_a_larger_site() {
    ClusterConfig config = three_sites(WideProtocol::kSteward);
    config.sites[2].servers.resize(7);
    config.sites[2].faults = 2;
    return config;
  }
  UpdatePoolTest() : PartTest({1, 1}, with_a_larger_site()) {}

  hierarchy::Progress now_;
  UpdatePool pool_{epoch_, state_, window_, transit_, box_};
};

TEST_F(UpdatePoolTest, AnnouncesALateUpdateToItsSiteAndToEveryCounterpart) {
  pool_.on_client_update(update(1), now_.leader);
  EXPECT_EQ(take_sent(wire::KIND_FORWARD).at(0).to, std::vector{now_.leader});
  EXPECT_FALSE(pool_.on_late_timer(now_));
  EXPECT_TRUE(box_.output().sends.empty());
  EXPECT_FALSE(pool_.on_late_timer(now_));
  const auto announced = take_sent(wire::KIND_FORWARD);
  ASSERT_EQ(announced.size(), 2U);
  EXPECT_EQ(announced[0].to, box_.others());
  EXPECT_EQ(announced[1].to, (std::vector<ServerId>{{0, 1}, {2, 1}, {2, 5}}));
}

TEST_F(UpdatePoolTest, ShowsAnOverdueUpdateToItsRepresentativeAndThenSuspectsIt) {
  now_.view.global = now_.leader_site = now_.leader.site = 1;
  pool_.on_client_update(update(1), now_.leader);
  bool suspects = false;
  for (Sequence others = 1; others < 1000 && !suspects; ++others) {
    state_.application.execute(others, wire::make_batch({}));
    suspects = pool_.on_late_timer(now_);
  }
  EXPECT_TRUE(suspects);
  EXPECT_TRUE(std::ranges::any_of(take_sent(wire::KIND_FORWARD), [&](const step::Outgoing& sent) {
    return sent.to == std::vector{now_.leader} && body_of<wire::Forward>(sent).overdue();
  }));
}

TEST_F(UpdatePoolTest, ANewLeaderSiteGetsOnlyTheUpdatesOfThisSitesClients) {
  pool_.on_client_update(update(1), now_.leader);
  pool_.on_forwarded({0, 1}, {{update(2)}}, now_);
  EXPECT_EQ(pool_.take_batch().size(), 2U);
  box_.output() = {};
  EXPECT_FALSE(pool_.follow_leader(now_));
  now_.view.global = now_.leader_site = now_.leader.site = 2;
  EXPECT_TRUE(pool_.follow_leader(now_));
  EXPECT_FALSE(pool_.has_proposed());
  const auto sent = body_of<wire::Forward>(take_sent(wire::KIND_FORWARD).at(0));
  ASSERT_EQ(sent.updates_size(), 1);
  EXPECT_EQ(sent.updates(0), update(1).encoded);
  pool_.finish_step();
  pool_.check_invariants();
}

TEST_F(UpdatePoolTest, ARoundIsHalfFullOnlyWithWhatItsBatchesCanHold) {
  EpochConfig epoch = epoch_;
  epoch.cluster.ordering.max_proposal_items = 1;
  epoch.cluster.ordering.max_batch_items = 8;
  UpdatePool pool(epoch, state_, window_, transit_, box_);
  for (std::uint64_t timestamp = 1; timestamp <= 4; ++timestamp) {
    EXPECT_FALSE(pool.fills_half_a_round(64));
    pool.on_client_update(update(timestamp), now_.leader);
  }
  EXPECT_TRUE(pool.fills_half_a_round(4));
  EXPECT_FALSE(pool.fills_half_a_round(3));
}

TEST_F(UpdatePoolTest, AnOrderedUpdateThatCannotBeExecutedCountsAsServed) {
  pool_.on_client_update(update(1), now_.leader);
  pool_.on_client_update(update(2), now_.leader);
  state_.application.expire(key_of(update(1)));
  EXPECT_FALSE(pool_.on_executed(*wire::make_batch({update(1).encoded})));
  EXPECT_TRUE(pool_.on_executed(*wire::make_batch({update(2).encoded})));
  EXPECT_FALSE(pool_.has_pending());
}

}  // namespace
}  // namespace steward::ordering
