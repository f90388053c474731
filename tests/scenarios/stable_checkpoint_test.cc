// The next checkpoint needs the vote of a lagging peer, and all servers that hold the stable one
// restart. lagging_voter_test.cc has the same within a PBFT site.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "service/request/kv.pb.h"
#include "sim/faults/lost_site.h"
#include "sim/faults/lost_voter.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class StableCheckpoint : public WorldCase {
 protected:
  static constexpr Sequence kBetween = 16;

  void begin(ClusterConfig config) {
    config.ordering.checkpoint_interval = config.ordering.wide_checkpoint_interval = kBetween;
    config.ordering.local_window = config.ordering.wide_window = 4;
    make(config, 1, 20ms);
    world_->run_for(1s);
  }

  testing::AssertionResult soon(const std::function<bool()>& holds, Duration step = 20ms) {
    for (const Duration end = world_->now() + 60s; !holds(); world_->run_for(step)) {
      if (world_->now() >= end) return testing::AssertionFailure() << where_they_are();
    }
    return testing::AssertionSuccess();
  }
  testing::AssertionResult orders(Sequence batches) {
    const Sequence goal = world_->checker().agreed() + batches;
    return soon([&] { return world_->checker().agreed() >= goal; });
  }

  template <class Fault>
  void strike(const std::vector<ServerId>& servers) {
    for (const ServerId id : servers) world_->inject(Fault{id});
  }
  void restart(const std::vector<ServerId>& servers) {
    strike<Crash>(servers);
    strike<Restart>(servers);
  }
};

class StableCheckpointOf : public StableCheckpoint,
                           public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    LostVoter, StableCheckpointOf,
    testing::Values(
        NamedCluster{"FlatPbft", test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)},
        NamedCluster{"PbftOverPbft", test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft)},
        NamedCluster{"OneStewardSite",
                     test_cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kSteward)},
        NamedCluster{"Steward", test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

TEST_P(StableCheckpointOf, OutlivesTheRestartOfAllWhoHoldIt) {
  begin(GetParam().config);
  // Under the Steward protocol, two sites restart as a whole, and the third is down.
  const Readmitter declares_gone(*world_);
  Random random(1);
  ASSERT_TRUE(lose_voter(*world_, draw_lost_voter(config_, random).value(), 60s));
  EXPECT_TRUE(orders(3 * kBetween));
}

// Site 2 orders without executors, so it votes for no checkpoint and the window fills up.
TEST_F(StableCheckpoint, ExecutorsStoreItTwoIntervalsBehindTheirNewest) {
  begin(test_cluster(4, 1, LocalProtocol::kTrusted, WideProtocol::kPbft));
  strike<Crash>(world_->cluster().servers_of(3));
  ASSERT_TRUE(orders(5 * kBetween));
  ASSERT_TRUE(soon([&] { return world_->checker().agreed() % kBetween == kBetween / 2; }, 1ms));
  const Sequence window_end = (world_->checker().agreed() / kBetween + 2) * kBetween;
  strike<Crash>({{2, 1}, {2, 2}, {2, 3}});
  ASSERT_TRUE(soon([&] { return server({1, 1}).executed() == window_end; }));
  world_->run_for(1s);
  strike<Crash>({{2, 0}});
  for (const SiteId site : {0U, 1U}) restart(world_->cluster().servers_of(site));
  strike<Restart>(world_->cluster().servers_of(3));
  EXPECT_TRUE(orders(kBetween));
}

// Idle compaction gives up checkpoints that hold deleted records, but not the stable one.
TEST_F(StableCheckpoint, ExecutorsKeepItAlthoughMostOfItsKeysAreDeleted) {
  const auto submit = [this](const Bytes& name, const std::optional<Bytes>& value) {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    command.add_args(name);
    for (int key = 0; key < 500; ++key) {
      command.add_args("filled" + std::to_string(key));
      if (value) command.add_args(*value);
    }
    world_->clients(0).submit(request.SerializeAsString(), [](const auto&) {});
    world_->run_for(500ms);
  };
  begin(test_cluster(4, 1, LocalProtocol::kTrusted, WideProtocol::kPbft));
  strike<Crash>(world_->cluster().servers_of(3));
  submit("MSET", Bytes(240, 'x'));
  ASSERT_TRUE(orders(5 * kBetween));
  ASSERT_TRUE(soon([&] { return world_->checker().agreed() % kBetween == kBetween / 2; }, 1ms));
  const Sequence window_end = (world_->checker().agreed() / kBetween + 2) * kBetween;
  strike<Crash>({{2, 1}, {2, 2}, {2, 3}});
  submit("DEL", std::nullopt);
  ASSERT_TRUE(soon([&] { return server({1, 1}).executed() == window_end; }));
  world_->run_for(12s);
  strike<Crash>({{2, 0}});
  strike<Restart>(world_->cluster().servers_of(3));
  EXPECT_TRUE(orders(kBetween));
}

// Server 3 is down, so the site certifies no checkpoint without the shares of server 2.
TEST_F(StableCheckpoint, OfTheStewardProtocolOutlivesAnyNumberOfLaterOnes) {
  begin(test_cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kSteward));
  strike<Crash>({{0, 3}});
  ASSERT_TRUE(orders(4 * kBetween));
  // A server signs the checkpoint at a sequence number only after it has executed that.
  world_->network().lose([this](ServerId from, ServerId to, const Bytes& frame) {
    wire::Envelope envelope;
    wire::Share share;
    if (from != ServerId{0, 2} || !envelope.ParseFromString(frame)) return false;
    if (envelope.kind() == wire::KIND_SITE_WORD) return true;
    return envelope.kind() == wire::KIND_SHARE && share.ParseFromString(envelope.body()) &&
           share.batch() % kBetween == 0 && world_->machine(to).running() &&
           world_->machine(from).running() && share.batch() <= server(from).executed() &&
           share.batch() > 0;
  });
  ASSERT_TRUE(orders(6 * kBetween));
  ASSERT_LE(status({0, 0}).local_stable() + 4 * kBetween, server({0, 0}).executed());
  strike<Crash>({{0, 2}});
  restart({{0, 0}, {0, 1}});
  strike<Restart>({{0, 3}});
  EXPECT_TRUE(orders(3 * kBetween));
}

