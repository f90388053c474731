// Agreed time in every composition: what it costs, how late it is, and what cannot stop it.

#include <gmock/gmock.h>

#include <optional>
#include <string>
#include <vector>

#include "service/request/history.pb.h"
#include "sim/testing/world_case.h"

namespace steward::sim {
namespace {

class AgreedTime : public WorldCase, public testing::WithParamInterface<NamedCluster> {
 protected:
  void start(WorldOptions options = {}) {
    config_ = GetParam().config;
    options.workload.users = 0;
    world_ = *World::make(config_, options);
    world_->start_clients();
    world_->run_for(3s);
  }

  // All keys have a history, which keeps its entries for 9 s.
  void start_with_history(WorldOptions options) {
    options.workload.has_windows = true;
    start(options);
    kv::HistoryOrder history;
    history.mutable_add()->set_keep_ms(9000);
    kv::Request request;
    request.set_history_order(history.SerializeAsString());
    wire::Update order;
    order.set_payload(request.SerializeAsString());
    give({0, 0}, *world_->keys().clients[0], 1, order);
    world_->run_for(2s);
  }

  kv::Value run(const std::vector<Bytes>& words) {
    kv::Request request;
    request.set_client_time_ms(1);
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
    std::optional<Bytes> answer;
    world_->clients(1).submit(request.SerializeAsString(),
                              [&](const Result<Bytes>& result) { answer = result.value(); });
    while (!answer) world_->run_for(10ms);
    kv::Response response;
    EXPECT_TRUE(response.ParseFromString(*answer));
    return response.values(0);
  }

  // Returns the deadline as a true time.
  Duration set_key(const std::string& key, Duration time_to_live) {
    const Duration deadline = world_->now() + time_to_live;
    const UnixMs at = WallClocks::kStart + static_cast<UnixMs>(deadline / 1ms);
    run({"SET", key, "", "PXAT", std::to_string(at)});
    return deadline;
  }

