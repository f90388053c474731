#include "server/ordering/pace/offer_credit.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

TEST(OfferCredit, BeginsAtHalfOfTheFirstWindowAndHasALimit) {
  EXPECT_EQ(time_for_offers((16 << 10) - 1, 100ms), 0ms);
  EXPECT_EQ(time_for_offers(16 << 10, 100ms), 400ms);
  EXPECT_EQ(time_for_offers(48 << 10, 100ms), 500ms);
  EXPECT_EQ(time_for_offers(1 << 30, 60s), 11s);
}

TEST(OfferCredit, IsRepaidOnlyAfterTheDebtAndAtItsRate) {
  OfferCredit credit;
  Debt debt({2s, 2s});
  EXPECT_EQ(credit.forgive(500ms, 400ms), 400ms);
  debt.pass(100ms, 100ms);
  credit.repay(1600ms, debt);
  debt.pass(1600ms, 0ms);
  EXPECT_EQ(credit.forgive(500ms, 400ms), 0ms);
  credit.repay(1600ms, debt);
  EXPECT_EQ(credit.forgive(500ms, 400ms), 100ms);
}

}  // namespace
}  // namespace steward::ordering
