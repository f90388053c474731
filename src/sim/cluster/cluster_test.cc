#include "sim/cluster/cluster.h"

#include <gtest/gtest.h>

#include <vector>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(Cluster, FindsEachMachineByItsNumberAndItsKey) {
  const auto world = *World::make(test_cluster(3, 4), {});
  const Cluster& cluster = world->cluster();
  EXPECT_EQ(cluster.servers_of(1), (std::vector<ServerId>{{1, 0}, {1, 1}, {1, 2}, {1, 3}}));
  EXPECT_EQ(cluster.hosts().size(), 12U);
  for (const auto& [id, key] : world->keys().servers) {
    EXPECT_EQ(&cluster.host(key->public_key()), &cluster.machine(id));
    EXPECT_TRUE(cluster.holds_seat(cluster.machine(id)));
  }
  EXPECT_FALSE(cluster.has_host(world->keys().clients[0]->public_key()));
}

TEST(Cluster, AReplacementTakesTheSeatAndTheFaultsOfItsPredecessor) {
  const auto world = *World::make(test_cluster(1, 4), {});
  const Cluster& cluster = world->cluster();
  const Machine& old = cluster.machine({0, 3});
  world->reconfigurer().change([](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    draft.replace_server({0, 3}, new_key(), {});
  });
  ASSERT_TRUE(world->settle(60s));
  EXPECT_FALSE(cluster.holds_seat(old));
  ASSERT_EQ(cluster.others().size(), 1U);
  EXPECT_EQ(cluster.others().front().get(), &old);
  const Machine& replacement = cluster.host(cluster.chain().current().member({0, 3}).key);
  EXPECT_TRUE(replacement.running());
  world->inject(Crash{{0, 3}});
  EXPECT_FALSE(replacement.running());
}

}  // namespace
}  // namespace steward::sim
