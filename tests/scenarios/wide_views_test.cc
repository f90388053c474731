// The leader site is lost, cut off, silent or lying: another one takes over, nothing that a client
// was told is lost, and who comes back follows.
#include <gtest/gtest.h>

#include <algorithm>

#include "service/request/kv.pb.h"
#include "sim/run.h"
#include "sim/testing/clusters.h"

namespace steward::sim {
namespace {

// A pbft site, a paxos site and one of a single server.
ClusterConfig mixed_cluster() {
  ClusterConfig config = test_cluster(3, 4);
  config.sites[1].protocol = LocalProtocol::kPaxos;
  config.sites[1].servers.resize(3);
  config.sites[2].protocol = LocalProtocol::kSingle;
  config.sites[2].servers.resize(1);
  config.sites[2].faults = 0;
  return config;
}

std::vector<NamedCluster> compositions() {
  return {{"PaxosOverPbft", test_cluster(3, 4)},
          {"PbftOverPbft", test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft)},
          {"PaxosOverPaxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
          {"PaxosOverSingle", test_cluster(3, 1, LocalProtocol::kSingle)},
          {"PbftOverSingle", test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)},
          {"PaxosOverMixed", mixed_cluster()}};
}

// What a site has said when it is cut off is decided without it.
constexpr Duration kUnderWay = 500ms;

// T0, until the leader site is known to be late; its time-out, and as much for the change itself.
Duration replaced_within(const ClusterConfig& config) {
  return config.timeouts.client_retry + 2 * wide_view_change(config);
}

class WideViews : public testing::Test {
 protected:
  void make(const ClusterConfig& config, std::uint32_t users = 2, Duration think = 50ms) {
    WorldOptions options;
    options.workload.users = users;
    options.workload.think = think;
    world_ = *World::make(config, options);
    world_->start_clients();
  }

  const ClusterConfig& config() const { return world_->config(); }
  std::uint64_t updates() const { return world_->checker().updates_executed(); }
  std::vector<ServerId> servers_of(SiteId site) const {
    std::vector<ServerId> out;
    for (const auto& [id, machine] : world_->machines()) {
      if (id.site == site) out.push_back(id);
    }
    return out;
  }
  void crash_site(SiteId site) {
    for (const ServerId id : servers_of(site)) world_->inject(Crash{id});
  }
  void restart_site(SiteId site) {
    for (const ServerId id : servers_of(site)) world_->inject(Restart{id});
  }
  wire::StatusReply status(SiteId site) { return world_->machine({site, 0}).server().status(); }
  std::uint64_t answered(SiteId site) const {
    return world_->clients(site).update_latencies().size();
  }

  void expect_progress(std::uint64_t least, const std::string& when) {
    const std::uint64_t before = updates();
    world_->run_for(5s);
    EXPECT_GE(updates(), before + least) << when << "\n" << where_they_are();
  }

  // If the site has fetched a state with the result of an update, the client learns that result
  // from its next repeat, which may take 8 T0 (docs/protocols/clients.md#updates).
  void expect_to_serve_again(SiteId site) {
    const std::uint64_t waiting = answered(site);
    const Duration end = world_->now() + 8 * config().timeouts.client_retry;
    while (answered(site) == waiting && world_->now() < end) world_->run_for(50ms);
    const std::uint64_t before = answered(site);
    expect_progress(50, "site " + std::to_string(site) + " is back");
    EXPECT_GT(answered(site), before + 5);
  }

  // Something is read from the site while so much time passes.
  void expect_read(SiteId site, Duration within) {
    kv::Request request;
    kv::Command* command = request.add_commands();
    command->add_args("GET");
    command->add_args("read " + std::to_string(++reads_));
    const auto answered = std::make_shared<bool>(false);
    world_->clients(site).query(request.SerializeAsString(),
                                [answered](const Result<Bytes>& in) { *answered = in.ok(); });
    world_->run_for(within);
    EXPECT_TRUE(*answered) << "a read from site " << site << " at " << world_->now().count();
  }

