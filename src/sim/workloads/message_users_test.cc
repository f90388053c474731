#include "sim/workloads/message_users.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "sim/attacks/attacks_messages.h"
#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

std::unique_ptr<World> world_with_messages(const ClusterConfig& config, WorldOptions options = {}) {
  options.has_message_users = true;
  options.workload.users = 1;
  options.workload.think = 200ms;
  return World::make(config, options).value();
}

void expect_more_messages(World& world) {
  const MessageUsers& users = *world.client_pool().message_users();
  const std::uint64_t before = users.messages_seen();
  world.start_clients();
  world.run_for(30s);
  world.stop_clients();
  EXPECT_TRUE(world.settle(60s));
  EXPECT_GT(users.messages_seen(), before + 50);
}

TEST(MessageUsers, OneLyingServerMisleadsNobody) {
  const auto world = world_with_messages(test_cluster(1, 4));
  world->corrupt({{0, 1}}, mislead_followers());
  expect_more_messages(*world);
}

// The checker is not told of the liars, so it holds the subscribers' view against the cluster.
TEST(MessageUsers, TheCheckerNoticesTooManyLiars) {
  expect_violation("messages:");
  allow_violation("");  // The checker takes the liars for correct servers.
  const auto world = world_with_messages(test_cluster(1, 4));
  std::vector<StrategyPtr> lies;
  lies.push_back(mislead_followers());
  const auto adversary = std::make_shared<Adversary>(world->config(), Random(1), std::move(lies));
  for (ServerIndex i = 1; i < 4; ++i) world->machine({0, i}).corrupt(adversary);
  world->start_clients();
  world->run_for(30s);
  ASSERT_FALSE(world->checker().violations().empty());
  EXPECT_TRUE(world->checker().violations().front().starts_with("messages: "));
}

TEST(MessageUsers, FollowATinyLogWithAccountabilityAcrossARestartOfAllServers) {
  ClusterConfig config = test_cluster(1, 3, LocalProtocol::kPaxos);
  config.accountability.enabled = true;
  WorldOptions options;
  options.has_tiny_log = true;
  const auto world = world_with_messages(config, options);
  world->start_clients();
  world->run_for(5s);
  for (ServerIndex i = 0; i < 3; ++i) world->inject(Crash{{0, i}});
  world->run_for(1s);
  world->heal();
  expect_more_messages(*world);
}

TEST(MessageUsers, BeginAfterARaiseFromVersion7) {
  WorldOptions options;
  options.rules = 7;
  const auto world = world_with_messages(test_cluster(3, 1, LocalProtocol::kSingle), options);
  world->after(2s, [&world] { world->inject(Upgrade{}); });
  expect_more_messages(*world);
}

}  // namespace
}  // namespace steward::sim
