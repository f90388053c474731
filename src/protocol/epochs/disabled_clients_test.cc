#include "protocol/epochs/disabled_clients.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

TEST(DisabledClients, AreKnownFromTheEpochThatDisablesThem) {
  ChangingCluster cluster(1);
  const Bytes gateway = cluster.client(2);
  ASSERT_TRUE(cluster.bring_into_force(cluster.with_replaced({0, 0})));
  EXPECT_EQ(disabled_since(cluster.chain(), gateway), std::nullopt);
  EXPECT_TRUE(check_not_disabled(cluster.now(), gateway));

  Draft draft(cluster.now());
  ASSERT_TRUE(draft.set_role("gateway", wire::ROLE_DISABLED));
  ASSERT_TRUE(cluster.bring_into_force(draft.finish(ChangingCluster::site_key).value()));
  ASSERT_TRUE(cluster.bring_into_force(cluster.with_replaced({0, 1})));
  EXPECT_EQ(disabled_since(cluster.chain(), gateway), 2U);
  EXPECT_EQ(disabled_since(cluster.chain(), cluster.client(0)), std::nullopt);
  EXPECT_EQ(disabled_clients(cluster.now()), std::set<Bytes>{gateway});
  EXPECT_EQ(check_not_disabled(cluster.now(), gateway).error().code, ErrorCode::kPermission);
  EXPECT_TRUE(check_not_disabled(cluster.now(), cluster.new_key()));
}

}  // namespace
}  // namespace steward::epochs