  std::string where_they_are() {
    std::string out;
    for (const auto& [id, machine] : world_->machines()) {
      if (!machine->running() || id.server > 0) continue;
      const wire::StatusReply one = machine->server().status();
      out += to_string(id) + ": wide view " + std::to_string(one.wide_view()) +
             (one.wide_changing() ? " (changing)" : "") + ", local view " +
             std::to_string(one.local_view()) + ", sequence " + std::to_string(one.sequence()) +
             ", waiting " + std::to_string(one.queued_events()) + "\n";
      for (const wire::Counter& counter : one.counters()) {
        if (counter.name().starts_with("local.")) continue;
        out += "    " + counter.name() + " " + std::to_string(counter.value()) + "\n";
      }
    }
    return out;
  }

  void finish() {
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s)) << where_they_are();
    EXPECT_GT(world_->checker().digests_compared(), 0U);
  }

  std::unique_ptr<World> world_;
  int reads_ = 0;
};

class EachComposition : public WideViews, public testing::WithParamInterface<NamedCluster> {};
INSTANTIATE_TEST_SUITE_P(WideViews, EachComposition, testing::ValuesIn(compositions()),
                         [](const auto& one) { return one.param.name; });

TEST_P(EachComposition, ALeaderSiteThatStopsIsReplaced) {
  make(GetParam().config);
  world_->run_for(2s);
  crash_site(0);
  world_->run_for(replaced_within(config()));
  expect_progress(50, "site 0 is gone");
  for (SiteId site = 1; site < config().sites.size(); ++site) {
    EXPECT_EQ(status(site).wide_view(), 1U) << where_they_are();
    EXPECT_FALSE(status(site).wide_changing());
  }
  restart_site(0);
  world_->run_for(10s);
  EXPECT_EQ(status(0).wide_view(), 1U) << where_they_are();
  EXPECT_GT(answered(0), 0U);
  expect_progress(50, "site 0 is back");
  finish();
}

TEST_P(EachComposition, ALeaderSiteThatIsCutOffIsReplacedAndFollowsOnItsReturn) {
  make(GetParam().config);
  world_->run_for(2s);
  world_->inject(CutSite{0, true});
  world_->run_for(kUnderWay);
  const std::uint64_t before_it = updates();
  Duration gone = kUnderWay;
  for (; updates() == before_it && gone < 60s; gone += 50ms) expect_read(0, 50ms);
  EXPECT_LE(gone, replaced_within(config())) << "until the others went on";
  for (int reads = 0; reads < 50; ++reads) expect_read(0, 100ms);
  expect_progress(50, "site 0 is cut off");
  world_->inject(CutSite{0, false});
  world_->run_for(10s);
  EXPECT_EQ(status(0).wide_view(), 1U) << where_they_are();
  expect_to_serve_again(0);
  finish();
}

// The first led from the beginning, the second by a change of views; a third would be as the
// second.
TEST_P(EachComposition, OneLeaderSiteAfterTheOtherIsCutOff) {
  make(GetParam().config);
  for (int times = 0; times < 2; ++times) {
    // Until the one before has caught up, it is one of the F.
    world_->run_for(15s);
    const SiteId leader = status(0).leader_site();
    const SiteId other = leader == 0 ? 1 : 0;
    ASSERT_EQ(status(other).leader_site(), leader) << where_they_are();
    ASSERT_EQ(leader == 0, times == 0) << where_they_are();
    world_->inject(CutSite{leader, true});
    // The time-out has grown, and has had time to shrink again.
    world_->run_for(replaced_within(config()) + 2 * wide_view_change(config()));
    expect_progress(50, "site " + std::to_string(leader) + " is cut off");
    EXPECT_NE(status(other).leader_site(), leader);
    world_->inject(CutSite{leader, false});
  }
  finish();
}

TEST_P(EachComposition, AFollowerThatIsCutOffChangesNothing) {
  make(GetParam().config);
  world_->run_for(2s);
  world_->inject(CutSite{2, true});
  world_->run_for(4 * wide_view_change(config()));
  world_->inject(CutSite{2, false});
  world_->run_for(10s);
  for (SiteId site = 0; site < config().sites.size(); ++site) {
    EXPECT_EQ(status(site).wide_view(), 0U) << where_they_are();
  }
  expect_to_serve_again(2);
  finish();
}

