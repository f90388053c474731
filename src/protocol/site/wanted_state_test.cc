#include "protocol/site/wanted_state.h"

#include <gtest/gtest.h>

#include "protocol/site/site_vote.h"
#include "protocol/site/testing/machine_parts.h"

namespace steward::site {
namespace {

using WantedStateTest = testing::MachinePartsTest;

TEST_F(WantedStateTest, WantsOneStateAtATimeAndOpensBothVotesOnIt) {
  wanted_.want({1, checkpoint_at(16)}, out_);
  wanted_.want({2, checkpoint_at(24)}, out_);
  EXPECT_EQ(wanted_.target().value().from, 1U);
  EXPECT_TRUE(timers_.is_armed(timer_of(SiteVote::kStateHeld), 1));
  EXPECT_TRUE(timers_.is_armed(timer_of(SiteVote::kStateGone), 2));
  wanted_.forget(out_);
  EXPECT_FALSE(wanted_.target().has_value());
  EXPECT_TRUE(timers_.all().empty());
}

TEST_F(WantedStateTest, OnlyTheFirstCheckpointReplacesTheInitialState) {
  wanted_.want_initial_state(out_);
  const auto wanted_after = [this](Sequence shown) {
    agreement::Message message;
    *message.body.mutable_stable_checkpoint() = checkpoint_at(shown);
    wanted_.on_message(message, out_);
    return wanted_.target().value().certificate.sequence();
  };
  EXPECT_EQ(wanted_after(kInterval + 1), 0U);
  EXPECT_EQ(wanted_after(kInterval), kInterval);
  EXPECT_EQ(wanted_after(2 * kInterval), kInterval);
  EXPECT_TRUE(wanted_.lacks_state());
}

TEST_F(WantedStateTest, ASnapshotHoldsTheTargetAndTheLackOfState) {
  wanted_.want_initial_state(out_);
  wire::MachinePage page;
  wanted_.collect(page);
  ASSERT_TRUE(wanted_.load({}));
  EXPECT_FALSE(wanted_.lacks_state() || wanted_.target().has_value());
  ASSERT_TRUE(wanted_.load(page));
  EXPECT_TRUE(wanted_.lacks_state());
  EXPECT_EQ(wanted_.target().value().certificate.digest(), application_.initial_state()->str());
}

}  // namespace
}  // namespace steward::site
