#include "sim/cluster/client_pool.h"

#include <gtest/gtest.h>

#include <cstddef>

#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

TEST(ClientPool, ClientsAreAnsweredOnlyBetweenStartAndStop) {
  WorldOptions options;
  options.workload.think = 20ms;
  options.bad_clients = 1;
  const auto world = *World::make(test_cluster(1, 4), options);
  ClientPool& pool = world->client_pool();
  const auto& answers = pool.clients(0).update_latencies();
  world->run_for(1s);
  EXPECT_TRUE(answers.empty());
  pool.start();
  world->run_for(1s);
  EXPECT_FALSE(answers.empty());
  EXPECT_GT(pool.bad_clients().front()->answered(), 0U);
  pool.stop();
  world->run_for(1s);
  EXPECT_TRUE(pool.idle());
  const std::size_t answered = answers.size();
  world->run_for(1s);
  EXPECT_EQ(answers.size(), answered);
}

TEST(ClientPool, RequestsWaitForConnections) {
  WorldOptions options;
  options.workload.think = 20ms;
  const auto world = *World::make(test_cluster(1, 4), options);
  ClientPool& pool = world->client_pool();
  for (const auto& [key, host] : world->cluster().hosts()) pool.disconnect(key);
  pool.start();
  world->run_for(1s);
  EXPECT_FALSE(pool.idle());
  EXPECT_EQ(world->checker().updates_executed(), 0U);
  for (const auto& [key, host] : world->cluster().hosts()) pool.connect(key);
  world->run_for(2s);
  EXPECT_FALSE(pool.clients(0).update_latencies().empty());
}

TEST(ClientPool, DroppedAnswersStopOnlyReadsUntilTheFaultsEnd) {
  WorldOptions options;
  options.workload.think = 20ms;
  const auto world = *World::make(test_cluster(1, 4), options);
  const SiteClients& clients = world->client_pool().clients(0);
  world->inject(DropAnswers{100});
  world->start_clients();
  world->run_for(10s);
  EXPECT_FALSE(clients.update_latencies().empty());
  EXPECT_TRUE(clients.read_latencies().empty());
  world->faults().heal_all_but({});
  world->stop_clients();
  EXPECT_TRUE(world->settle(60s));
  EXPECT_EQ(clients.read_latencies().size(), clients.users());
  EXPECT_EQ(clients.failed(), 0U);
}

TEST(ClientPool, WritesWhoseRepliesMeetResetsAreExecutedOnceAndAnsweredLater) {
  WorldOptions options;
  options.workload.read_percent = 0;
  const auto world = *World::make(test_cluster(1, 4), options);
  const SiteClients& clients = world->client_pool().clients(0);
  world->inject(ResetConnections{100});
  world->start_clients();
  world->run_for(2s);
  EXPECT_EQ(world->checker().updates_executed(), clients.users());
  EXPECT_TRUE(clients.update_latencies().empty());
  world->heal();
  world->stop_clients();
  EXPECT_TRUE(world->settle(60s));
  EXPECT_EQ(world->checker().updates_executed(), clients.users());
  EXPECT_EQ(clients.update_latencies().size(), clients.users());
}

}  // namespace
}  // namespace steward::sim
