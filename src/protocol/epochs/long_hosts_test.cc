#include "protocol/epochs/long_hosts.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

std::string host_of_length(std::size_t length) {
  return std::string(length - 10, 'a') + ".b.example";
}

wire::Configuration with_new_host(ChangingCluster& cluster, std::size_t length) {
  Draft draft(cluster.now());
  draft.replace_server({0, 1}, cluster.new_key(), {host_of_length(length), 7000});
  return draft.finish(ChangingCluster::site_key).value();
}

Proposal proposal_of(ChangingCluster& cluster, const wire::Configuration& next) {
  return cluster.chain().read(cluster.sign(next)).value();
}

TEST(LongHosts, AreRefusedUnderVersion7) {
  ChangingCluster cluster(1, Rules(7));
  EXPECT_TRUE(check_safety(cluster.chain(), proposal_of(cluster, with_new_host(cluster, 64))));
  Draft draft(cluster.now());
  draft.config().sites[0].gateway_host = host_of_length(65);
  for (const auto& next :
       {with_new_host(cluster, 65), draft.finish(ChangingCluster::site_key).value()}) {
    const Status safe = check_safety(cluster.chain(), proposal_of(cluster, next));
    ASSERT_FALSE(safe);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "needs cluster version 8", safe.error().message);
  }
}

TEST(LongHosts, OnlyTheFirstOneStrandsClients) {
  ChangingCluster cluster(1);
  const auto first_in = [&cluster](const wire::Configuration& next) {
    return first_long_host(cluster.chain(), *proposal_of(cluster, next).next);
  };
  EXPECT_EQ(first_in(with_new_host(cluster, 64)), std::nullopt);
  const wire::Configuration next = with_new_host(cluster, 65);
  EXPECT_TRUE(check_safety(cluster.chain(), proposal_of(cluster, next)));
  EXPECT_EQ(first_in(next), host_of_length(65));
  ASSERT_TRUE(cluster.bring_into_force(next));
  ASSERT_TRUE(cluster.bring_into_force(with_new_host(cluster, 20)));
  EXPECT_EQ(first_in(with_new_host(cluster, 66)), std::nullopt);
}

}  // namespace
}  // namespace steward::epochs
