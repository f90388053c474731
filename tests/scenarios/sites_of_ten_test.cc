// The sizes from section 5 of the final report. With PBFT among the sites, a site of ten servers is
// enough against any five Byzantine servers. Four of them can take over one site, but a second site
// would need four more.
#include <gtest/gtest.h>

#include <vector>

#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class SitesOfTen : public WorldCase {
 protected:
  // The first servers of the first sites attack, because they lead first.
  void expect_tolerated(const std::vector<ServerIndex>& attackers_by_site, StrategyPtr strategy) {
    make(test_cluster(4, 10, LocalProtocol::kPbft, WideProtocol::kPbft), 1, 500ms);
    world_->run_for(1s);
    std::vector<ServerId> attackers;
    for (SiteId site = 0; site < attackers_by_site.size(); ++site) {
      for (ServerIndex server = 0; server < attackers_by_site[site]; ++server) {
        attackers.push_back({site, server});
      }
    }
    ASSERT_EQ(attackers.size(), 5U);
    world_->corrupt(attackers, std::move(strategy));
    const bool loses_site = attackers_by_site[0] > config_.sites[0].faults;
    ASSERT_EQ(world_->corruption().byzantine_site_count(), loses_site ? 1U : 0U);
    // The attackers can divide the other servers of a site that they have taken over. Those follow
    // the protocol, but the checker must not believe them.
    for (ServerIndex server = attackers_by_site[0]; loses_site && server < 10; ++server) {
      world_->corrupt({{0, server}}, std::vector<StrategyPtr>{});
    }

    for (SiteId site = loses_site ? 1 : 0; site < config_.sites.size(); ++site) {
      const std::size_t wanted = answers_of(site) + 2;
      while (answers_of(site) < wanted && world_->now() < 60s) world_->run_for(100ms);
      ASSERT_GE(answers_of(site), wanted) << "site " << site << "\n" << where_they_are();
    }
  }

  std::size_t answers_of(SiteId site) { return world_->clients(site).update_latencies().size(); }
};

TEST_F(SitesOfTen, TolerateFiveThatDivideTheLeaderSite) { expect_tolerated({5}, equivocate()); }

TEST_F(SitesOfTen, TolerateFiveThatStopTheLeaderSite) { expect_tolerated({5}, poison_shares()); }

TEST_F(SitesOfTen, TolerateFourInTheLeaderSiteAndOneInTheNext) {
  expect_tolerated({4, 1}, equivocate());
}

TEST_F(SitesOfTen, TolerateFourSilentOnesInTheLeaderSiteAndOneInTheNext) {
  expect_tolerated({4, 1}, mute());
}

TEST_F(SitesOfTen, TolerateThreeInTheLeaderSiteAndTwoInTheNext) {
  expect_tolerated({3, 2}, equivocate());
}

TEST_F(SitesOfTen, TolerateSomeInEverySite) { expect_tolerated({2, 1, 1, 1}, poison_shares()); }

}  // namespace
}  // namespace steward::sim
