// No timeout lets an empty or restored site vote, and a fork is noticed if one happens all the same
// (docs/protocols/state-loss.md).
#include <gtest/gtest.h>

#include "common/probe.h"
#include "sim/testing/clusters.h"
#include "sim/testing/violations.h"
#include "sim/world.h"

namespace steward::sim {
namespace {

ClusterConfig steward_sites() {
  return test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward);
}

class RecoveryCase : public testing::TestWithParam<NamedCluster> {
 protected:
  using Disks = DiskFaults::Disks;

  void make(ClusterConfig config, WorldOptions options = {}) {
    config.ordering.wide_checkpoint_interval = 8;
    if (config.wide == WideProtocol::kSteward) config.ordering.checkpoint_interval = 8;
    config.ordering.wide_window = 16;
    options.workload.users = 1;
    options.workload.think = 200ms;
    world_ = *World::make(config, options);
    world_->start_clients();
  }

  std::vector<ServerId> servers_of(SiteId site) const { return world_->cluster().servers_of(site); }
  template <class Fault>
  void inject_at(SiteId site) {
    for (const ServerId id : servers_of(site)) world_->inject(Fault{id});
  }
  wire::StatusReply status(SiteId site) { return world_->machine({site, 0}).server().status(); }
  bool within(Duration bound, const std::function<bool()>& condition) {
    const Duration end = world_->now() + bound;
    while (!condition() && world_->now() < end) world_->run_for(50ms);
    return condition();
  }
  bool serves(SiteId site, Duration bound = 120s) {
    const auto& answers = world_->clients(site).update_latencies();
    const std::size_t before = answers.size();
    return within(bound, [&] { return answers.size() >= before + 3; });
  }
  bool raises() {
    world_->inject(Upgrade{});
    return within(30s, [this] { return Rules(status(2).rules()).is(Rules::newest()); });
  }
  bool waits_for(SiteId site, SiteId other) {
    const wire::WaitStatus wait = status(site).wait();
    return wait.sites_size() == 1 && wait.sites(0) == other;
  }

  void separate(SiteId one, SiteId other, bool on) {
    world_->inject(Block{servers_of(one), servers_of(other), on});
    world_->inject(Block{servers_of(other), servers_of(one), on});
  }
  bool has_start_record(SiteId site) {
    return std::ranges::any_of(servers_of(site), [this](ServerId id) {
      return !world_->machine(id).disk().scan("v")->empty();
    });
  }

  // Leaves site 2 and site `knowing` cut off, after writes that site 2 has missed.
  void write_without_site_2(SiteId knowing) {
    world_->inject(CutSite{2, true});
    world_->run_for(500ms);
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(serves(knowing));
    world_->inject(CutSite{knowing, true});
  }

  // Site `lost` forgets writes that only site `knowing` also has, and meets only site 2.
  void lose_writes(SiteId lost, SiteId knowing, Disks disks) {
    ASSERT_TRUE(serves(2));
    world_->inject(CutSite{2, true});
    world_->run_for(500ms);
    world_->inject(BackUpSite{lost});
    write_without_site_2(knowing);
    world_->disk_faults().lose_site(lost, disks);
    world_->inject(CutSite{2, false});
  }

  void expect_recovery(SiteId lost, SiteId knowing) {
    EXPECT_FALSE(serves(2, 20s));
    EXPECT_TRUE(waits_for(lost, knowing) || status(lost).site_silence() == wire::SITE_LEARNS);
    world_->inject(CutSite{knowing, false});
    ASSERT_TRUE(within(120s, [&] { return status(lost).site_silence() == wire::SITE_VOTES; }));
    world_->inject(CutSite{knowing, true});
    EXPECT_TRUE(serves(lost)) << "the site counts again";
    expect_one_history();
  }

  void expect_one_history() {
    world_->heal();
    world_->stop_clients();
    EXPECT_TRUE(world_->settle(120s));
  }