  // How long after its deadline some server has removed a key.
  Duration lateness(const std::string& key) {
    const Duration deadline = set_key(key, 20s);
    while (world_->checker().has_deadlines() && world_->now() < deadline + 120s)
      world_->run_for(5ms);
    return world_->now() - deadline;
  }
};

TEST_P(AgreedTime, CostsNothingUntilADeadlinePasses) {
  start();
  set_key("a", 60s);
  world_->run_for(50s);
  EXPECT_EQ(world_->checker().clock_reports(), 0U);
  ASSERT_TRUE(world_->settle(15s));
  world_->run_for(3s);
  const std::uint64_t reports = world_->checker().clock_reports();
  world_->run_for(60s);
  EXPECT_EQ(world_->checker().clock_reports(), reports);
}

// The links take 50 ms. The bound is the skew, one crossing to the leader, and three to commit.
TEST_P(AgreedTime, PassesADeadlineSoonWithTheReportsOfFewServers) {
  start();
  lateness("first");
  world_->run_for(3s);
  const std::uint64_t before = world_->checker().clock_reports();
  const Duration late = lateness("second");
  EXPECT_GT(late, -WallClocks::kMostSkew);
  EXPECT_LT(late, WallClocks::kMostSkew + 4 * 50ms + 100ms);
  world_->run_for(3s);
  EXPECT_LE(world_->checker().clock_reports() - before, world_->machines().size() * 3 / 4);
}

TEST_P(AgreedTime, IsNotMovedByAClockThatIsAYearAhead) {
  WorldOptions options;
  options.clocks = {7, ServerId{0, GetParam().config.sites[0].first_holder()}, 1000s};
  start(options);
  EXPECT_GT(lateness("a"), -WallClocks::kMostSkew);
}

TEST_P(AgreedTime, ForgetsAClockThatIsCorrectedWhileNoKeyHasADeadline) {
  WorldOptions options;
  options.clocks = {7, ServerId{0, GetParam().config.sites[0].first_holder()}, 40s};
  start(options);
  lateness("a");
  world_->run_for(10s);
  const std::uint64_t before = world_->checker().clock_reports();
  world_->run_for(20s);
  EXPECT_EQ(world_->checker().clock_reports(), before + 1);
}

TEST_P(AgreedTime, ReportsAloneCountAsProgress) {
  start();
  kv::Request request;
  request.set_client_time_ms(WallClocks::kStart);
  for (int i = 0; i < 150; ++i) {
    const std::vector<Bytes> words = {"PSETEX", std::to_string(i), std::to_string(4000 + 60 * i),
                                      ""};
    request.add_commands()->mutable_args()->Add(words.begin(), words.end());
  }
  world_->clients(0).submit(request.SerializeAsString(), [](const Result<Bytes>&) {});
  world_->run_for(11s);
  EXPECT_FALSE(world_->checker().has_deadlines());
  EXPECT_EQ(status({0, 0}).updates_executed(), 1 + world_->checker().clock_reports());
  EXPECT_EQ(status({0, 0}).local_view() + status({0, 0}).wide_view(), 0U);
}

TEST_P(AgreedTime, ReportsDoNotPileUpWhileNothingIsOrdered) {
  start();
  lateness("first");
  set_key("second", 3s);
  const std::uint64_t before = world_->checker().clock_reports();
  for (SiteId site = 0; site < config_.sites.size(); ++site) world_->inject(CutSite{site, true});
  world_->run_for(12s);
  world_->heal();
  ASSERT_TRUE(world_->settle(60s));
  world_->run_for(10s);
  EXPECT_LE(world_->checker().clock_reports() - before, 2 * world_->machines().size());
}

// The reports that wait through the stall are stale, and advance the time by small steps. A missing
// key has a revision only while the entry of its removal is kept.
TEST_P(AgreedTime, AnEntryOfAHistoryIsKeptForItsRetentionAfterAStall) {
  start_with_history({});
  for (const Duration stall : {9s, 12s, 17s}) {
    run({"SET", "key", "value"});
    world_->run_for(12s);
    for (SiteId site = 0; site < config_.sites.size(); ++site) world_->inject(CutSite{site, true});
    world_->after(stall, [this] { world_->heal(); });
    run({"DEL", "key"});
    world_->run_for(3s);
    EXPECT_THAT(run({"REVISION", "key"}).bulk(), testing::MatchesRegex("[1-9].*")) << stall / 1s;
  }
}

// That server helps to advance the time, so fewer of the others tick. It cannot settle the time.
TEST_P(AgreedTime, AnEntryOfAHistoryLeavesInTimeBesideAClockThatIsAYearAhead) {
  WorldOptions options;
  options.clocks = {7, ServerId{0, GetParam().config.sites[0].first_holder()}, 1000s};
  start_with_history(options);
  run({"SET", "key", "value"});
  world_->run_for(12s);
  run({"DEL", "key"});
  world_->run_for(7s);
  EXPECT_THAT(run({"REVISION", "key"}).bulk(), testing::MatchesRegex("[1-9].*"));
  world_->run_for(4s);
  EXPECT_EQ(run({"REVISION", "key"}).bulk(), "0-0");
}

TEST_P(AgreedTime, GoesOnAfterTheLossOfAnySite) {
  for (SiteId site = 0; site < GetParam().config.sites.size(); site += 2) {
    start();
    lateness("first");
    for (const ServerId id : world_->cluster().servers_of(site)) world_->inject(Crash{id});
    EXPECT_LT(lateness("second"), 20s) << site;
  }
}

TEST_P(AgreedTime, LeasesChangeHandsOnlyAfterTheyHaveEnded) {
  WorldOptions options;
  options.lease_users = 2;
  options.has_burst_of_deadlines = GetParam().name == "FlatPaxos";
  start(options);
  world_->run_for(12s);
  world_->stop_clients();
  EXPECT_TRUE(world_->settle(60s));
  EXPECT_GT(world_->client_pool().lease_users().taken_after_expiry(), 0U);
}

INSTANTIATE_TEST_SUITE_P(
    Time, AgreedTime,
    testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PbftOverPaxos",
                                 test_cluster(4, 3, LocalProtocol::kPaxos, WideProtocol::kPbft)},
                    NamedCluster{"FlatPaxos", test_cluster(3, 1, LocalProtocol::kSingle)},
                    NamedCluster{"Trusted", test_cluster(3, 3, LocalProtocol::kTrusted)},
                    NamedCluster{"Steward",
                                 test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

}  // namespace
}  // namespace steward::sim
