#include "cli/status/slowness.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "cli/client/presentable.h"
#include "cli/status/testing/named_servers.h"

namespace steward::cli {
namespace {

// Sites a to d have four PBFT servers each.
class Slowness : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  Slowness() {
    config_.site_faults = 1;
    for (const char* name : {"a", "b", "c", "d"}) {
      config_.sites.emplace_back().name = name;
      config_.sites.back().servers.resize(4);
    }
  }

  // `holder` gives the site and the server of a wire::SlowHolder.
  void count(const std::vector<ServerId>& claimants, wire::Role role, ServerId holder,
             std::uint64_t times, ServerIndex peer = 0) {
    for (const ServerId id : claimants) {
      wire::SlowHolder& one = *statuses_[id].mutable_pace()->add_replaced();
      one.set_role(role);
      one.set_site(holder.site);
      one.set_server(holder.server);
      one.set_peer(peer);
      one.set_times(times);
    }
  }
  void charge(const std::vector<ServerId>& claimants, wire::Role role, SiteId site,
              std::uint64_t debt_us, std::uint64_t budget_us = 1000) {
    for (const ServerId id : claimants) {
      wire::RoleDebt& one = *statuses_[id].mutable_pace()->add_debts();
      one.set_role(role);
      one.set_site(site);
      one.set_debt_us(debt_us);
      one.set_budget_us(budget_us);
    }
  }
  Lines lines() {
    for (auto& [id, status] : statuses_) make_presentable(config_, id, status);
    return describe_slowness(epoch_of(config_), statuses_);
  }