  std::unique_ptr<World> world_;
};

using StartWait = RecoveryCase;

TEST_P(StartWait, ARestoredSiteWaitsForTheSiteThatKnowsBetter) {
  make(GetParam().config);
  lose_writes(1, 0, Disks::kDeclaredBackups);
  expect_recovery(1, 0);
}

TEST_P(StartWait, AnEmptyLeaderSiteWaitsForTheSiteThatKnowsBetter) {
  make(GetParam().config);
  lose_writes(0, 1, Disks::kEmpty);
  expect_recovery(0, 1);
}

TEST_P(StartWait, StrictRecoveryNeedsNoDeclaration) {
  ClusterConfig config = GetParam().config;
  config.strict_recovery = true;
  make(config);
  lose_writes(1, 0, Disks::kBackups);
  expect_recovery(1, 0);
}

TEST_P(StartWait, AnEmptySiteOfARaisedClusterWaits) {
  WorldOptions options;
  options.rules = Rules::oldest().number();
  make(GetParam().config, options);
  ASSERT_TRUE(raises());
  lose_writes(1, 0, Disks::kEmpty);
  // Site 2 is heard, but its answers are late.
  world_->inject(Block{servers_of(1), servers_of(2), true});
  world_->run_for(10s);
  world_->inject(Block{servers_of(1), servers_of(2), false});
  expect_recovery(1, 0);
}

TEST_P(StartWait, AnEmptyLeaderSiteOfAnIdleClusterRecovers) {
  make(GetParam().config);
  ASSERT_TRUE(serves(2));
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(30s));
  world_->disk_faults().lose_site(0, Disks::kEmpty);
  ASSERT_TRUE(within(30s, [&] { return status(0).site_silence() == wire::SITE_LEARNS; }));
  EXPECT_TRUE(within(120s, [&] { return status(0).site_silence() == wire::SITE_VOTES; }));
  expect_one_history();
}

TEST_P(StartWait, AFirstStartWithoutASiteNeedsAStatementAndALaterRestartDoesNot) {
  make(GetParam().config);
  inject_at<Crash>(2);
  EXPECT_FALSE(serves(0, 15s));
  EXPECT_TRUE(waits_for(0, 2) && waits_for(1, 2));
  world_->inject(DeclareGone{2});
  EXPECT_TRUE(serves(0));
  inject_at<Crash>(1);
  inject_at<Restart>(1);
  EXPECT_TRUE(serves(1));
  expect_one_history();
}

TEST_P(StartWait, UnderStrictRecoveryAllSitesRestartAtOnceAndOneAloneNeedsAStatement) {
  ClusterConfig config = GetParam().config;
  config.strict_recovery = true;
  make(config);
  ASSERT_TRUE(serves(2));
  for (SiteId site = 0; site < 3; ++site) inject_at<Crash>(site);
  world_->heal();
  ASSERT_TRUE(serves(2));
  inject_at<Crash>(2);
  inject_at<Crash>(1);
  inject_at<Restart>(1);
  world_->run_for(2s);
  EXPECT_FALSE(serves(0, 15s));
  world_->inject(DeclareGone{2});
  EXPECT_TRUE(serves(1));
  expect_one_history();
}

INSTANTIATE_TEST_SUITE_P(Compositions, StartWait,
                         testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                                         NamedCluster{"PaxosOverPaxos",
                                                      test_cluster(3, 3, LocalProtocol::kPaxos)},
                                         NamedCluster{"Steward", steward_sites()}),
                         testing::PrintToStringParamName());

class ComposedStartWait : public RecoveryCase {
 protected:
  void make_oldest(const ClusterConfig& config) {
    WorldOptions options;
    options.rules = Rules::oldest().number();
    make(config, options);
  }

  // Site 2 hears nothing of site 1 after the backup, so it cannot contradict it.
  void restore_from_before_the_raise(Disks disks) {
    ASSERT_TRUE(serves(2));
    separate(1, 2, true);
    world_->run_for(500ms);
    world_->inject(BackUpSite{1});
    ASSERT_TRUE(raises());
    world_->run_for(8s);
    write_without_site_2(0);
    inject_at<Crash>(1);
    world_->disk_faults().lose_site(1, disks);
    inject_at<Restart>(1);
    world_->run_for(1s);
    world_->inject(CutSite{2, false});
    separate(1, 2, false);
  }
};

TEST_P(ComposedStartWait, ASiteRestoredFromBelowVersion2WaitsInARaisedCluster) {
  make_oldest(GetParam().config);
  restore_from_before_the_raise(Disks::kDeclaredBackups);
  expect_recovery(1, 0);
}

TEST_P(ComposedStartWait, StrictRecoveryCoversABackupFromBelowVersion2) {
  ClusterConfig config = GetParam().config;
  config.strict_recovery = true;
  make_oldest(config);
  restore_from_before_the_raise(Disks::kBackups);
  expect_recovery(1, 0);
}

