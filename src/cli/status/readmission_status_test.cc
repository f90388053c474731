#include "cli/status/readmission_status.h"

#include <gtest/gtest.h>

#include "cli/status/testing/connected_sites.h"
#include "server/runtime/counters.h"
#include "wire/founding_advice.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

constexpr const char* kReadmitB = "run `steward cluster readmit --site b`";

void put_in_quarantine(wire::StatusReply& status,
                       wire::QuarantineReason reason = wire::QUARANTINE_EMPTY) {
  status.set_silent("is in quarantine");
  status.mutable_quarantine()->set_reason(reason);
  if (reason == wire::QUARANTINE_EMPTY) status.clear_sequence();
}

void make_unused(wire::StatusReply& status) {
  put_in_quarantine(status);
  status.mutable_quarantine()->set_awaits_founding(true);
}

TEST(ReadmissionStatus, UnusedStoresGetOnlyTheAdviceOfTheFounding) {
  ConnectedSites cluster;
  for (auto& [id, status] : cluster.statuses) make_unused(status);
  EXPECT_FALSE(cluster.health().healthy);
  ASSERT_EQ(cluster.health().problems.size(), 1U);
  EXPECT_TRUE(cluster.says("run `steward cluster found`"));
  EXPECT_TRUE(cluster.health().problems[0].text.ends_with(wire::kFoundingAdvice));
  cluster.statuses.erase({1, 2});
  EXPECT_TRUE(cluster.says("site b: 3 of 4 servers answer"));
  EXPECT_TRUE(cluster.says("run `steward cluster found`"));
}

TEST(ReadmissionStatus, AClusterWithAChainIsNeverFoundedAgain) {
  ConnectedSites cluster(1);
  for (auto& [id, status] : cluster.statuses) make_unused(status);
  epochs::Epoch epoch = epoch_of(cluster.config);
  epoch.number = 1;
  const Problem last = judge(epoch, cluster.statuses).problems.back();
  EXPECT_EQ(last.code, "cluster_stopped");
  EXPECT_NE(last.text.find("take your last backup"), std::string::npos);
}

TEST(ReadmissionStatus, ExecutorsWithDataShowThatTheClusterHasRun) {
  ConnectedSites cluster(1, LocalProtocol::kTrusted, 3);
  cluster.config.sites[0].executors.resize(3);
  cluster.config.sites[0].executor_faults = 1;
  cluster.statuses = connected_statuses(cluster.config, {});
  for (ServerIndex i = 0; i < 3; ++i) make_unused(cluster.statuses[{0, i}]);
  EXPECT_TRUE(cluster.says("cluster found"));
  for (ServerIndex i = 3; i < 6; ++i) cluster.statuses[{0, i}].set_sequence(7);
  EXPECT_FALSE(cluster.says("cluster found"));
  EXPECT_TRUE(cluster.says("--allow-stale"));
}

TEST(ReadmissionStatus, ThreeEmptyDisksOfFourLeaveTheRescueOfTheFourth) {
  ConnectedSites cluster(1);
  for (ServerIndex i = 0; i < 3; ++i) make_unused(cluster.statuses[{0, i}]);
  EXPECT_FALSE(cluster.health().healthy);
  EXPECT_TRUE(cluster.says("Erase nothing, and find the original disks"));
  EXPECT_TRUE(cluster.says("stop server <0.3>, which reports the newest state"));
  EXPECT_TRUE(cluster.says("steward backup --data"));
  for (const char* wrong : {"cluster found", "cluster readmit", "steward gone", "--snapshot"}) {
    EXPECT_FALSE(cluster.says(wrong)) << wrong;
  }
}

TEST(ReadmissionStatus, CopiesOnAllMachinesLeaveASnapshot) {
  ConnectedSites cluster;
  for (auto& [id, status] : cluster.statuses) put_in_quarantine(status, wire::QUARANTINE_RESTORED);
  EXPECT_TRUE(cluster.says("`steward backup --snapshot DIR --allow-stale`"));
  EXPECT_TRUE(cluster.says("a cluster with new keys"));
  EXPECT_FALSE(cluster.says("--data"));
  EXPECT_TRUE(cluster.health().to_readmit.empty());

  cluster.statuses[{2, 1}].set_sequence(9);
  EXPECT_TRUE(cluster.says("--allow-stale`, or stop server <2.1>")) << "that server may lie";
}

