#include "server/ordering/pace/slow_holders.h"

#include <gtest/gtest.h>

namespace steward::ordering {
namespace {

TEST(SlowHolders, CountsEachHolderOfEachRoleSeparately) {
  SlowHolders holders;
  holders.count(wire::ROLE_LINK, 1, 2, 3);
  holders.count(wire::ROLE_LEADER, 1, 2);
  holders.count(wire::ROLE_LINK, 1, 2, 3);
  wire::PaceStatus status;
  holders.add_status(status);
  ASSERT_EQ(status.replaced_size(), 2);
  EXPECT_EQ(status.replaced(0).times(), 1U);
  const wire::SlowHolder& link = status.replaced(1);
  EXPECT_EQ(std::tuple(link.role(), link.site(), link.server(), link.peer(), link.times()),
            std::tuple(wire::ROLE_LINK, 1U, 2U, 3U, 2U));
}

TEST(SlowHolders, ADebtIsReportedInMicroseconds) {
  Debt debt({2s, 8s});
  debt.pass(5ms, 5ms);
  wire::PaceStatus status;
  add_debt(wire::ROLE_LEADER_SITE, 3, debt, status);
  const wire::RoleDebt& out = status.debts().at(0);
  EXPECT_EQ(std::tuple(out.role(), out.site(), out.debt_us(), out.budget_us()),
            std::tuple(wire::ROLE_LEADER_SITE, 3U, 5000U, 2'000'000U));
}

}  // namespace
}  // namespace steward::ordering