TEST_P(EachComposition, NoneIsReplacedWithoutNeed) {
  make(GetParam().config);
  world_->run_for(10s);
  world_->stop_clients();
  world_->run_for(60s);
  for (SiteId site = 0; site < config().sites.size(); ++site) {
    EXPECT_EQ(status(site).wide_view(), 0U) << where_they_are();
  }
  finish();
}

// Nobody but the servers of its own site knows of its update, and nothing is under way.
TEST_P(EachComposition, ALoneClientIsServedByTheNextLeaderSite) {
  make(GetParam().config, 1, 5s);
  world_->run_for(3s);
  crash_site(0);
  const std::uint64_t before = updates();
  world_->run_for(replaced_within(config()) + 8s);
  EXPECT_GT(updates(), before) << where_they_are();
  restart_site(0);
  finish();
}

// A Byzantine site could feign the broken link. Otherwise the lead goes to a site that reaches all.
TEST_P(EachComposition, ALeaderSiteThatIsSilentToOneSiteStaysOnlyIfThatMayLie) {
  make(GetParam().config);
  world_->run_for(2s);
  world_->inject(Block{servers_of(0), servers_of(1), true});
  world_->run_for(2 * replaced_within(config()));
  const std::uint64_t before = answered(1);
  world_->run_for(20s);
  EXPECT_GE(answered(1), before + 5) << where_they_are();
  for (SiteId site = 0; site < config().sites.size(); ++site) {
    EXPECT_EQ(status(site).wide_view(), config().quorums().byzantine ? 0U : 2U) << where_they_are();
  }
  world_->inject(Block{servers_of(0), servers_of(1), false});
  finish();
}

TEST_F(WideViews, UnderLoad) {
  make(test_cluster(3, 4), 200, Duration(0));
  world_->run_for(3s);
  world_->inject(CutSite{0, true});
  world_->run_for(2 * replaced_within(config()));
  expect_progress(1000, "site 0 is cut off");
  world_->inject(CutSite{0, false});
  world_->run_for(15s);
  expect_progress(1000, "site 0 is back");
  finish();
}

// --- sites that lie

class LyingSite : public WideViews, public testing::WithParamInterface<NamedCluster> {
 protected:
  // A pause in which it is found out, then progress.
  void attack(StrategyPtr strategy, Duration found_out) {
    world_->run_for(2s);
    world_->corruption().corrupt_site(0, std::move(strategy));
    world_->run_for(found_out);
    expect_progress(50, "site 0 lies");
    for (SiteId site = 1; site < 4; ++site) EXPECT_GE(status(site).wide_view(), 1U);
    finish();
  }
};
INSTANTIATE_TEST_SUITE_P(
    WideViews, LyingSite,
    testing::Values(NamedCluster{"PbftOverPbft",
                                 test_cluster(4, 4, LocalProtocol::kPbft, WideProtocol::kPbft)},
                    NamedCluster{"PbftOverSingle",
                                 test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)}),
    [](const auto& one) { return one.param.name; });

TEST_P(LyingSite, ThatProposesNothingIsReplaced) {
  make(GetParam().config);
  attack(silent_leader_site(world_->corruption().seal_of(0)), replaced_within(config()));
}

TEST_P(LyingSite, ThatEquivocatesDoesNotDivideAndIsReplaced) {
  make(GetParam().config);
  attack(equivocating_site(world_->corruption().seal_of(0)), replaced_within(config()));
}

TEST_P(LyingSite, ThatStarvesAnotherIsReplaced) {
  make(GetParam().config);
  world_->run_for(2s);
  world_->corruption().corrupt_site(0, starve_site(2));
  world_->run_for(config().timeouts.fair + 2 * replaced_within(config()));
  const std::uint64_t before = answered(2);
  world_->run_for(5s);
  EXPECT_GE(answered(2), before + 10) << where_they_are();
  finish();
}

}  // namespace
}  // namespace steward::sim
