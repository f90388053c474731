#include "server/ordering/leader_term.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

ClusterConfig site_with_terms(LocalProtocol protocol, Duration term) {
  ClusterConfig config;
  config.sites.emplace_back().protocol = protocol;
  config.sites[0].faults = 1;
  config.timeouts.leader_term = term;
  return config;
}

class LeaderTermTest : public ::testing::Test {
 protected:
  std::size_t timers_started() { return box_.output().timers.size(); }

  step::Outbox box_{{0, 1}, 4};
  LeaderTerm term_{site_with_terms(LocalProtocol::kPbft, 30s), box_};
};

TEST_F(LeaderTermTest, StaysExpiredUntilTheNextView) {
  term_.follow(0, 0);
  term_.follow(0, 9);
  EXPECT_FALSE(term_.has_expired());
  ASSERT_EQ(timers_started(), 1U);
  EXPECT_EQ(box_.output().timers[0].after, 30s);
  term_.on_timer();
  term_.follow(0, 10);
  EXPECT_TRUE(term_.has_expired());
  term_.follow(1, 11);
  EXPECT_FALSE(term_.has_expired());
  EXPECT_FALSE(term_.is_busy());
}

TEST_F(LeaderTermTest, RestsAfterAPeriodWithoutBatchesUntilTheNextOne) {
  term_.follow(0, 4);
  term_.follow(0, 5);
  term_.on_timer();
  EXPECT_TRUE(term_.is_busy());
  term_.on_timer();
  EXPECT_FALSE(term_.is_busy());
  EXPECT_EQ(timers_started(), 2U);
  term_.follow(0, 6);
  EXPECT_TRUE(term_.is_busy());
  EXPECT_EQ(timers_started(), 3U);
}

TEST_F(LeaderTermTest, NeedsALengthAndAByzantineSite) {
  LeaderTerm(site_with_terms(LocalProtocol::kPbft, 0s), box_).follow(0, 9);
  LeaderTerm(site_with_terms(LocalProtocol::kPaxos, 30s), box_).follow(0, 9);
  EXPECT_EQ(timers_started(), 0U);
}

}  // namespace
}  // namespace steward::ordering
