#include "cli/status/readmission_status.h"

#include <gtest/gtest.h>

#include "cli/status/testing/connected_sites.h"
#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

constexpr const char* kReadmitB = "run `steward cluster readmit --site b`";

void put_in_quarantine(wire::StatusReply& status, bool needs_readmission = true) {
  status.set_silent("is in quarantine");
  status.mutable_quarantine()->set_needs_readmission(needs_readmission);
}

TEST(ReadmissionStatus, ASiteNeedsTheCommandOnceItsOtherServersAreNoQuorum) {
  ConnectedSites cluster;
  put_in_quarantine(cluster.statuses[{1, 0}]);
  EXPECT_FALSE(cluster.says("readmit"));
  put_in_quarantine(cluster.statuses[{1, 1}], false);
  EXPECT_FALSE(cluster.says("readmit")) << "the site may be new";
  put_in_quarantine(cluster.statuses[{1, 1}]);
  EXPECT_TRUE(cluster.says(kReadmitB));
  EXPECT_EQ(cluster.health().to_readmit, std::set<SiteId>{1});
}

TEST(ReadmissionStatus, WithoutQuarantineTooManyRecoveringServersNeedItToo) {
  ConnectedSites cluster;
  cluster.statuses[{1, 0}].set_silent("has forgotten what it promised, and learns");
  EXPECT_FALSE(cluster.says("readmit"));
  cluster.statuses[{1, 3}].set_silent("has forgotten what it promised, and learns");
  EXPECT_TRUE(cluster.says(kReadmitB));

  cluster.config.site_faults = 0;
  EXPECT_TRUE(cluster.says("Replace the cluster"));
  EXPECT_TRUE(cluster.health().to_readmit.empty());
}

TEST(ReadmissionStatus, AServerThatAWorkingSiteNeverConfirmsNeedsIt) {
  ConnectedSites cluster;
  wire::StatusReply& asking = cluster.statuses[{1, 2}];
  asking.set_silent("asks the others of its site whether they know better");
  EXPECT_FALSE(cluster.says("readmit"));
  wire::add_counter(asking, runtime::counters::kNotVotingMs, 40'000);
  EXPECT_TRUE(cluster.says("the recovery of <1.2> is overdue"));
  EXPECT_TRUE(cluster.says(kReadmitB));

  asking.set_silent("repairs its damaged records");
  EXPECT_FALSE(cluster.says("readmit"));
  asking.set_silent("asks the others of its site whether they know better");
  cluster.statuses.erase({1, 0});
  EXPECT_FALSE(cluster.says("readmit")) << "it only lacks its peers";
  put_in_quarantine(asking);
  EXPECT_TRUE(cluster.says(kReadmitB)) << "a new epoch lets it complete the quorum";
}

TEST(ReadmissionStatus, NoReadmissionIsOfferedThatNobodyCouldOrder) {
  ConnectedSites cluster;
  std::erase_if(cluster.statuses, [](const auto& entry) { return entry.first.site == 2; });
  for (ServerIndex i = 0; i < 4; ++i) put_in_quarantine(cluster.statuses[{1, i}]);
  EXPECT_TRUE(cluster.says("bring the others back first"));
  EXPECT_FALSE(cluster.says("run `"));
}

TEST(ReadmissionStatus, ARevivalNeedsAllSitesAndTheCopiesOfAQuorum) {
  ConnectedSites cluster;
  for (auto& [id, status] : cluster.statuses) put_in_quarantine(status);
  for (SiteId site = 0; site < 2; ++site) {
    EXPECT_FALSE(cluster.says("run `"));
    for (ServerIndex i = 0; i < 3; ++i)
      cluster.statuses[{site, i}].mutable_quarantine()->set_run(1);
  }
  EXPECT_TRUE(cluster.says("run `steward cluster revive --copies-are-complete`"));
  EXPECT_TRUE(cluster.health().to_readmit.empty());

  std::erase_if(cluster.statuses, [](const auto& entry) { return entry.first.site == 2; });
  for (auto& [id, status] : cluster.statuses) status.mutable_wait()->add_sites(2);
  EXPECT_TRUE(cluster.says("too few servers of site c answer"));
  EXPECT_TRUE(cluster.says("a cluster with new keys"));
  EXPECT_FALSE(cluster.says("run `"));
}

TEST(ReadmissionStatus, ARevivalThatReachedOnlySomeSitesIsOfferedAgain) {
  ConnectedSites cluster;
  for (auto& [id, status] : cluster.statuses) status.set_silent("waits");
  for (ServerIndex i = 0; i < 4; ++i) {
    wire::StatusReply& status = cluster.statuses[{2, i}];
    put_in_quarantine(status);
    status.mutable_quarantine()->set_run(1);
  }
  EXPECT_TRUE(cluster.says("run `steward cluster revive"));
}

TEST(ReadmissionStatus, RenewedSharesMayNeedADirectoryForNewKeys) {
  ConnectedSites cluster;
  for (ServerIndex i = 0; i < 4; ++i) put_in_quarantine(cluster.statuses[{1, i}]);
  EXPECT_FALSE(cluster.says("--out"));
  for (ServerIndex i = 0; i < 4; ++i) cluster.statuses[{1, i}].set_own_share_epoch(1);
  EXPECT_TRUE(cluster.says("readmit --site b` with --out DIRECTORY"));
}

TEST(ReadmissionStatus, AQuarantineOutlastsAChangeUnlessAQuorumOfPeersCanEndIt) {
  ConnectedSites cluster;
  const auto says = [&cluster](const char* part) {
    epochs::Epoch epoch = epoch_of(cluster.config);
    epoch.number = 1;
    const auto why = why_quarantine_lasts(epoch, cluster.statuses, 1);
    return why && why->find(named(part)) != std::string::npos;
  };
  put_in_quarantine(cluster.statuses[{1, 0}]);
  put_in_quarantine(cluster.statuses[{1, 1}]);
  EXPECT_FALSE(says("")) << "they have yet to enter the epoch";
  cluster.statuses[{1, 0}].set_epoch(1);
  EXPECT_FALSE(says("")) << "the other three may free it";
  cluster.statuses[{1, 1}].set_epoch(1);
  EXPECT_TRUE(says("the quarantine of <1.0> and <1.1> has not ended"));
  EXPECT_TRUE(says(kReadmitB));

  cluster.statuses.erase({1, 1});
  cluster.statuses[{1, 0}].mutable_wait()->add_sites(99);
  EXPECT_TRUE(says("keep all servers of the site running"));
  cluster.statuses[{1, 0}].mutable_wait()->add_sites(2);
  EXPECT_TRUE(says("`steward gone --site c`"));
  cluster.statuses.erase({1, 0});
  EXPECT_FALSE(says("")) << "servers that have not started are waited for";
}

}  // namespace
}  // namespace steward::cli
