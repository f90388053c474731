#include "cli/status/recovery_status.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "cli/status/testing/named_servers.h"

namespace steward::cli {
namespace {

bool says(const Problems& lines, const std::vector<std::string>& parts) {
  return std::ranges::equal(lines, parts, [](const Problem& line, const std::string& part) {
    return line.text.find(part) != std::string::npos;
  });
}

ClusterConfig three_sites(LocalProtocol protocol, std::size_t servers) {
  ClusterConfig config;
  config.site_faults = 1;
  for (const char* name : {"a", "b", "c"}) {
    SiteConfig& site = config.sites.emplace_back();
    site.name = name;
    site.protocol = protocol;
    site.faults = 1;
    site.servers.resize(servers);
  }
  return config;
}

TEST(RecoveryStatus, AWaitingSiteIsShownWithTheCommandThatEndsTheWait) {
  const ClusterConfig config = three_sites(LocalProtocol::kPbft, 4);
  Statuses statuses;
  statuses[{0, 0}].mutable_wait()->add_sites(2);
  EXPECT_TRUE(find_waiting(epoch_of(config), statuses).empty()) << "one server may lie";
  statuses[{0, 1}].mutable_wait()->add_sites(2);
  EXPECT_TRUE(says(find_waiting(epoch_of(config), statuses), {"`steward gone --site c`"}));
}

TEST(RecoveryStatus, OnlyAServerThatDoesNotAnswerCanBeDeclaredGone) {
  const ClusterConfig config = three_sites(LocalProtocol::kPaxos, 3);
  Statuses statuses;
  statuses[{1, 0}].mutable_wait()->add_servers(2);
  EXPECT_TRUE(
      says(find_waiting(epoch_of(config), statuses), {named("`steward gone --server {1.2}`")}));
  statuses[{1, 2}];
  EXPECT_TRUE(find_waiting(epoch_of(config), statuses).empty());
  statuses[{1, 2}].mutable_quarantine()->set_needs_readmission(true);
  statuses[{1, 2}].mutable_quarantine()->set_run(7);
  EXPECT_TRUE(says(find_waiting(epoch_of(config), statuses), {"cannot answer in quarantine"}));
}

TEST(RecoveryStatus, AForkIsReportedOnceForEachPairAndBlamesNeitherSide) {
  const ClusterConfig config = three_sites(LocalProtocol::kPbft, 4);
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