TEST_P(ComposedStartWait, ARollingRestartWithTheDeclarationDoesNotOutlastTheWait) {
  make(GetParam().config);
  lose_writes(1, 0, Disks::kDeclaredBackups);
  world_->run_for(3s);
  for (const ServerId id : servers_of(1)) {
    world_->inject(Crash{id});
    world_->machine(id).declare_restored(true);
    world_->run_for(200ms);
    world_->inject(Restart{id});
    world_->run_for(1s);
  }
  expect_recovery(1, 0);
  EXPECT_FALSE(has_start_record(1));

  world_->inject(CutSite{2, true});
  inject_at<Crash>(1);
  for (const ServerId id : servers_of(1)) world_->machine(id).declare_restored(false);
  inject_at<Restart>(1);
  world_->start_clients();
  EXPECT_TRUE(serves(1)) << "a plain restart does not wait for site 2";
}

INSTANTIATE_TEST_SUITE_P(Compositions, ComposedStartWait,
                         testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                                         NamedCluster{"PaxosOverPaxos",
                                                      test_cluster(3, 3, LocalProtocol::kPaxos)}),
                         testing::PrintToStringParamName());

using PaxosServerWait = ComposedStartWait;

TEST_F(PaxosServerWait, OneThatHasLostItsStateDoesNotTellAnEmptySiteThatTheClusterIsOld) {
  make_oldest(test_cluster(3, 3, LocalProtocol::kPaxos));
  separate(1, 2, true);
  ASSERT_TRUE(serves(2));
  ASSERT_TRUE(raises());
  world_->run_for(10s);
  write_without_site_2(0);

  // It gets the short answers of its site but not the state, and then restarts.
  const ServerId wiped{2, 2};
  world_->inject(Wipe{wiped});
  world_->network().lose([wiped](ServerId from, ServerId to, const Bytes& frame) {
    return to == wiped && from.site == wiped.site && frame.size() > 250;
  });
  world_->inject(Restart{wiped});
  world_->run_for(1s);
  world_->inject(Crash{wiped});
  world_->inject(Restart{wiped});

  world_->disk_faults().lose_site(1, Disks::kEmpty);
  separate(1, 2, false);
  world_->inject(Block{{{2, 0}, {2, 1}}, servers_of(1), true});
  world_->inject(CutSite{2, false});
  world_->run_for(2s);
  separate(1, 2, false);
  world_->network().lose({});
  expect_recovery(1, 0);
}

TEST_F(PaxosServerWait, ANewSiteStartsWithoutAServerOnlyAfterAStatement) {
  make(test_cluster(1, 3, LocalProtocol::kPaxos));
  world_->inject(Crash{{0, 2}});
  EXPECT_FALSE(serves(0, 15s));
  world_->inject(DeclareGone{0, 2});
  EXPECT_TRUE(serves(0));
  expect_one_history();
}

TEST_F(PaxosServerWait, ARestoredServerWaitsEvenIfItIsStartedAgainWithoutTheDeclaration) {
  make(test_cluster(1, 3, LocalProtocol::kPaxos));
  ASSERT_TRUE(serves(0));
  world_->inject(Crash{{0, 2}});
  world_->inject(Backup{{0, 1}});
  ASSERT_TRUE(serves(0));
  world_->inject(Crash{{0, 0}});
  world_->inject(Rollback{{0, 1}});
  world_->machine({0, 1}).declare_restored(true);
  world_->inject(Restart{{0, 1}});
  world_->run_for(1s);
  world_->inject(Crash{{0, 1}});
  world_->machine({0, 1}).declare_restored(false);
  world_->inject(Restart{{0, 1}});
  world_->inject(Restart{{0, 2}});
  EXPECT_FALSE(serves(0, 15s));
  EXPECT_FALSE(world_->machine({0, 1}).server().voting());
  expect_one_history();
}

TEST_F(PaxosServerWait, OneThatCatchesUpThroughAnEarlierStartDoesNotReleaseItsRestoredSite) {
  make(test_cluster(3, 3, LocalProtocol::kPaxos));
  ASSERT_TRUE(serves(2));
  inject_at<Crash>(1);
  world_->inject(Restart{{1, 0}});
  world_->inject(Restart{{1, 1}});
  ASSERT_TRUE(serves(1));
  world_->run_for(8s);
  lose_writes(1, 0, Disks::kDeclaredBackups);
  world_->inject(Restart{{1, 2}});
  expect_recovery(1, 0);
}

class InflatesItsStartAnswers final : public Strategy {
 public:
  std::string name() const override { return "inflates its start answers"; }
  void send(const Scene& /*scene*/, Parcel parcel, std::vector<Parcel>& out) override {
    wire::Introduction body;
    if (parcel.message.kind == wire::KIND_INTRODUCTION &&
        body.ParseFromString(parcel.message.body) && body.has_start_answer()) {
      body.mutable_start_answer()->set_waits(false);
      body.mutable_start_answer()->set_executed(1ULL << 40);
      parcel.message.body = body.SerializeAsString();
    }
    out.push_back(std::move(parcel));
  }
};

