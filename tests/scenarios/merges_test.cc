// A site that was away for longer than the others keep what it missed takes their state, and is one
// of them again, while clients go on.
#include <gtest/gtest.h>

#include <algorithm>

#include "common/probe.h"
#include "sim/testing/clusters.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

constexpr SiteId kAwaySite = 2;
constexpr std::uint32_t kInterval = 64;

class Merges : public testing::TestWithParam<NamedCluster> {
 protected:
  // Others go on until nobody could tell it any more what it missed.
  void make_and_miss(ClusterConfig config, std::uint32_t slowness = 1) {
    config.ordering.wide_checkpoint_interval = kInterval;
    config.ordering.link_queue_bytes = 1 << 20;
    WorldOptions options;
    options.workload.users = 3;
    options.workload.think = 50ms;
    options.workload.payload_bytes = 12'000;
    options.workload.read_percent = 0;
    world_ = *World::make(config, options);
    for (const auto& [id, machine] : world_->machines()) machine->slow_cpu(slowness);
    world_->start_clients();
    world_->run_for(1s);
    world_->inject(CutSite{kAwaySite, true});
    const Sequence then = world_->checker().agreed();
    ASSERT_TRUE(wait(60s, [&] {
      return world_->checker().agreed() > then + 4 * kInterval &&
             counted(0, "machine.link: pruned") > 0;
    }));
  }

  // At its servers together.
  std::uint64_t counted(SiteId site, const std::string& name) {
    std::uint64_t count = 0;
    for (const auto& [id, machine] : world_->machines()) {
      if (id.site != site || !machine->running()) continue;
      const wire::StatusReply now = machine->server().status();
      for (const wire::Counter& counter : now.counters()) {
        if (counter.name() == name) count += counter.value();
      }
    }
    return count;
  }

  template <class Condition>
  bool wait(Duration bound, Condition condition) {
    for (const Duration end = world_->now() + bound; world_->now() < end;) {
      if (condition()) return true;
      world_->run_for(20ms);
    }
    return condition();
  }

  template <class Action>
  void each_away(Action action) {
    for (const auto& [id, machine] : world_->machines()) {
      if (id.site == kAwaySite) action(id, *machine);
    }
  }

  // All its servers are where the others are, but for what is on its way.
  bool level() {
    bool all = true;
    each_away([&](ServerId, Machine& machine) {
      all = all && machine.server().executed() + kInterval > world_->checker().agreed();
    });
    return all;
  }

  std::string where_they_are() {
    std::string out;
    for (const auto& [id, machine] : world_->machines()) {
      const wire::StatusReply one = machine->server().status();
      out += to_string(id) + ": sequence " + std::to_string(one.sequence()) + ", wide view " +
             std::to_string(one.wide_view()) + ", local " + std::to_string(one.local_committed()) +
             ", waiting " + std::to_string(one.queued_events()) + "\n";
      for (const wire::Counter& counter : one.counters()) {
        if (id.server > 0 || counter.name().starts_with("local.")) continue;
        out += "    " + counter.name() + " " + std::to_string(counter.value()) + "\n";
      }
    }
    return out;
  }

  void finish(Duration bound = 60s) {
    EXPECT_TRUE(wait(bound, [this] { return level(); })) << where_they_are();
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s)) << where_they_are();
    EXPECT_GT(world_->checker().digests_compared(), 0U);
  }

  std::unique_ptr<World> world_;
};

class SiteAway : public Merges {};
INSTANTIATE_TEST_SUITE_P(
    Merges, SiteAway,
    testing::Values(NamedCluster{"PaxosOverPaxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
                    NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PbftOverPbft",
                                 test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft)},
                    NamedCluster{"PaxosOverSingle", test_cluster(3, 1, LocalProtocol::kSingle)},
                    NamedCluster{"PbftOverSingle",
                                 test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)}),
    [](const auto& one) { return one.param.name; });

TEST_P(SiteAway, TakesTheStateOfOthersUnderLoad) {
  make_and_miss(GetParam().config);
  world_->inject(CutSite{kAwaySite, false});
  EXPECT_TRUE(wait(60s, [this] { return counted(kAwaySite, "machine.wide state: installed") > 0; }))
      << where_they_are();
  finish();
}

