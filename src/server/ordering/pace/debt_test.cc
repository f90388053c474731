#include "server/ordering/pace/debt.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

constexpr Debt::Terms kTermsOfTest{2s, 7s, 4};

TEST(Debt, IsImpatientFromTheBudgetUntilHalfIsRepaid) {
  Debt debt(kTermsOfTest);
  debt.pass(1999ms, 1999ms);
  EXPECT_FALSE(debt.is_impatient());
  debt.pass(60s, 60s);
  EXPECT_EQ(debt.amount(), 2s);
  debt.pass(15s, 0s);
  EXPECT_TRUE(debt.is_impatient());
  debt.pass(1s, 0s);
  EXPECT_EQ(debt.amount(), 1s);
  EXPECT_FALSE(debt.is_impatient());
}

TEST(Debt, AHolderMayBeLateForOneSeventeenthOfTheTime) {
  for (const Duration punctual : {1500ms, 1600ms}) {
    Debt debt(kTermsOfTest);
    for (int i = 0; i < 1000; ++i) debt.pass(punctual + 100ms, 100ms);
    EXPECT_EQ(debt.is_impatient(), punctual < 1600ms);
  }
}

TEST(Debt, NobodyEarnsCreditOrOwesMoreTimeThanHasPassed) {
  Debt debt(kTermsOfTest);
  debt.pass(100s, 0s);
  debt.refund(5s);
  debt.pass(1s, 9s);
  EXPECT_EQ(debt.amount(), 1s);
}

TEST(Debt, ANewHolderBeginsWithoutAny) {
  Debt debt(kTermsOfTest);
  for (int i = 0; i < 8; ++i) {
    debt.exhaust();
    EXPECT_TRUE(debt.is_impatient());
    debt.on_replaced(false);
    EXPECT_FALSE(debt.is_impatient());
    EXPECT_EQ(debt.amount(), 0s);
  }
  EXPECT_EQ(debt.budget(), 2s);
}

TEST(Debt, TheBudgetDoublesWithEachRotationAndHalvesInQuietTimes) {
  Debt debt(kTermsOfTest);
  for (const Duration budget : {2s, 2s, 2s, 2s, 4s, 4s, 4s, 4s, 7s}) {
    EXPECT_EQ(debt.budget(), budget);
    debt.pass(599s, 0s);
    debt.on_replaced(true);
  }
  for (int i = 0; i < 1000; ++i) debt.on_replaced(true);
  for (const Duration budget : {7s, 4s, 2s, 2s}) {
    EXPECT_EQ(debt.budget(), budget);
    debt.pass(600s, 0s);
  }
}

}  // namespace
}  // namespace steward::ordering
