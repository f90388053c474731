#include "cli/status/recovery_status.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "cli/status/testing/connected_sites.h"
#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

bool says(const Problems& lines, const std::vector<std::string>& parts) {
  return std::ranges::equal(lines, parts, [](const Problem& line, const std::string& part) {
    return line.text.find(part) != std::string::npos;
  });
}

void set_time_waited(wire::StatusReply& status, std::uint64_t seconds) {
  status.clear_counters();
  wire::add_counter(status, runtime::counters::kNotVotingMs, 1000 * seconds);
}

// Site "a" has restarted, and so many of its servers wait.
void await_sites(ConnectedSites& cluster, const std::vector<SiteId>& sites,
                 ServerIndex servers = 4) {
  for (ServerIndex i = 0; i < servers; ++i) {
    wire::StatusReply& status = cluster.statuses[{0, i}];
    status.set_site_silence(wire::SITE_ASKS);
    status.mutable_wait()->mutable_sites()->Assign(sites.begin(), sites.end());
    set_time_waited(status, 60);
  }
}

TEST(RecoveryStatus, AWaitingSiteIsShownWithTheCommandAndWhatItAttests) {
  ConnectedSites cluster;
  cluster.stop_site(2);
  await_sites(cluster, {2}, 1);
  EXPECT_FALSE(cluster.says("waits for site")) << "one server may lie";
  await_sites(cluster, {2}, 2);
  EXPECT_TRUE(cluster.says("`steward gone --site c`, by which you attest that no waiting server"));
  set_time_waited(cluster.statuses[{0, 1}], 2);
  EXPECT_TRUE(cluster.says("site a waits for site c: start or reconnect"));
  EXPECT_FALSE(cluster.says("steward gone")) << "a correct server may have only just started";
}

TEST(RecoveryStatus, ASiteThatRunsIsGoneOnlyIfItHasLostState) {
  ConnectedSites cluster;
  await_sites(cluster, {2});
  EXPECT_TRUE(cluster.says("site a waits for site c: that site runs"));
  EXPECT_FALSE(cluster.says("steward gone"));
  for (ServerIndex i = 0; i < 2; ++i) cluster.statuses[{2, i}].mutable_quarantine();
  EXPECT_TRUE(cluster.says("`steward gone --site c`"));
  for (ServerIndex i = 0; i < 2; ++i) cluster.statuses[{1, i}].mutable_quarantine();
  EXPECT_TRUE(cluster.says("the cluster has stopped"));
  EXPECT_FALSE(cluster.says("steward gone"));
}

TEST(RecoveryStatus, NoStatementReplacesAQuorumOfSites) {
  ConnectedSites cluster;
  cluster.stop_site(2);
  await_sites(cluster, {2});
  for (ServerIndex i = 0; i < 2; ++i) cluster.statuses[{1, i}].set_site_silence(wire::SITE_LEARNS);
  EXPECT_FALSE(cluster.says("steward gone")) << "the only other site is contradicted";
  cluster.stop_site(1);
  await_sites(cluster, {1, 2});
  EXPECT_TRUE(cluster.says("site a waits for site b"));
  EXPECT_FALSE(cluster.says("steward gone"));

  ConnectedSites four(4);
  four.stop_site(3);
  await_sites(four, {3});
  four.config.wide = WideProtocol::kSteward;
  EXPECT_TRUE(four.says("`steward gone --site d`"));
  four.config.wide = WideProtocol::kPbft;
  EXPECT_FALSE(four.says("steward gone"));
}

TEST(RecoveryStatus, OnlyAServerThatCannotConfirmOthersCanBeDeclaredGone) {
  ConnectedSites cluster(1, LocalProtocol::kPaxos, 3);
  constexpr const char* kCommand = "`steward gone --server {0.2}`, by which you attest";
  wire::StatusReply& waiting = cluster.statuses[{0, 0}];
  waiting.mutable_wait()->add_servers(2);
  set_time_waited(waiting, 60);
  EXPECT_FALSE(cluster.says("is awaited"));
  cluster.statuses[{0, 2}].set_silent("has forgotten what it promised, and learns");
  EXPECT_TRUE(cluster.says(kCommand));
  cluster.statuses[{0, 2}].set_silent("is in quarantine");
  cluster.statuses[{0, 2}].mutable_quarantine();
  EXPECT_TRUE(cluster.says(kCommand));
  cluster.statuses.erase({0, 2});
  EXPECT_TRUE(cluster.says(kCommand));

  set_time_waited(waiting, 2);
  EXPECT_TRUE(cluster.says("server <0.2> is awaited by [0.0]: start"));
  EXPECT_FALSE(cluster.says("steward gone"));
  set_time_waited(waiting, 60);
  waiting.mutable_wait()->add_servers(1);
  EXPECT_FALSE(cluster.says("steward gone")) << "it would lack a quorum";
}

TEST(RecoveryStatus, AByzantineServerCannotHaveAPeerDeclaredGone) {
  ConnectedSites cluster(1);
  cluster.statuses.erase({0, 2});
  cluster.statuses[{0, 0}].mutable_wait()->add_servers(2);
  set_time_waited(cluster.statuses[{0, 0}], 60);
  EXPECT_FALSE(cluster.says("is awaited"));
}

TEST(RecoveryStatus, AForkIsReportedOnceForEachPairAndBlamesNeitherSide) {
  const ClusterConfig config = ConnectedSites().config;
  Statuses statuses;
  statuses[{0, 0}].mutable_fork()->add_sites(1);
  statuses[{0, 0}].mutable_fork()->set_stopped(true);
  EXPECT_TRUE(find_forks(config, statuses).empty()) << "one server may lie";
  EXPECT_FALSE(has_stopped_site(config, statuses));
  statuses[{0, 1}] = statuses[{0, 0}];
  statuses[{1, 0}].mutable_fork()->add_sites(0);
  statuses[{1, 3}].mutable_fork()->add_sites(0);
  EXPECT_TRUE(says(find_forks(config, statuses),
                   {"sites a and b hold different states", "site a has stopped answering"}));
  EXPECT_TRUE(has_stopped_site(config, statuses));
}

}  // namespace
}  // namespace steward::cli
