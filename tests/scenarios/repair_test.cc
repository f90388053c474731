// Bits flip in stored records, and deleted records give their space back
// (docs/protocols/repair.md and disk-space.md). The checker compares all answers with a reference.
#include <gtest/gtest.h>

#include "service/kv/kv.pb.h"
#include "sim/testing/world_case.h"
#include "wire/record_health.h"

namespace steward::sim {
namespace {

class StoredKeys : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  static constexpr Sequence kInterval = 16;

  void SetUp() override {
    ClusterConfig config = GetParam().config;
    config.ordering.checkpoint_interval = config.ordering.wide_checkpoint_interval = kInterval;
    make(config, 1, 100ms);
    world_->run_for(1s);
    for (int key = 0; key < 2000;) {
      kv::Command command;
      command.add_args("MSET");
      for (int i = 0; i < 500; ++i, ++key) {
        command.add_args("filled" + std::to_string(key));
        command.add_args(std::to_string(key) + Bytes(i == 0 ? 20'000 : 200, 'x'));
      }
      submit(command);
    }
    world_->run_for(4s);
  }

  void submit(const kv::Command& command) {
    kv::Request request;
    *request.add_commands() = command;
    world_->clients(0).submit(request.SerializeAsString(), [](const auto&) {});
    world_->run_for(500ms);
  }

  void rest() {
    world_->stop_clients();
    ASSERT_TRUE(world_->settle(60s)) << where_they_are();
    EXPECT_EQ(world_->checker().violations(), std::vector<std::string>{});
  }

  std::uint64_t counter(ServerId id, const std::string& name) {
    const wire::StatusReply all = status(id);
    const auto found = std::ranges::find(all.counters(), name, &wire::Counter::name);
    return found == all.counters().end() ? 0 : found->value();
  }
};

class Repair : public StoredKeys {
 protected:
  void rot(ServerId id, int nodes) {
    for (int i = 0; i < nodes; ++i) ASSERT_TRUE(world_->machine(id).rot(random_));
  }

  // The root is among so many, and this server has no cache.
  void make_it_wait(ServerId id) {
    world_->inject(Crash{id});
    rot(id, 30);
    world_->inject(Restart{id});
    for (int i = 0; i < 1000 && world_->machine(id).reloads() == 0; ++i) {
      world_->clients(id.site).query(a_read(), [](const auto&) {});
      world_->run_for(5ms);
    }
    ASSERT_GT(world_->machine(id).reloads(), 0U);
  }

  static Bytes a_read() {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args("GET");
    command.add_args("filled7");
    return request.SerializeAsString();
  }

  void cut_off_transfers(ServerId id, bool on) {
    world_->network().lose([id, on](ServerId /*from*/, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      return on && to == id && envelope.ParseFromString(frame) &&
             envelope.kind() == wire::KIND_STATE;
    });
  }

  wire::RecordHealth health(ServerId id) { return wire::RecordHealth::of(status(id)); }
  bool forgot(ServerId id) {
    return counter(id, "server.readmission: this server has forgotten what it promised") > 0;
  }

  Random random_{1};
};

TEST_P(Repair, OfWhatTheScrubberFindsDisturbsNothing) {
  rest();
  const ServerId victim{1, 0};
  rot(victim, 3);
  world_->run_for(6s);
  EXPECT_FALSE(world_->machine(victim).is_rotten());
  EXPECT_EQ(world_->machine(victim).reloads(), 0U);
  EXPECT_GT(health(victim).repaired_bytes, 0U);
  EXPECT_GT(health(victim).scrubs, 1U);
  EXPECT_TRUE(server(victim).voting());
  rest();
}

class RepairInSite : public Repair {};

TEST_P(RepairInSite, OfAllButOneServerUnderLoadCostsNoVote) {
  const auto servers = static_cast<ServerIndex>(config_.sites[0].servers.size());
  for (int round = 0; round < 4; ++round) {
    for (ServerIndex i = 0; i + 1 < servers; ++i) rot({0, i}, 2);
    world_->run_for(6s);
  }
  expect_live(1s, 20);
  rest();
  for (ServerIndex i = 0; i < servers; ++i) {
    EXPECT_TRUE(server({0, i}).voting());
    EXPECT_FALSE(forgot({0, i}));
  }
}

TEST_P(RepairInSite, WaitsForASourceAndSaysSo) {
  rest();
  const ServerId victim{0, 1};
  cut_off_transfers(victim, true);
  make_it_wait(victim);
  world_->run_for(10s);
  EXPECT_TRUE(server(victim).waits_for_repair());
  EXPECT_EQ(health(victim).without_source, 1U);
  EXPECT_EQ(status(victim).silent(), "repairs its damaged records");
  EXPECT_EQ(world_->machine(victim).reloads(), 1U);
  cut_off_transfers(victim, false);
  rest();
  world_->run_for(2s);
  EXPECT_EQ(health(victim).damaged, 0U);
  EXPECT_TRUE(server(victim).voting());
  EXPECT_FALSE(forgot(victim));
}

TEST_P(RepairInSite, TakesANewerCheckpointWhenTheOthersHaveMovedOn) {
  const ServerId victim{0, 1};
  cut_off_transfers(victim, true);
  make_it_wait(victim);
  const Sequence before = status({0, 0}).local_stable();
  world_->run_for(30s);
  ASSERT_GT(status({0, 0}).local_stable(), before + 8 * kInterval);
  world_->stop_clients();
  world_->run_for(5s);
  cut_off_transfers(victim, false);
  rest();
  world_->run_for(2s);
  EXPECT_GT(status(victim).transfer().fetched_bytes(), 0U);
  EXPECT_TRUE(server(victim).voting());
  EXPECT_FALSE(forgot(victim));
}

class IdleSpace : public StoredKeys {};

TEST_P(IdleSpace, OfDeletedKeysReturnsAfterABoundedNumberOfEmptyBatches) {
  for (const auto& clients : world_->all_clients()) clients->may_lose_writes();
  rest();
  ASSERT_GT(counter({1, 0}, "bytes.records_on_disk"), 500'000U);
  kv::Command flush;
  flush.add_args("FLUSHALL");
  submit(flush);
  const Sequence flushed = server({0, 0}).executed();
  world_->run_for(60s);
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_LE(counter(id, "bytes.records_on_disk"), 2 * records::kGrain) << to_string(id);
  }
  EXPECT_LE(server({0, 0}).executed(), flushed + 2 * kInterval + config_.ordering.wide_window);
  const Sequence committed = status({0, 0}).local_committed();
  world_->run_for(60s);
  EXPECT_EQ(status({0, 0}).local_committed(), committed);
  rest();
}

std::vector<NamedCluster> replicated_sites() {
  return {{"PaxosOverPbft", test_cluster(3, 4)},
          {"PaxosOverPaxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
          {"Steward", test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}};
}

std::vector<NamedCluster> with_flat_pbft() {
  std::vector<NamedCluster> all = replicated_sites();
  all.push_back({"FlatPbft", test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)});
  return all;
}

INSTANTIATE_TEST_SUITE_P(Compositions, Repair, testing::ValuesIn(with_flat_pbft()),
                         testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Compositions, RepairInSite, testing::ValuesIn(replicated_sites()),
                         testing::PrintToStringParamName());
INSTANTIATE_TEST_SUITE_P(Compositions, IdleSpace, testing::ValuesIn(with_flat_pbft()),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
