#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "cli/status/health.h"
#include "cli/status/testing/named_servers.h"
#include "cli/status/testing/server_reports.h"

namespace steward::cli {
namespace {

class TrustedHealth : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  TrustedHealth() {
    SiteConfig& site = config_.sites.emplace_back();
    site.name = "a";
    site.protocol = LocalProtocol::kTrusted;
    site.servers.resize(3);
    site.executors.resize(3);
    site.executor_faults = 1;
    config_.site_faults = 0;
    statuses_ = all_well(config_);
    for (ServerIndex node = 0; node < 3; ++node) statuses_.at({0, node}).clear_state_digest();
  }

  Health health() const { return judge(epoch_of(config_), statuses_); }

  void accuse(ServerIndex accuser, ServerIndex accused) {
    wire::Evidence& evidence = *statuses_.at({0, accuser}).add_evidence();
    evidence.set_server(accused);
    evidence.set_offence(wire::OFFENCE_WRONG_STATE);
  }

  ClusterConfig config_;
  Statuses statuses_;
};

TEST_F(TrustedHealth, EachRoleHasItsOwnMargin) {
  EXPECT_EQ(texts_of(health().problems), Lines{});
  EXPECT_EQ(health().can_lose,
            "It can still lose servers: 1 more of a's trusted nodes, 1 more of a's executors, and "
            "no site.");
  statuses_.erase({0, 5});
  EXPECT_EQ(health().can_lose,
            "It can still lose servers: 1 more of a's trusted nodes (none of a's executors), and "
            "no site.");
  statuses_.erase({0, 2});
  EXPECT_TRUE(health().healthy);
  EXPECT_EQ(health().can_lose, "It can still lose no server (none of a), and no site.");
}

TEST_F(TrustedHealth, ExecutorsDoNotMakeUpForTrustedNodes) {
  statuses_.erase({0, 1});
  statuses_.erase({0, 2});
  EXPECT_FALSE(health().healthy);
  EXPECT_EQ(health().problems.back().text, "site a cannot order updates: too few trusted nodes");
}

TEST_F(TrustedHealth, AnExecutorCountsOnlyIfItHearsATrustedNode) {
  cut(statuses_, [](ServerId one, ServerId other) { return one.server > 3 && other.server < 3; });
  EXPECT_FALSE(health().healthy);
  EXPECT_EQ(health().problems.back().text,
            "site a cannot execute updates: fewer than 2 of its executors have the state and hear "
            "a trusted node");
}

TEST_F(TrustedHealth, AnExecutorThatFetchesTheStateDoesNotCount) {
  statuses_.at({0, 3}).mutable_transfer()->set_sequence(128);
  EXPECT_TRUE(health().healthy);
  EXPECT_NE(health().can_lose.find("none of a's executors"), std::string::npos);
  statuses_.at({0, 4}).mutable_transfer()->set_sequence(128);
  EXPECT_FALSE(health().healthy);
}

TEST_F(TrustedHealth, OneTrustedNodeIsBelievedAndOneExecutorIsNot) {
  accuse(3, 4);
  statuses_.at({0, 3}).set_local_view(7);
  statuses_.at({0, 3}).set_wide_view(7);
  stand_still(statuses_, {0, 3});
  EXPECT_TRUE(health().healthy);
  EXPECT_EQ(texts_of(health().problems), Lines{});
  EXPECT_EQ(leader_site(epoch_of(config_), statuses_).view, 0U);
  accuse(0, 3);
  ASSERT_EQ(health().problems.size(), 1U);
  EXPECT_TRUE(health().problems[0].text.starts_with(named("server <0.3> is faulty")));
}

TEST_F(TrustedHealth, OnlyTheStatesOfExecutorsAreCompared) {
  statuses_.at({0, 4}).set_state_digest("other");
  EXPECT_EQ(texts_of(health().problems),
            Lines{named(
                "server <0.4> holds another state than 2 others at sequence 7; replace it: steward "
                "cluster replace-server --server {0.4} --address HOST:PORT --out DIRECTORY")});
}

}  // namespace
}  // namespace steward::cli
