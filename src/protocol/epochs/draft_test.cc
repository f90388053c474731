#include "protocol/epochs/draft.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

TEST(Draft, OnlyASiteWhoseServersChangeGetsANewKey) {
  ChangingCluster cluster;
  const wire::Configuration before = cluster.now().listed;
  Draft draft(cluster.now());
  draft.replace_server({1, 3}, cluster.new_key(), cluster.new_address());
  draft.config().sites[2].servers[0] = cluster.new_address();
  std::vector<SiteId> made;
  const auto next = draft.finish([&](const auto& config, SiteId site, const auto& servers) {
    made.push_back(site);
    return ChangingCluster::site_key(config, site, servers);
  });
  ASSERT_TRUE(next);
  EXPECT_EQ(made, std::vector<SiteId>{1});
  EXPECT_NE(next->sites(1).key(), before.sites(1).key());
  EXPECT_EQ(next->sites(2).key(), before.sites(2).key());
}

TEST(Draft, LaterSitesMoveUpWithTheirKeysAndLinks) {
  ChangingCluster cluster(4);
  const Bytes key = cluster.now().listed.sites(3).key();
  Draft draft(cluster.now());
  draft.config().topology.overrides = {{0, 1, {10ms, 0, 0}}, {2, 3, {30ms, 0, 0}}};
  draft.remove_site(1);
  ASSERT_TRUE(cluster.bring_into_force(draft.finish(ChangingCluster::site_key).value()));

  const Epoch& now = cluster.now();
  EXPECT_EQ(find_site(now.config, "site3"), 2U);
  EXPECT_EQ(now.listed.sites(2).key(), key);
  ASSERT_EQ(now.config.topology.overrides.size(), 1U);
  EXPECT_EQ(now.config.topology.overrides[0].from, 1U);
  EXPECT_EQ(now.config.topology.overrides[0].to, 2U);
}

TEST(Draft, TooFewServersForTheFaultsAreRefused) {
  ChangingCluster cluster;
  Draft draft(cluster.now());
  draft.remove_server({0, 1});
  EXPECT_FALSE(draft.finish(ChangingCluster::site_key));
  draft.config().sites[0].faults = 0;
  EXPECT_TRUE(draft.finish(ChangingCluster::site_key));
}

TEST(Draft, ADisabledClientStaysListedAndIsNoClient) {
  ChangingCluster cluster;
  Draft draft(cluster.now());
  EXPECT_FALSE(draft.set_role("nobody", wire::ROLE_DISABLED));
  ASSERT_TRUE(draft.set_role("gateway", wire::ROLE_DISABLED));
  ASSERT_TRUE(cluster.bring_into_force(draft.finish(ChangingCluster::site_key).value()));
  EXPECT_EQ(cluster.now().listed.clients_size(), 3);
  EXPECT_FALSE(cluster.now().keys->is_client(cluster.client(2)));
}

}  // namespace
}  // namespace steward::epochs
