#include "protocol/site/site_vote.h"

#include <gtest/gtest.h>

#include "protocol/site/machine_timers.h"

namespace steward::site {
namespace {

TEST(SiteVote, KeepsTheNumbersOfEarlierReleases) {
  EXPECT_EQ(vote_of(0x700000000), SiteVote::kStateHeld);
  EXPECT_EQ(vote_of(0x700000001), SiteVote::kStateGone);
  EXPECT_EQ(vote_of(0x800000000), SiteVote::kStart);
  EXPECT_EQ(vote_of(0xa00000000), SiteVote::kCheckpoint);
  EXPECT_EQ(vote_of(0xb00000000), SiteVote::kDigest);
  EXPECT_EQ(vote_of(0xc00000000), SiteVote::kSlowLeaderSite);
}

TEST(SiteVote, NoOtherNumberIsAVote) {
  for (const LmTimerId timer :
       {kWideTimer, kAckTimer, kLinkTimer, kRenewalPhaseTimer, kRenewalIntervalTimer, kPendingTimer,
        kSilentSitesTimer, kRemindTimer, kEmptyTimer, timer_of(SiteVote::kStateGone) + 1}) {
    EXPECT_FALSE(vote_of(timer).has_value()) << timer;
    EXPECT_FALSE(is_state_vote(timer)) << timer;
  }
}

}  // namespace
}  // namespace steward::site