using StewardWait = RecoveryCase;

TEST_F(StewardWait, ALiarInTheLostSiteDoesNotKeepLateServersWaiting) {
  make(steward_sites());
  ASSERT_TRUE(serves(2));
  world_->stop_clients();
  ASSERT_TRUE(world_->settle(30s));
  for (const ServerIndex late : {1U, 2U}) world_->inject(Crash{{1, late}});
  world_->disk_faults().lose_site(1, Disks::kEmpty);
  world_->corrupt({{1, 3}}, std::make_unique<InflatesItsStartAnswers>());
  world_->run_for(30s);
  for (const ServerIndex late : {1U, 2U}) world_->inject(Restart{{1, late}});
  world_->run_for(30s);
  world_->inject(CutSite{2, true});
  world_->start_clients();
  EXPECT_TRUE(serves(1));
}

TEST_F(StewardWait, ASiteThatAnswersTooLittleAndThenDiesCanBeDeclaredGone) {
  make(steward_sites());
  world_->corrupt({{2, 0}}, std::make_unique<InflatesItsStartAnswers>());
  world_->inject(Crash{{2, 3}});
  world_->run_for(3s);
  inject_at<Crash>(2);
  world_->run_for(5s);
  world_->inject(DeclareGone{2});
  EXPECT_TRUE(serves(0));
}

// Gives the same answers whatever its one page holds.
class Constant final : public StateMachine {
 public:
  explicit Constant(Bytes page) : page_(std::move(page)) {}

  Bytes apply(BytesView /*payload*/) override { return {}; }
  Bytes query(BytesView /*payload*/) const override { return {}; }
  PageChanges collect() override { return {{0, page_}}; }
  bool load(const std::map<PageKey, Bytes>& pages) override {
    page_ = pages.at(0);
    return true;
  }
  std::uint64_t size() const override { return 1; }

 private:
  Bytes page_;
};

class Fork : public RecoveryCase {
 protected:
  void SetUp() override {
    expect_violation("agreement:");
    allow_violation("");  // Other promises rest on agreement.
  }

  // The servers of the first so many sites begin with another state than the others.
  void make_different(const ClusterConfig& config, SiteId sites) {
    const std::size_t servers = sites * config.sites[0].servers.size();
    WorldOptions options;
    // The first service is the checker's, and the next ones are those of the servers in order.
    options.service = [servers, made = std::make_shared<std::size_t>(0)] {
      const std::size_t number = (*made)++;
      return std::make_unique<Constant>(number > 0 && number <= servers ? "other" : "usual");
    };
    make(config, options);
  }

  bool has_stopped(SiteId site) {
    return std::ranges::all_of(world_->machines(), [site](const auto& entry) {
      return entry.first.site != site || entry.second->server().status().fork().stopped();
    });
  }
};

TEST_P(Fork, ASiteThatDiffersFromAQuorumStopsUntilItIsEmptiedAndTheOthersRaiseAnAlarm) {
  make_different(GetParam().config, 1);
  ASSERT_TRUE(within(60s, [&] { return has_stopped(0); }));
  const Sequence executed = status(0).sequence();
  EXPECT_TRUE(serves(1));
  EXPECT_TRUE(within(60s, [&] { return status(1).fork().sites_size() == 1; }));
  EXPECT_FALSE(status(1).fork().stopped());
  EXPECT_FALSE(serves(0, 10s));
  EXPECT_EQ(status(0).sequence(), executed);

  world_->disk_faults().lose_site(0, Disks::kEmpty);
  EXPECT_TRUE(serves(0));
  EXPECT_TRUE(within(60s, [&] { return !status(1).has_fork(); }));
}

INSTANTIATE_TEST_SUITE_P(
    Compositions, Fork,
    testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PbftOverPaxos",
                                 test_cluster(4, 3, LocalProtocol::kPaxos, WideProtocol::kPbft)},
                    NamedCluster{"FlatPaxos", test_cluster(3, 1, LocalProtocol::kSingle)},
                    NamedCluster{"Steward", steward_sites()}),
    testing::PrintToStringParamName());

using ForkedHistory = Fork;

