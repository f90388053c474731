#include "cli/status/catch_up_status.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "cli/status/testing/connected_sites.h"
#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::cli {
namespace {

// The state has 1000 KiB, and arrives at 10 KiB a second.
void fetch_with_backlog(wire::StatusReply& status, std::uint64_t missing) {
  status.mutable_backlog()->set_is_fetching(true);
  status.mutable_backlog()->set_executed(128);
  status.mutable_backlog()->set_followed(200);
  status.mutable_backlog()->set_bytes(2'500'000);
  wire::TransferStatus& transfer = *status.mutable_transfer();
  transfer.set_sequence(128);
  transfer.set_pages(1000);
  transfer.set_missing(missing);
  transfer.set_all_known(true);
  transfer.set_bytes_per_s(10 << 10);
}

TEST(CatchUpStatus, ASiteCountsAsLostAndShowsTheProgressOfACorrectServer) {
  ConnectedSites cluster;
  fetch_with_backlog(cluster.statuses[{2, 0}], 1);
  EXPECT_TRUE(cluster.health().healthy) << "one server may be faulty";
  fetch_with_backlog(cluster.statuses[{2, 1}], 750);
  const Health health = cluster.health();
  EXPECT_TRUE(health.healthy) << "the other sites answer writes";
  EXPECT_TRUE(health.orders);
  EXPECT_TRUE(health.can_lose.ends_with("and no site."));
  ASSERT_EQ(health.problems.size(), 1U);
  EXPECT_EQ(health.problems[0].text,
            "site c catches up, and does not vote until it has: it fetches the state (25%, about "
            "76 seconds left), and has kept 72 batches (2.5 MB) since");
}

TEST(CatchUpStatus, ItStallsOnlyIfNoServerAdvances) {
  ConnectedSites cluster;
  for (ServerIndex server = 0; server < 3; ++server) {
    fetch_with_backlog(cluster.statuses[{2, server}], 500);
    wire::add_counter(cluster.statuses[{2, server}], runtime::counters::kCatchUpStalledMs, 20'000);
  }
  EXPECT_TRUE(cluster.says("the fetch has not advanced for 20 seconds"));
  for (ServerIndex server = 0; server < 3; ++server) {
    cluster.statuses[{2, server}].mutable_backlog()->set_is_fetching(false);
  }
  EXPECT_TRUE(cluster.says("the backlog has not shrunk for 20 seconds"));
  fetch_with_backlog(cluster.statuses[{2, 3}], 500);
  EXPECT_FALSE(cluster.says("for 20 seconds"));
}

TEST(CatchUpStatus, ASiteWithoutTheStateOfItsEpochCatchesUpToo) {
  ConnectedSites cluster;
  for (auto& [id, status] : cluster.statuses) {
    status.set_epoch(1);
    if (id.site == 1) status.set_sequence(0);
  }
  EXPECT_EQ(cluster.health().catching_up, std::set<SiteId>{1});
}

TEST(CatchUpStatus, TrustedNodesShowTheBacklogAndTheirExecutorsTheFetch) {
  ConnectedSites cluster;
  SiteConfig& site = cluster.config.sites[2];
  site.protocol = LocalProtocol::kTrusted;
  site.servers.resize(3);
  site.executors.resize(3);
  site.executor_faults = 1;
  for (ServerIndex member = 0; member < 6; ++member) {
    wire::StatusReply& status = cluster.statuses[{2, member}];
    fetch_with_backlog(status, 750);
    if (site.is_executor(member)) status.clear_backlog();
    if (!site.is_executor(member)) status.clear_transfer();
  }
  ASSERT_TRUE(catches_up(cluster.config, cluster.statuses, 2));
  EXPECT_TRUE(
      describe_catch_up(cluster.config, cluster.statuses, 2)
          .text.ends_with("(25%, about 76 seconds left), and has kept 72 batches (2.5 MB) since"));

  wire::StatusReply& furthest = cluster.statuses[{2, 1}];
  furthest.set_local_committed(1);
  furthest.mutable_backlog()->set_is_fetching(false);
  EXPECT_TRUE(describe_catch_up(cluster.config, cluster.statuses, 2)
                  .text.ends_with("it executes a backlog of 72 batches (2.5 MB)"));
  furthest.clear_backlog();
  EXPECT_FALSE(catches_up(cluster.config, cluster.statuses, 2));
}

TEST(CatchUpStatus, AnAbsurdClaimGivesABoundedTime) {
  wire::StatusReply status;
  fetch_with_backlog(status, UINT64_MAX);
  status.mutable_transfer()->set_bytes_per_s(1);
  EXPECT_GT(time_left_of_fetch(status).value(), Duration(0));
}

}  // namespace
}  // namespace steward::cli
