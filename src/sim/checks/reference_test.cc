#include "sim/checks/reference.h"

#include <gtest/gtest.h>

#include "service/store/kv_store.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

class TimeRecorder final : public kv::KvStore {
 public:
  explicit TimeRecorder(std::vector<UnixMs>& times) : KvStore(kv::HashKey{}), times_(times) {}
  void advance_time(TimeStep step) override { times_.push_back(step.now); }

 private:
  std::vector<UnixMs>& times_;
};

TEST(Reference, AdvancesTimeInOneStepForEachReport) {
  const auto keys = std::make_shared<crypto::KeyDirectory>();
  keys->sites.emplace_back().servers = {"a", "b", "c", "d"};
  keys->sites.emplace_back().servers = {"e", "f", "g", "h"};
  keys->sites.emplace_back().servers = {"i", "j", "k", "l"};
  std::vector<UnixMs> times;
  Reference reference(keys, std::make_unique<TimeRecorder>(times), {.sessions = 1});
  const std::map<Bytes, UnixMs> clocks = {{"a", 100}, {"b", 150}, {"e", 300}, {"f", 400}};
  for (const auto& [server, clock] : clocks) {
    wire::Update report;
    report.set_client(server);
    report.set_session(1);
    report.set_timestamp(1);
    report.set_clock_ms(clock);
    reference.report_clock(1, report, test_cluster(3, 4), *keys);
  }
  EXPECT_EQ(times, (std::vector<UnixMs>{0, 100, 100, 300}));
}

// A graph can start while an operator empties the store for a restore.
TEST(Reference, AgreesWithTheServersOnUntrackedDeletions) {
  ClusterConfig config = test_cluster(1, 3, LocalProtocol::kPaxos);
  config.accountability.enabled = true;
  WorldOptions options;
  options.workload.think = 100ms;
  options.workload.as_gateway = options.workload.reads_counters = true;
  using Words = std::vector<Bytes>;
  for (const Words& deletion : {Words{"DEL", "c0"}, Words{"FLUSHALL"}}) {
    const auto world = World::make(config, options).value();
    for (const Words& words : {Words{"SET", "c0", "1"}, deletion}) {
      kv::Request request;
      request.add_commands()->mutable_args()->Add(words.begin(), words.end());
      world->clients(0).submit(request.SerializeAsString(), [](const Result<Bytes>&) {});
      ASSERT_TRUE(world->settle(10s));
    }
    world->start_clients();
    world->run_for(1s);
    EXPECT_GT(world->clients(0).update_latencies().size(), 10U);
  }
}

}  // namespace
}  // namespace steward::sim
