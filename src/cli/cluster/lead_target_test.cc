#include "cli/cluster/lead_target.h"

#include <gtest/gtest.h>

#include <string>

#include "cli/status/testing/named_servers.h"
#include "common/features.h"

namespace steward::cli {
namespace {

// Sites a to c have four PBFT servers each, which all hear each other.
class LeadTargets : public testing::Test {
 protected:
  LeadTargets() {
    config_.site_faults = 1;
    for (const char* name : {"a", "b", "c"}) {
      config_.sites.emplace_back().name = name;
      config_.sites.back().servers.resize(4);
    }
    for (std::uint32_t own = 0; own < 12; ++own) {
      wire::StatusReply& status = statuses_[{own / 4, own % 4}];
      status.set_rules(kNewestRules);
      status.set_sequence(10'000);
      for (std::uint32_t other = 0; other < 12; ++other) {
        if (other == own) continue;
        wire::PeerStatus& peer = *status.add_peers();
        peer.set_site(other / 4);
        peer.set_server(other % 4);
        peer.set_connected(true);
        peer.set_hears(true);
      }
    }
  }

  testing::AssertionResult is_refused(const LeadTarget& target, const std::string& words) const {
    const Status status = check_can_lead(epoch_of(config_), statuses_, target);
    if (status) return testing::AssertionFailure() << "it can lead";
    const std::string& message = status.error().message;
    return testing::AssertionResult(message.find(words) != std::string::npos) << message;
  }
  bool leads(const LeadTarget& target) const {
    return holder_of_role(epoch_of(config_), statuses_, target) == target;
  }

  ClusterConfig config_;
  Statuses statuses_;
};

TEST_F(LeadTargets, OnlyAQuorumInAnInstalledViewMakesAHolder) {
  for (const ServerIndex server : {0U, 1U, 2U}) {
    EXPECT_FALSE(leads({1, 2}) || leads({2}));
    statuses_[{1, server}].set_local_leader(2);
    for (const SiteId site : {1U, 2U}) statuses_[{site, server}].set_leader_site(2);
  }
  EXPECT_TRUE(leads({1, 2}) && leads({2}));
  statuses_[{1, 0}].set_local_changing(true);
  statuses_[{2, 0}].set_wide_changing(true);
  EXPECT_FALSE(leads({1, 2}) || leads({2}));
}

TEST_F(LeadTargets, EachObstacleOfAServerIsNamed) {
  EXPECT_FALSE(is_refused({1, 2}, ""));
  statuses_[{1, 2}].clear_peers();
  EXPECT_TRUE(is_refused({1, 2}, "in no quorum"));
  statuses_[{1, 2}].set_sequence(1);
  EXPECT_TRUE(is_refused({1, 2}, "is behind"));
  statuses_[{1, 2}].set_silent("waits");
  EXPECT_TRUE(is_refused({1, 2}, "does not vote, because it waits"));
  statuses_.erase({1, 2});
  statuses_[{1, 0}].add_evidence()->set_server(2);
  EXPECT_TRUE(is_refused({1, 2}, "does not answer"));
  statuses_[{1, 1}].add_evidence()->set_server(2);
  EXPECT_TRUE(is_refused({1, 2}, "convicted"));
}

TEST_F(LeadTargets, EachObstacleOfASiteIsNamed) {
  statuses_[{1, 0}].mutable_pace()->set_is_site_unfit(true);
  EXPECT_FALSE(is_refused({1}, ""));
  statuses_[{1, 1}].mutable_pace()->set_is_site_unfit(true);
  EXPECT_TRUE(is_refused({1}, "too slow"));
  for (const ServerIndex server : {0U, 1U, 2U}) statuses_[{1, server}].set_sequence(1);
  EXPECT_TRUE(is_refused({1}, "is behind"));
  for (const ServerIndex server : {0U, 1U}) statuses_.erase({1, server});
  EXPECT_TRUE(is_refused({1}, "too few"));
  for (const ServerIndex server : {2U, 3U}) statuses_.erase({1, server});
  EXPECT_TRUE(is_refused({1}, "none of its servers answers"));
}

TEST_F(LeadTargets, TheLeadStaysUntilTheUpgradeIsFinished) {
  const epochs::Epoch epoch = begun_at_version(8, epoch_of(config_));
  EXPECT_TRUE(check_can_lead(epoch, statuses_, {1}));
  for (auto& [id, status] : statuses_) status.set_rules(8);
  const Status refused = check_can_lead(epoch, statuses_, {1});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.starts_with("the upgrade to cluster version"));
}

}  // namespace
}  // namespace steward::cli
