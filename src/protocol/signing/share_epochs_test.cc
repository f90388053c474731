#include "protocol/signing/share_epochs.h"

#include "protocol/signing/testing/dealt_epochs.h"

namespace steward::site::renewing {
namespace {

using ShareEpochsTest = DealtEpochsTest;

TEST_F(ShareEpochsTest, KeepsTheDealsOfSixteenEpochs) {
  for (int i = 0; i < 17; ++i) renew({0, 1, 2});
  EXPECT_EQ(epochs_.first_kept_epoch(), 2U);
  EXPECT_FALSE(epochs_.steps_since(0));
  EXPECT_EQ(epochs_.steps_since(1).value().size(), 32U);
  EXPECT_EQ(epochs_.find(1, 0), nullptr);
  EXPECT_NE(epochs_.find(2, 0), nullptr);
}

TEST_F(ShareEpochsTest, DealsAreRetractableUntilAllServersFinishARenewal) {
  renew({0, 1, 2});
  EXPECT_TRUE(epochs_.can_retract(1));
  EXPECT_TRUE(epochs_.lagging().contains(3));
  EXPECT_EQ(epochs_.retractable_deals(2).size(), 2U);
  EXPECT_EQ(epochs_.retractable_deals(0).size(), 1U) << "without its own deal";
  renew({0, 1, 2, 3});
  EXPECT_FALSE(epochs_.can_retract(2));
  EXPECT_FALSE(epochs_.lagging().contains(3));
  EXPECT_TRUE(epochs_.retractable_deals(2).empty());
}

TEST_F(ShareEpochsTest, RetractsAllDealsOfADealerInOneEpochThatRenewsNothing) {
  renew({0, 1, 2});
  renew({0, 1, 2});
  epochs_.mark_for_retraction(1, 1);
  ASSERT_TRUE(epochs_.retract(rules_));
  EXPECT_EQ(epochs_.key()->epoch(), 3U);
  EXPECT_EQ(epochs_.renewed_epoch(), 2U);
  EXPECT_FALSE(epochs_.renewed_since(2, rules_));
  EXPECT_EQ(epochs_.steps_since(2).value().size(), 2U);
  const auto steps = epochs_.steps_since(0).value();
  ASSERT_EQ(steps.size(), 2U);
  for (const ShareEpochs::Step& step : steps) EXPECT_EQ(step.deal.dealer, 0U);
  epochs_.mark_for_retraction(2, 1);
  EXPECT_FALSE(epochs_.retract(rules_));
}

TEST_F(ShareEpochsTest, ItsPagesRestoreItAndAnAdoptedEpochErasesTheDeals) {
  renew({0, 1, 2});
  epochs_.mark_for_retraction(1, 1);
  wire::RefreshPage page;
  PageChanges changes;
  epochs_.collect(page, changes, 100);
  ShareEpochs loaded(dealt_.key, site_, {"cluster", 0}, 0);
  ASSERT_TRUE(loaded.load(page, {{101, changes.at(101).value()}}, 100));
  EXPECT_EQ(loaded.note(), epochs_.note());
  EXPECT_EQ(loaded.renewed_epoch(0), 1U);
  EXPECT_EQ(loaded.renewed_epoch(1), 0U) << "it made no offer";
  ASSERT_TRUE(loaded.retract(rules_));

  epochs_.adopt(loaded.key());
  epochs_.collect(page, changes, 100);
  EXPECT_FALSE(changes.at(101));
  EXPECT_FALSE(epochs_.lagging().contains(3));
}

}  // namespace
}  // namespace steward::site::renewing
