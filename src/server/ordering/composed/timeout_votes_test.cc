#include "server/ordering/composed/timeout_votes.h"

#include "protocol/site/machine_timers.h"
#include "server/ordering/counters.h"
#include "server/ordering/testing/composed_part_test.h"

namespace steward::ordering {
namespace {

class TimeoutVotesTest : public ComposedPartTest {
 protected:
  // A proposal waits for acknowledgements, which arms the timers of the links.
  TimeoutVotesTest() { execute({site::testing::event_of_update(update(1).encoded)}); }

  std::optional<wire::LmTimeout> vote(ServerIndex from, std::uint64_t generation) {
    return votes_.on_vote({0, from}, {kTimer, generation, "proof"});
  }
  std::uint64_t generation() const { return votes_.generation_of(kTimer).value(); }

  static constexpr site::LmTimerId kTimer = site::kLinkTimer | 1;
};

TEST_F(TimeoutVotesTest, NeedsVotesOfTwoServersForTheArmedGeneration) {
  EXPECT_FALSE(vote(2, generation()).has_value());
  EXPECT_FALSE(vote(2, generation()).has_value());
  EXPECT_FALSE(vote(0, generation() + 1).has_value());
  EXPECT_EQ(vote(3, generation()).value().proofs_size(), 2);
  votes_.check_invariants();
}

TEST_F(TimeoutVotesTest, RepeatsItsVoteWhileTheTimerIsArmed) {
  votes_.on_timer(kTimer, false);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
  votes_.on_timer(kTimer);
  const step::Outgoing own = take_sent(wire::KIND_TIMER_EXPIRED).at(0);
  EXPECT_TRUE(own.to_self && own.sign);
  EXPECT_EQ(timer(step::TimerClass::kLogicalMachine, kTimer), 500ms);
  vote(1, generation());
  EXPECT_TRUE(votes_.has_voted(kTimer));
  votes_.disarm_all();
  EXPECT_FALSE(timer(step::TimerClass::kLogicalMachine, kTimer).has_value());
  votes_.on_timer(kTimer);
  EXPECT_TRUE(take_sent(wire::KIND_TIMER_EXPIRED).empty());
}

TEST_F(TimeoutVotesTest, KeepsNoVoteForATimerThatCannotExist) {
  EXPECT_FALSE(votes_.on_vote({0, 2}, {site::kLinkTimer | 99, 1, "proof"}).has_value());
  EXPECT_EQ(box_.counters().value(counters::kUnknownTimer), 1U);
}

TEST_F(TimeoutVotesTest, TimesTheNextRenewalFromAnInstalledSnapshot) {
  *epoch_.since_renewal = 60s;
  votes_.disarm_all();
  EXPECT_EQ(*epoch_.since_renewal, Duration(0));
}

}  // namespace
}  // namespace steward::ordering
