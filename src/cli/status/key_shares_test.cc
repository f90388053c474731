#include "cli/status/key_shares.h"

#include <gtest/gtest.h>

namespace steward::cli {
namespace {

Statuses four_with_shares(std::uint64_t epoch, std::uint64_t renewed) {
  Statuses statuses;
  for (ServerIndex server = 0; server < 4; ++server) {
    wire::StatusReply& status = statuses[{0, server}];
    status.set_share_epoch(epoch);
    status.set_own_share_epoch(epoch);
    status.set_renewed_epoch(renewed);
    status.set_own_renewed_epoch(renewed);
    status.set_refresh_phase("idle");
  }
  return statuses;
}

TEST(KeyShares, ADealTakenBackIsNoRenewal) {
  const Statuses statuses = four_with_shares(2, 1);
  EXPECT_EQ(renewals_of(statuses, 1).epoch, 2U);
  EXPECT_EQ(renewals_of(statuses, 1).renewed, 1U);
  EXPECT_TRUE(renewed_after(statuses, 1).empty());
  EXPECT_EQ(renewed_after(statuses, 0).size(), 4U);
}

TEST(KeyShares, ALiarSpeaksForItselfAlone) {
  Statuses statuses = four_with_shares(1, 1);
  statuses[{0, 3}] = four_with_shares(9, 9).at({0, 3});
  statuses[{0, 3}].set_refresh_phase("dealing");
  EXPECT_EQ(renewals_of(statuses, 1).renewed, 1U);
  EXPECT_EQ(renewals_of(statuses, 1).phase, "idle");
  EXPECT_EQ(renewed_after(statuses, 1).size(), 1U);
  statuses[{0, 2}].set_refresh_phase("offering");
  EXPECT_EQ(renewals_of(statuses, 1).phase, "dealing");
}

}  // namespace
}  // namespace steward::cli