TEST(ReadmissionStatus, ASiteNeedsTheCommandOnceItsOtherServersAreNoQuorum) {
  ConnectedSites cluster;
  put_in_quarantine(cluster.statuses[{1, 0}]);
  EXPECT_FALSE(cluster.says("readmit"));
  cluster.statuses[{1, 3}].set_silent("has forgotten what it promised, and learns");
  EXPECT_TRUE(cluster.says(kReadmitB));
  EXPECT_EQ(cluster.health().to_readmit, std::set<SiteId>{1});

  cluster.config.site_faults = 0;
  EXPECT_TRUE(cluster.says("run `steward cluster replace-site --site b"));
  EXPECT_TRUE(cluster.health().to_readmit.empty());
}

TEST(ReadmissionStatus, ARecoveryNamesTheWitnessThatItLacks) {
  ConnectedSites cluster;
  put_in_quarantine(cluster.statuses[{1, 0}]);
  cluster.statuses.erase({1, 2});
  EXPECT_TRUE(cluster.says("<1.0> cannot recover without <1.2>; start what is down"));
  EXPECT_TRUE(cluster.says(std::string("lost for good, ") + kReadmitB));
  cluster.statuses.erase({1, 3});
  EXPECT_TRUE(cluster.says("start a quorum of the site's servers, and run"));

  ConnectedSites alone(1);
  put_in_quarantine(alone.statuses[{0, 0}]);
  alone.statuses.erase({0, 2});
  EXPECT_TRUE(alone.says("lost for good, erase nothing, and replace the cluster"));
}

TEST(ReadmissionStatus, AnOutvotedServerIsRescuedAndNotReadmitted) {
  ConnectedSites cluster(1);
  put_in_quarantine(cluster.statuses[{0, 1}], wire::QUARANTINE_OUTVOTED);
  wire::add_counter(cluster.statuses[{0, 1}], runtime::counters::kNotVotingMs, 900'000);
  EXPECT_TRUE(cluster.says("server <0.1> says that its peers vote on older copies"));
  EXPECT_FALSE(cluster.says("readmit"));
  EXPECT_TRUE(cluster.health().healthy) << "one server may lie";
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
}

TEST(ReadmissionStatus, TwoCopiesThatWaitBesideARecoveryNeedTheCommand) {
  ConnectedSites cluster;
  for (const ServerIndex copy : {0U, 1U}) {
    cluster.statuses[{1, copy}].set_silent("asks the others of its site whether they know better");
    wire::add_counter(cluster.statuses[{1, copy}], runtime::counters::kNotVotingMs, 40'000);
  }
  EXPECT_FALSE(cluster.says("readmit")) << "nothing shows a loss, so the network may be at fault";
  cluster.statuses[{1, 3}].set_silent("has forgotten what it promised, and learns");
  EXPECT_TRUE(cluster.says(kReadmitB));
}

TEST(ReadmissionStatus, NoReadmissionIsOfferedThatNobodyCouldOrder) {
  ConnectedSites cluster;
  cluster.stop_site(2);
  for (ServerIndex i = 0; i < 4; ++i) put_in_quarantine(cluster.statuses[{1, i}]);
  EXPECT_TRUE(cluster.says("bring the others back first"));
  EXPECT_FALSE(cluster.says("run `"));
}

TEST(ReadmissionStatus, RenewedSharesMayNeedADirectoryForNewKeys) {
  ConnectedSites cluster;
  for (ServerIndex i = 0; i < 4; ++i) put_in_quarantine(cluster.statuses[{1, i}]);
  EXPECT_FALSE(cluster.says("--out"));
  for (ServerIndex i = 0; i < 4; ++i) cluster.statuses[{1, i}].set_own_share_epoch(1);
  EXPECT_TRUE(cluster.says("readmit --site b` with --out DIRECTORY"));
}

}  // namespace
}  // namespace steward::cli
