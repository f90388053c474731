#include "cli/status/problem.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "cli/status/testing/connected_sites.h"

namespace steward::cli {
namespace {

TEST(ProblemKinds, CodesDifferAndExcerptsComeFromTheSentences) {
  std::set<std::string_view> codes;
  for (const ProblemKind& kind : kProblemKinds) {
    EXPECT_TRUE(codes.insert(kind.code).second) << kind.code;
    if (kind.sentence == "{}") continue;  // Another module words it.
    EXPECT_NE(kind.sentence.find(kind.excerpt), std::string_view::npos) << kind.code;
  }
}

std::vector<std::string> codes_and_subjects(const ConnectedSites& cluster) {
  std::vector<std::string> lines;
  for (const Problem& problem : cluster.health().problems) {
    std::string& line = lines.emplace_back(problem.code);
    for (const SiteId site : problem.subject.sites) line += " " + cluster.config.sites[site].name;
    for (const ServerId id : problem.subject.servers) line += " " + to_string(id);
  }
  return lines;
}

TEST(ProblemSubjects, AreServersSitesOrTheWholeCluster) {
  ConnectedSites cluster;
  cluster.statuses.erase({1, 2});
  cluster.statuses.erase({1, 3});
  cluster.statuses.at({2, 1}).set_silent("says {}");
  for (auto& [id, status] : cluster.statuses) status.set_restoring(true);
  EXPECT_EQ(codes_and_subjects(cluster),
            (std::vector<std::string>{"servers_absent b 1.2 1.3", "site_cannot_order b",
                                      "server_not_voting 2.1", "restore_under_way"}));
}

TEST(ProblemSubjects, LeaveOutThoseThatReport) {
  ConnectedSites cluster;
  for (const ServerId witness : {ServerId{0, 0}, ServerId{0, 1}}) {
    cluster.statuses.at(witness).add_evidence()->set_server(3);
    cluster.statuses.at(witness).set_site_silence(wire::SITE_ASKS);
    cluster.statuses.at(witness).mutable_wait()->add_sites(2);
  }
  EXPECT_EQ(codes_and_subjects(cluster),
            (std::vector<std::string>{"site_not_voting a", "leader_site_gone a",
                                      "server_faulty 0.3", "site_awaited c"}));
}

}  // namespace
}  // namespace steward::cli
