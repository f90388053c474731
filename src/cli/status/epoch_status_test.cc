#include "cli/status/epoch_status.h"

#include <gtest/gtest.h>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

class EpochStatus : public testing::Test, protected ConnectedSites {
 protected:
  EpochStatus() {
    epoch_.number = 3;
    for (auto& [id, status] : statuses) status.set_epoch(3);
  }
  std::string pending() const {
    return describe_pending_change(confirmed_change(epoch_, statuses).value_or(ChangeStatus()));
  }

  epochs::Epoch epoch_ = epoch_of(config);
};

TEST_F(EpochStatus, AChangeIsPendingOnlyIfACorrectServerOfTheEpochSaysSo) {
  statuses[{0, 0}].set_change_is_pending(true);
  statuses[{0, 0}].set_change_lacks_approval(true);
  statuses[{0, 1}].set_change_is_pending(true);
  statuses[{0, 1}].set_epoch(2);
  EXPECT_EQ(pending(), "");
  statuses[{0, 2}].set_change_is_pending(true);
  EXPECT_TRUE(pending().starts_with("A change is pending: run `steward cluster show`"));
  statuses[{0, 2}].set_change_lacks_approval(true);
  EXPECT_TRUE(pending().starts_with("A change is pending, and lacks approval"));
  EXPECT_TRUE(judge(epoch_, statuses).healthy);
  EXPECT_FALSE(confirmed_change(epoch_, {*statuses.begin()}));
}

TEST_F(EpochStatus, AServerOfAnotherEpochIsNamedAndItsStateIsNotCompared) {
  statuses[{1, 2}].set_epoch(2);
  statuses[{1, 2}].set_state_digest("before the change");
  statuses[{2, 1}].set_epoch(9);
  const Health health = judge(epoch_, statuses);
  ASSERT_EQ(health.problems.size(), 2U);
  EXPECT_TRUE(
      health.problems[0].text.starts_with(named("server <1.2> is still in epoch 2 instead of 3")));
  EXPECT_TRUE(health.problems[1].text.starts_with(named("server <2.1> claims epoch 9")));
  EXPECT_TRUE(health.healthy);
}

TEST_F(EpochStatus, ViewsOfAnEarlierEpochChooseNoLeaderSite) {
  for (ServerIndex server = 0; server < 4; ++server) {
    statuses[{2, server}].set_epoch(2);
    statuses[{2, server}].set_wide_view(7);
  }
  EXPECT_EQ(leader_site(epoch_, statuses).site, 0U);
}

}  // namespace
}  // namespace steward::cli