class StableCheckpointAfterMerge : public StableCheckpointOf {};

INSTANTIATE_TEST_SUITE_P(
    CrashOnly, StableCheckpointAfterMerge,
    testing::Values(NamedCluster{"Paxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
                    NamedCluster{"Trusted", test_cluster(3, 3, LocalProtocol::kTrusted)}),
    testing::PrintToStringParamName());

// The installed state of other sites replaces the last checkpoint as the snapshot of server 2.0.
TEST_P(StableCheckpointAfterMerge, ReachesTheServerThatTheSiteNeeds) {
  ClusterConfig config = GetParam().config;
  for (const SiteId site : {0U, 1U}) {
    config.sites[site] = test_cluster(3, 1, LocalProtocol::kSingle).sites[site];
  }
  config.ordering.checkpoint_interval = 64;
  config.ordering.wide_checkpoint_interval = 4;
  config.ordering.link_queue_bytes = 1 << 20;
  config_ = config;
  WorldOptions options;
  options.workload.users = 2;
  options.workload.think = 20ms;
  options.workload.payload_bytes = 12'000;
  options.workload.read_percent = 0;
  world_ = *World::make(config, options);
  world_->start_clients();
  world_->run_for(500ms);
  strike<Crash>({{2, 2}});
  ASSERT_TRUE(soon([&] { return status({2, 0}).local_stable() >= Sequence{4} * 64; }));
  world_->inject(CutSite{2, true});
  const auto has_counted = [this](ServerId id, const std::string& name) {
    const wire::StatusReply now = status(id);
    return std::ranges::find(now.counters(), name, &wire::Counter::name) != now.counters().end();
  };
  ASSERT_TRUE(soon([&] { return has_counted({0, 0}, "machine.link: pruned"); }));
  ASSERT_TRUE(orders(200));
  world_->inject(CutSite{2, false});
  ASSERT_TRUE(soon([&] { return has_counted({2, 0}, "machine.wide state: installed"); }, 1ms));
  const Sequence stable = status({2, 0}).local_stable();
  strike<Crash>({{2, 1}});
  world_->run_for(100ms);  // The installed state becomes durable.
  restart({{2, 0}});
  strike<Restart>({{2, 2}});
  world_->run_for(100ms);
  world_->inject(DeclareGone{2, 1});
  EXPECT_TRUE(soon([&] { return status({2, 2}).local_stable() > stable; }));
}

}  // namespace
}  // namespace steward::sim