class PowerLoss : public Merges {};
INSTANTIATE_TEST_SUITE_P(
    Merges, PowerLoss,
    testing::Values(NamedCluster{"PaxosOverPaxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
                    NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PaxosOverTrusted", test_cluster(3, 3, LocalProtocol::kTrusted)}),
    [](const auto& one) { return one.param.name; });

// The installation is in the site's log, and the other sites discard that state during the outage.
TEST_P(PowerLoss, JustBeforeTheInstallationDoesNotStopTheSite) {
  constexpr Duration kOutage = 12s;
  const SiteConfig& site = GetParam().config.sites[kAwaySite];
  const bool is_pbft = site.protocol == LocalProtocol::kPbft;
  make_and_miss(GetParam().config);
  world_->inject(Ambush{.site = kAwaySite,
                        .traps = {{Deed::kProposesState}},
                        .how = Ambush::How::kRestartSite,
                        .late = is_pbft ? 1ms : 0ms,  // until the servers have voted
                        .dark = kOutage});
  world_->inject(CutSite{kAwaySite, false});
  ASSERT_TRUE(wait(60s, [this] { return !world_->machine({kAwaySite, 0}).running(); }));
  const Sequence then = world_->checker().agreed();
  (void)take_probe_counts();
  each_away([this](ServerId id, Machine&) { world_->inject(Crash{id}); });  // the executors too
  world_->run_for(kOutage);
  each_away([this](ServerId id, Machine&) { world_->inject(Restart{id}); });
  ASSERT_GT(world_->checker().agreed(), then + 4 * kInterval);
  finish();
  if (site.has_executors()) return;  // They fetch a newer state instead.
  EXPECT_GE(take_probe_counts().at("reported state outlasts a restart"), site.quorums().quorum());
}

// Whose processors are busy enough without it: what is of no use to it must not keep it from what
// is.
TEST_F(Merges, SoonOnSlowMachines) {
  ClusterConfig config = test_cluster(3, 4);
  config.topology.wide = {1ms, 1'000'000'000, 0};
  make_and_miss(config, 20);
  world_->inject(CutSite{kAwaySite, false});
  finish(10s);
}

// One server lies at the site that gives, and one at the site that takes.
TEST_F(Merges, InSpiteOfLyingSources) {
  make_and_miss(test_cluster(3, 4));
  world_->corrupt({{0, 1}}, lie_in_transfer());
  world_->corrupt({{kAwaySite, 3}}, lie_in_transfer());
  world_->inject(CutSite{kAwaySite, false});
  EXPECT_TRUE(
      wait(60s, [this] { return counted(kAwaySite, "machine.wide state: installed") > 0; }));
  EXPECT_GT(counted(kAwaySite, "server.transfer: a source lies"), 0U);
  finish();
}

// All of the leader site lies to it, so that a whole site's word on a state is worth nothing.
TEST_F(Merges, InSpiteOfALyingSite) {
  make_and_miss(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft));
  world_->corruption().corrupt_site(0, lie_in_transfer());
  world_->inject(CutSite{kAwaySite, false});
  EXPECT_TRUE(wait(60s, [this] { return counted(kAwaySite, "machine.wide state: installed") > 0; }))
      << where_they_are();
  EXPECT_GT(counted(kAwaySite, "server.transfer: a source lies"), 0U);
  finish();
}

// All its servers stop at once while they fetch, and when the first of them has installed.
TEST_F(Merges, InSpiteOfCrashesOfTheWholeSite) {
  make_and_miss(test_cluster(3, 3, LocalProtocol::kPaxos));
  const auto restart = [this] {
    each_away([this](ServerId id, Machine&) { world_->inject(Crash{id}); });
    world_->run_for(100ms);
    each_away([this](ServerId id, Machine&) { world_->inject(Restart{id}); });
  };
  world_->inject(CutSite{kAwaySite, false});
  const auto fetching = [this] {
    return world_->machine({kAwaySite, 0}).server().status().transfer().pages() > 0;
  };
  ASSERT_TRUE(wait(60s, fetching)) << where_they_are();
  restart();
  ASSERT_TRUE(wait(60s, [this] { return counted(kAwaySite, "machine.wide state: installed") > 0; }))
      << where_they_are();
  restart();
  finish();
}

}  // namespace
}  // namespace steward::sim
