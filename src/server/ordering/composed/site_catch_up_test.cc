#include "server/ordering/composed/site_catch_up.h"

#include "protocol/site/site_vote.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class SiteCatchUpTest : public ComposedPartTest {
 protected:
  static constexpr Sequence kWanted = 384;

  // Site 1 shows a checkpoint that is far ahead.
  SiteCatchUpTest() {
    wire::AgreementMessage body;
    body.mutable_stable_checkpoint()->set_sequence(kWanted);
    body.mutable_stable_checkpoint()->set_digest(crypto::sha256("state").str());
    execute({site::testing::event(from_site_1(1, body))});
    catch_up_.finish_step();
  }

  agreement::Commit installing() const {
    const std::uint64_t generation =
        votes_.generation_of(site::timer_of(site::SiteVote::kStateHeld)).value();
    return {2, wire::make_batch({site::testing::event_of_timeout(
                   site::timer_of(site::SiteVote::kStateHeld), generation, {0, 2, 3})})};
  }

  SiteCatchUp catch_up_{epoch_, machine_, state_, votes_, box_};
};

TEST_F(SiteCatchUpTest, FetchesOnceAndVotesOnceThatItHoldsTheState) {
  catch_up_.finish_step();
  EXPECT_EQ(state_.wide_sources, (std::vector<ServerId>{{1, 1}}));
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  state_.held = kWanted;
  catch_up_.finish_step();
  catch_up_.finish_step();
  const auto votes = take_sent(wire::KIND_TIMER_EXPIRED);
  ASSERT_EQ(votes.size(), 1U);
  EXPECT_TRUE(votes[0].promise && box_.output().sync);
  EXPECT_EQ(state_.held_on_disk, kWanted);
}

TEST_F(SiteCatchUpTest, KeepsOnlyTheWantedStateAfterARestart) {
  const auto held_after_restart = [this](Sequence stored) {
    state_.held = stored;
    SiteCatchUp(epoch_, machine_, state_, votes_, box_).finish_step();
    return state_.held;
  };
  EXPECT_EQ(held_after_restart(kWanted), kWanted);
  EXPECT_EQ(held_after_restart(128), 0U);
  const std::uint64_t generation =
      votes_.generation_of(site::timer_of(site::SiteVote::kStateGone)).value();
  execute({site::testing::event_of_timeout(site::timer_of(site::SiteVote::kStateGone), generation,
                                           {0, 2, 3})});
  EXPECT_EQ(held_after_restart(kWanted), 0U);
}

TEST_F(SiteCatchUpTest, DoesNotVoteForADisputedState) {
  state_.held = kWanted;
  state_.disputed = true;
  catch_up_.finish_step();
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  EXPECT_EQ(state_.held_on_disk, 0U) << "a restart would forget the dispute";
}

TEST_F(SiteCatchUpTest, AwaitsACheckpointOfItsSiteWhileTheFetchDragsOn) {
  const auto requests_after = [this](int ticks) {
    for (; ticks > 0; --ticks) catch_up_.on_fetched({.wide = true, .is_tick = true});
    return take_sent(wire::KIND_INTRODUCTION).size();
  };
  EXPECT_EQ(requests_after(16), 0U) << "execution does not wait yet";
  EXPECT_FALSE(catch_up_.admit(installing()));
  EXPECT_EQ(requests_after(15), 0U);
  EXPECT_EQ(requests_after(1), 1U);
  EXPECT_EQ(requests_after(16), 1U);
}

TEST_F(SiteCatchUpTest, KeepsTheInstallingBatchAndLaterOnesUntilTheStateIsHere) {
  EXPECT_FALSE(catch_up_.admit(installing()));
  EXPECT_FALSE(catch_up_.admit({3, wire::make_batch({})}));
  EXPECT_TRUE(catch_up_.lags());
  EXPECT_FALSE(catch_up_.take_ready().has_value());
  catch_up_.check_invariants();
  state_.held = kWanted;
  EXPECT_EQ(catch_up_.take_ready().value().sequence, 2U);
  EXPECT_EQ(catch_up_.take_ready().value().sequence, 3U);
  EXPECT_FALSE(catch_up_.lags());
}

}  // namespace
}  // namespace steward::ordering
