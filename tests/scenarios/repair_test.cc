// Bits flip in stored records, and deleted records give their space back
// (docs/protocols/storage.md). The checker compares all answers with a reference.
#include <gtest/gtest.h>

#include "sim/run.h"
#include "stored_keys.h"
#include "wire/state.pb.h"

namespace steward::sim {
namespace {

class Repair : public StoredKeys, public testing::WithParamInterface<NamedCluster> {
 protected:
  void SetUp() override { begin(GetParam().config); }
};

TEST_P(Repair, OfWhatTheScrubberFindsDisturbsNothing) {
  rest();
  // A site of one server has a source only if other sites have stored the same records.
  for (std::uint32_t i = 0; i < kInterval; ++i) submit({"GET", "filled7"});
  world_->run_for(20s);  // until the idle server stores nothing for other reasons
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
  make_it_wait(victim);
  const Sequence before = status({0, 0}).local_stable();
  world_->run_for(15s);
  ASSERT_GT(status({0, 0}).local_stable(), before + Sequence{8} * kInterval);
  world_->stop_clients();
  world_->run_for(5s);
  cut_off_transfers(victim, false);
  rest();
  world_->run_for(2s);
  EXPECT_GT(status(victim).transfer().fetched_bytes(), 0U);
  EXPECT_TRUE(server(victim).voting());
  EXPECT_FALSE(forgot(victim));
}

class RepairWithGap : public StoredKeys {
 protected:
  // The server never gets the batch `gap`, and gets the state of this checkpoint at most.
  void withhold(ServerId id, Sequence gap, std::optional<Sequence> checkpoint) {
    world_->network().lose([=](ServerId from, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      if (!envelope.ParseFromString(frame)) return false;
      if (wire::StateRequest request; from == id && envelope.kind() == wire::KIND_STATE_REQUEST) {
        return request.ParseFromString(envelope.body()) && request.sequence() != checkpoint;
      }
      wire::AgreementMessage message;
      return to == id && envelope.kind() == wire::KIND_AGREEMENT &&
             message.ParseFromString(envelope.body()) &&
             (message.committed().sequence() == gap || message.pre_prepare().sequence() == gap);
    });
  }
};

// The victim's log has a gap before a checkpoint, and batches after it. It executes those as soon
// as it has the snapshot, and has to sign their outputs.
TEST_F(RepairWithGap, ContinuesBeyondANewerCheckpointAtItsStart) {
  constexpr std::uint32_t kLongInterval = 64;
  begin(test_cluster(3, 4), 2000, kLongInterval);
  rest();
  const ServerId victim{0, 1};
  const Sequence gap = status(victim).local_committed() + 1;
  const Sequence newer = status(victim).local_stable() + kLongInterval;
  withhold(victim, gap, std::nullopt);
  while (status({0, 0}).local_committed() < newer + 4) {
    world_->clients(0).submit(payload_of({"INCR", "filler"}), [](const auto&) {});
    world_->run_for(20ms);
  }
  world_->run_for(1s);
  ASSERT_EQ(status({0, 0}).local_stable(), newer);
  ASSERT_EQ(status(victim).local_committed(), gap - 1);
  world_->inject(Crash{victim});
  rot_root(victim);
  world_->inject(Restart{victim});
  read_until_it_waits(victim);
  withhold(victim, gap, newer);
  rest();
  EXPECT_GT(status(victim).transfer().fetched_bytes(), 0U);
  EXPECT_GT(status(victim).local_committed(), newer);
  EXPECT_TRUE(server(victim).voting());
}

TEST(DrawnRot, DamagesRecordsAndMakesServersAbandonSteps) {
  ClusterConfig config = test_cluster(1, 4);
  config.ordering.checkpoint_interval = 8;
  std::uint64_t rotted = 0;
  std::uint64_t reloads = 0;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    RunOptions options;
    options.world.seed = seed;
    options.world.workload.think = 100ms;
    options.load = 2s;
    options.faults = kNoFaults;
    options.faults.rot = true;  // in half of the seeds
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    const auto report = run(config, options);
    ASSERT_TRUE(report.ok());
    rotted += report->lost_disks.rotted;
    reloads += report->reloads;
  }
  EXPECT_GE(rotted, 5U);
  EXPECT_GE(reloads, 1U);
}

class IdleSpace : public Repair {};

TEST_P(IdleSpace, OfDeletedKeysReturnsAfterABoundedNumberOfEmptyBatches) {
  for (const auto& clients : world_->client_pool().all_clients()) clients->may_lose_writes();
  rest();
  ASSERT_GT(counter({1, 0}, "bytes.records_on_disk"), 500'000U);
  submit({"FLUSHALL"});
  const Sequence flushed = server({0, 0}).executed();
  world_->run_for(60s);
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_LE(counter(id, "bytes.records_on_disk"), 2 * records::kGrain) << to_string(id);
  }
  EXPECT_LE(server({0, 0}).executed(),
            flushed + Sequence{2} * kInterval + config_.ordering.wide_window);
  const Sequence committed = status({0, 0}).local_committed();
  world_->run_for(60s);
  EXPECT_EQ(status({0, 0}).local_committed(), committed);
  rest();
}

TEST_P(IdleSpace, ReturnsAtAllSitesThoughTheLeaderSiteHasRestarted) {
  for (const auto& clients : world_->client_pool().all_clients()) clients->may_lose_writes();
  while (server({0, 0}).executed() < Sequence{12} * kInterval) world_->run_for(1s);
  rest();
  while (server({0, 0}).executed() % kInterval != 1) submit({"SET", "filler", "1"});
  for (ServerIndex i = 0; i < config_.sites[0].servers.size(); ++i) {
    world_->inject(Crash{{0, i}});
    world_->inject(Restart{{0, i}});
    world_->run_for(3s);
  }
  submit({"FLUSHALL"});
  world_->run_for(60s);
  for (const auto& [id, machine] : world_->machines()) {
    EXPECT_LE(counter(id, "bytes.records_on_disk"), 2 * records::kGrain) << to_string(id);
  }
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