TEST_F(ForkedHistory, WithoutAQuorumOnEitherSideNobodyStops) {
  make_different(test_cluster(4, 1, LocalProtocol::kSingle), 2);
  ASSERT_TRUE(within(60s, [&] { return status(0).fork().sites_size() == 2; }));
  world_->run_for(10s);
  for (SiteId site = 0; site < 4; ++site) {
    EXPECT_EQ(status(site).fork().sites_size(), 2);
    EXPECT_FALSE(status(site).fork().stopped());
  }
}

TEST_F(ForkedHistory, AfterAnUndeclaredRestoreStopsTheSiteThatKeptTheWrites) {
  for (const ClusterConfig& config : {test_cluster(3, 4), steward_sites()}) {
    make(config);
    lose_writes(1, 0, Disks::kBackups);
    const Sequence before = status(0).sequence();
    inject_at<Crash>(0);
    ASSERT_TRUE(within(120s, [&] { return status(2).sequence() > before + 80; }));
    inject_at<Restart>(0);
    world_->inject(CutSite{0, false});
    ASSERT_TRUE(within(60s, [&] { return has_stopped(0); }));
    inject_at<Crash>(0);
    inject_at<Restart>(0);
    world_->run_for(10s);
    EXPECT_TRUE(has_stopped(0));
    EXPECT_EQ(status(0).fork().sites_size(), 2);
  }
}

TEST_F(ForkedHistory, ASiteThatMeetsOnlyOneOfTheOthersDoesNotTakeItsState) {
  for (const ClusterConfig& config : {test_cluster(3, 3, LocalProtocol::kPaxos), steward_sites()}) {
    for (const SiteId late : {1U, 2U}) {
      make(config);
      lose_writes(1, 0, Disks::kBackups);
      world_->run_for(1s);
      const wire::StatusReply before = status(0);
      inject_at<Crash>(0);
      ASSERT_TRUE(within(120s, [&] { return status(2).sequence() > before.sequence() + 80; }));
      inject_at<Restart>(0);
      separate(0, late, true);
      world_->inject(CutSite{0, false});
      world_->run_for(10s);
      EXPECT_EQ(status(0).fork().sites_size(), 1);
      inject_at<Crash>(0);
      inject_at<Restart>(0);
      EXPECT_EQ(status(0).fork().sites_size(), 1) << "the alarm is stored";
      world_->run_for(10s);
      separate(0, late, false);
      EXPECT_TRUE(within(60s, [&] { return has_stopped(0); }));
      EXPECT_EQ(status(0).sequence(), before.sequence());
    }
  }
}

TEST_F(ForkedHistory, AConfirmationFromBeforeTheForkDoesNotCount) {
  for (const ClusterConfig& config : {test_cluster(3, 3, LocalProtocol::kPaxos), steward_sites()}) {
    make(config);
    ASSERT_TRUE(serves(2));
    world_->inject(CutSite{2, true});
    world_->run_for(500ms);
    world_->inject(BackUpSite{1});
    for (int i = 0; i < 14; ++i) ASSERT_TRUE(serves(0));
    world_->stop_clients();
    world_->run_for(4s);  // Site 1 confirms the newest checkpoint of site 0.
    world_->inject(CutSite{0, true});
    const Sequence before = status(0).sequence();
    world_->disk_faults().lose_site(1, Disks::kBackups);
    world_->inject(CutSite{2, false});
    world_->start_clients();
    ASSERT_TRUE(within(120s, [&] { return status(2).sequence() > before + 80; }));
    world_->inject(CutSite{0, false});
    EXPECT_TRUE(within(60s, [&] { return has_stopped(0); }));
    EXPECT_EQ(status(0).sequence(), before);
  }
}

// Each restart of the whole site closes its links until the timeout for the silent site has passed.
TEST(RestartingPaxosServer, IsNotTakenForARestartOfItsSiteWhenMessagesOvertakeEachOther) {
  WorldOptions options;
  options.workload.users = 1;
  options.workload.think = 100ms;
  const auto world = *World::make(test_cluster(3, 3, LocalProtocol::kPaxos), options);
  world->start_clients();
  world->run_for(1s);
  world->inject(CutSite{1, true});
  world->inject(SetNetwork{{.jitter = 15ms}});
  world->inject(RestartLoop{{2, 1}, 300ms, 50ms});
  (void)take_probe_counts();
  const std::size_t before = world->clients(0).update_latencies().size();
  world->run_for(10s);
  EXPECT_EQ(take_probe_counts().at("site restarts as a whole"), 0U);
  EXPECT_GT(world->clients(0).update_latencies().size(), before + 10);
}

}  // namespace
}  // namespace steward::sim