  ClusterConfig config_;
  Statuses statuses_;
};

TEST_F(Slowness, ACountIsBelievedAsFarAsACorrectServerConfirmsIt) {
  count({{0, 3}, {0, 3}, {1, 0}}, wire::ROLE_LEADER, {0, 1}, 900);
  EXPECT_EQ(lines(), Lines{}) << "a repetition and another site confirm nothing";
  count({{0, 0}}, wire::ROLE_LEADER, {0, 1}, 1);
  EXPECT_EQ(lines(), Lines{named("leader <0.1> of site a was replaced once for being slow")});
  count({{0, 2}}, wire::ROLE_LEADER, {0, 1}, 3);
  EXPECT_EQ(lines(), Lines{named("leader <0.1> of site a was replaced 3 times for being slow")});
}

TEST_F(Slowness, OneTrustedNodeIsBelievedAndNoExecutor) {
  SiteConfig& site = config_.sites[1];
  site.protocol = LocalProtocol::kTrusted;
  site.servers.resize(3);
  site.executors.resize(3);
  count({{1, 3}, {1, 4}, {1, 5}}, wire::ROLE_LEADER, {1, 0}, 5);
  count({{1, 1}}, wire::ROLE_LEADER, {1, 4}, 5);
  EXPECT_EQ(lines(), Lines{});
  count({{1, 1}}, wire::ROLE_LEADER, {1, 0}, 1);
  EXPECT_EQ(lines(), Lines{named("leader <1.0> of site b was replaced once for being slow")});
}

TEST_F(Slowness, ALinkNamesBothEnds) {
  count({{1, 0}, {1, 1}}, wire::ROLE_LINK, {2, 3}, 2, 1);
  EXPECT_EQ(lines(), Lines{named("the link from <1.3> in b to <2.1> in c was replaced 2 times for "
                                 "being slow; either end may be at fault")});
}

TEST_F(Slowness, OneByzantineSiteCannotAccuseTheLeaderSite) {
  config_.wide = WideProtocol::kPbft;
  count({{1, 0}, {1, 1}, {1, 2}, {2, 0}}, wire::ROLE_LEADER_SITE, {0, 0}, 7);
  EXPECT_EQ(lines(), Lines{});
  count({{2, 1}}, wire::ROLE_LEADER_SITE, {0, 0}, 1);
  EXPECT_EQ(lines(), Lines{"leader site a was replaced once for being slow"});
}

TEST_F(Slowness, ADebtIsShownFromHalfOfTheBudget) {
  charge({{0, 0}, {0, 1}}, wire::ROLE_LEADER, 0, 499);
  charge({{0, 3}, {0, 3}}, wire::ROLE_LEADER, 0, 1000);
  charge({{0, 3}}, wire::ROLE_LINK, 2, 1000);
  EXPECT_EQ(lines(), Lines{});
  charge({{0, 0}}, wire::ROLE_LINK, 2, 500);
  EXPECT_EQ(lines(), Lines{"the link from a to c has been slow, and has used 50% of its budget"});
}

TEST_F(Slowness, DetoursAndUnfitSitesNeedACorrectWitness) {
  const auto after_claim_of = [this](ServerId id) {
    wire::PaceStatus& pace = *statuses_[id].mutable_pace();
    pace.set_is_site_unfit(true);
    for (const SiteId to : {2U, 2U, id.site, 4U}) pace.add_detoured_sites(to);
    make_presentable(config_, id, statuses_[id]);
    return describe_detours_and_fitness(config_, statuses_);
  };
  EXPECT_EQ(after_claim_of({0, 3}), "");
  EXPECT_EQ(after_claim_of({1, 3}), "");
  EXPECT_EQ(after_claim_of({0, 1}),
            "site a sends to c through another site; check the network between them\n"
            "site a is too slow or too badly connected to lead; check its disks, load and links\n");
}

TEST_F(Slowness, ImpossibleClaimsAreDropped) {
  const std::vector<ServerId> liar = {{0, 3}};
  count(liar, wire::ROLE_LEADER, {0, 4}, 1);
  count(liar, wire::ROLE_LEADER, {0, 0}, 0);
  count(liar, wire::ROLE_LEADER, {0, 1}, ~0ULL);
  count(liar, wire::ROLE_LINK, {0, 0}, 1);
  count(liar, wire::ROLE_LINK, {1, 0}, 1, 4);
  count(liar, wire::ROLE_LINK, {4, 0}, 1);
  count(liar, wire::ROLE_LEADER_SITE, {4, 0}, 1);
  // NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): a peer can send any number.
  count(liar, static_cast<wire::Role>(3), {1, 0}, 1);
  charge(liar, wire::ROLE_LEADER, 0, 0, 0);
  charge(liar, wire::ROLE_LINK, 1, 1001);
  charge(liar, wire::ROLE_LINK, 2, ~0ULL, ~0ULL);
  charge(liar, wire::ROLE_LINK, 4, 1);
  statuses_.at(liar[0]).mutable_pace()->set_beat_us(~0ULL);
  EXPECT_EQ(lines(), Lines{});
  EXPECT_EQ(statuses_.at(liar[0]).pace().ByteSizeLong(), 0U);
}

TEST_F(Slowness, FieldsThatARoleDoesNotUseMakeNoFurtherClaims) {
  for (ServerIndex unused = 0; unused < 4; ++unused) {
    count({{0, 3}}, wire::ROLE_LEADER, {unused, 1}, 1, unused);
    count({{0, 3}}, wire::ROLE_LEADER_SITE, {1, unused}, 1, unused);
    charge({{0, 3}}, wire::ROLE_LEADER, unused, 1000);
  }
  EXPECT_EQ(lines(), Lines{});
  EXPECT_EQ(statuses_.at({0, 3}).pace().replaced_size(), 2);
  EXPECT_EQ(statuses_.at({0, 3}).pace().debts_size(), 1);
}

TEST_F(Slowness, OnlyTheMostFrequentHaveALine) {
  for (std::uint32_t i = 0; i < 32; ++i) {
    count({{0, 0}, {0, 1}}, wire::ROLE_LINK, {1 + i / 16, i / 4 % 4}, 1 + i, i % 4);
  }
  const Lines all = lines();
  ASSERT_EQ(all.size(), kMostReplacementLines + 1);
  EXPECT_TRUE(all.front().starts_with(
      named("the link from <0.3> in a to <2.3> in c was replaced 32 times")));
  EXPECT_EQ(all.back(), "`steward status --json` lists all 32 that were replaced");
}

}  // namespace
}  // namespace steward::cli
