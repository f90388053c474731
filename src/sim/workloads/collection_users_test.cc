#include "sim/workloads/collection_users.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "common/probe.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

std::unique_ptr<World> world_with_collections(ClusterConfig config, WorldOptions options = {}) {
  config.accountability.enabled = true;
  options.has_collection_users = true;
  options.workload.users = 1;
  options.workload.think = 1s;
  options.workload.other_requests = 16;
  return World::make(config, options).value();
}

void expect_jobs_and_rest(World& world) {
  world.start_clients();
  world.run_for(40s);
  world.stop_clients();
  EXPECT_TRUE(world.settle(60s));
  EXPECT_GT(world.client_pool().collection_users()->jobs_taken(), 5U);
}

TEST(CollectionUsers, ReachTheRarePathsAcrossARestartOfAllServers) {
  WorldOptions options;
  options.has_bursts_of_garbage = true;
  const auto world = world_with_collections(test_cluster(1, 3, LocalProtocol::kPaxos), options);
  world->after(20s, [&world] {
    for (ServerIndex i = 0; i < 3; ++i) world->inject(Crash{{0, i}});
  });
  world->after(21s, [&world] { world->heal(); });
  (void)take_probe_counts();
  expect_jobs_and_rest(*world);
  const ProbeCounts probes = take_probe_counts();
  for (const char* name :
       {"node of a collection split", "nodes of a collection merged",
        "long text stored outside its node", "garbage outlasts a batch", "writer of a member noted",
        "collection expires", "waiting consumer is woken", "range of a sorted set dropped",
        "stream trimmed", "pending entry passes to another consumer",
        "waiting reader of a stream is woken", "waiting consumer of a group is woken"}) {
    EXPECT_GT(probes.at(name), 0U) << name;
  }
}

TEST(CollectionUsers, KeepAHistoryAcrossARestartOfAllServers) {
  WorldOptions options;
  options.has_history_users = true;
  const auto world = world_with_collections(test_cluster(1, 3, LocalProtocol::kPaxos), options);
  world->after(20s, [&world] {
    for (ServerIndex i = 0; i < 3; ++i) world->inject(Crash{{0, i}});
  });
  world->after(21s, [&world] { world->heal(); });
  (void)take_probe_counts();
  expect_jobs_and_rest(*world);
  const ProbeCounts probes = take_probe_counts();
  for (const char* name :
       {"entries of a history checked", "expiry recorded", "history trimmed", "value redacted",
        "write meets another revision", "keys listed from an index",
        "write refused for a full share of the history", "waiting watcher of a history is woken"}) {
    EXPECT_GT(probes.at(name), 0U) << name;
  }
}

TEST(CollectionUsers, BeginBesideMessagesAfterARaiseFromVersion7) {
  WorldOptions options;
  options.rules = 7;
  options.has_message_users = options.has_tiny_log = true;
  const auto world = world_with_collections(test_cluster(3, 1, LocalProtocol::kSingle), options);
  world->after(2s, [&world] { world->inject(Upgrade{}); });
  expect_jobs_and_rest(*world);
}

// No reply names the dependencies of a write, but the checker compares how many updates a mark
// taints.
TEST(CollectionUsers, EachMarkTaintsAsManyUpdatesAsInTheNaiveGraph) {
  const auto world = world_with_collections(test_cluster(1, 1, LocalProtocol::kSingle));
  expect_jobs_and_rest(*world);
  std::uint64_t suspects = 0;
  const auto give = [&](const audit::Request& request) {
    world->clients(0).submit(request.SerializeAsString(), [&](const Result<Bytes>& result) {
      suspects += audit::parse_response(result.value()).value().answer().overview().suspect();
    });
    EXPECT_TRUE(world->settle(60s));
  };
  audit::GraphMark mark;
  mark.set_kind(audit::MARK_HONEST_BAD);
  for (std::uint64_t update = 0; update < 120; ++update) {
    mark.set_update(update);
    audit::Request request;
    *request.mutable_order()->mutable_mark() = mark;
    give(request);
    *request.mutable_order()->mutable_withdraw() = mark;
    give(request);
  }
  EXPECT_GT(suspects, 0U);
}

}  // namespace
}  // namespace steward::sim
