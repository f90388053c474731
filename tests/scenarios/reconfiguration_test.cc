// Changes of the configuration under load and faults (docs/protocols/epochs.md). Forged
// links and unsafe changes have unit tests in src/protocol/epochs/.
#include "reconfiguration.h"

#include "server/state/testing/memory_store.h"
#include "sim/attacks/attacks.h"

namespace steward::sim {
namespace {

// As the leader, it orders updates but no timeout for the first second of a later epoch.
class DelaysTheInitialState final : public Strategy {
 public:
  std::string name() const override { return "delays the initial state"; }
  Frame receive(const Scene& scene, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    if (!envelope.ParseFromString(*frame) || envelope.epoch() == 0) return frame;
    if (!until_) until_ = scene.now + 900ms;
    // Followers also show the leader a complete vote that waits to be ordered.
    const bool may_hold_vote =
        envelope.kind() == wire::KIND_TIMER_EXPIRED || envelope.kind() == wire::KIND_PACE;
    return may_hold_vote && scene.now < *until_ ? nullptr : frame;
  }

 private:
  std::optional<Duration> until_;
};

class ChangeOf : public Reconfiguration, public testing::WithParamInterface<NamedCluster> {
 protected:
  static SiteId last_site() { return static_cast<SiteId>(GetParam().config.sites.size() - 1); }
  static ServerId last_server() { return {last_site(), GetParam().config.sites[0].members() - 1}; }
};

INSTANTIATE_TEST_SUITE_P(
    Changes, ChangeOf,
    testing::Values(
        NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
        NamedCluster{"PaxosOverPaxos", test_cluster(3, 3, LocalProtocol::kPaxos)},
        NamedCluster{"FlatPbft", test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)},
        NamedCluster{"OneSite", test_cluster(1, 4)},
        NamedCluster{"Trusted", test_cluster(3, 3, LocalProtocol::kTrusted)},
        NamedCluster{"OneTrustedSite", test_cluster(1, 3, LocalProtocol::kTrusted)},
        NamedCluster{"Steward", test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

TEST_P(ChangeOf, ReplacesAServerWhileUpdatesWait) {
  WorldOptions options;
  options.workload.as_gateway = true;
  make(GetParam().config, options);
  start();
  const Machine& old = world_->machine(last_server());
  ASSERT_TRUE(changes(replacing(last_server())));
  EXPECT_TRUE(serves(last_site()));
  EXPECT_TRUE(within(30s, [&old] { return !old.running(); }));
  EXPECT_TRUE(world_->machine(last_server()).server().voting());
  for (const auto& clients : world_->client_pool().all_clients()) EXPECT_EQ(clients->failed(), 0U);
}

TEST_P(ChangeOf, GoesOnWithoutAnAbsentServerWhichCatchesUpWithThreeChanges) {
  make(GetParam().config);
  start();
  world_->inject(Crash{last_server()});
  for (const char* name : {"first", "second", "third"}) {
    ASSERT_TRUE(changes(adding_client(name)));
    EXPECT_TRUE(serves(0));
  }
  world_->inject(Restart{last_server()});
  EXPECT_TRUE(within(30s, [this] { return world_->machine(last_server()).epoch() == 3; }));
}

TEST_P(ChangeOf, SurvivesAPowerCutAtTheEnd) {
  make(GetParam().config);
  start();
  for (const Duration delay : {0ms, 10ms, 60ms, 150ms}) {
    const std::uint32_t before = epoch();
    probes_.clear();
    (void)take_probe_counts();
    world_->reconfigurer().change(replacing(last_server()));
    ASSERT_TRUE(ends());
    world_->run_for(delay);
    for (SiteId site = 0; site <= last_site(); ++site) strike<Crash>(site);
    world_->heal();
    ASSERT_TRUE(within(60s, [&] { return epoch() > before; }));
    ASSERT_TRUE(serves(0));
  }
}

TEST_F(Reconfiguration, GrowsChangesItsProtocolsAndShrinks) {
  make(test_cluster(3, 4));
  start();
  const auto with_wide = [](WideProtocol wide) -> Edit {
    return [wide](epochs::Draft& draft, const auto&) { draft.config().wide = wide; };
  };
  const Edit add_site = [](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    const SiteId site = draft.add_site({"added", LocalProtocol::kPbft, 1, {}, {}});
    for (int i = 0; i < 4; ++i) draft.add_server(site, new_key(), {});
  };
  const Edit remove_site = [](epochs::Draft& draft, const auto&) { draft.remove_site(3); };
  const Edit raise_faults = [](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    draft.config().sites[1].faults = 2;
    for (int i = 0; i < 3; ++i) draft.add_server(1, new_key(), {});
  };
  for (const Edit& edit :
       {add_site, with_wide(WideProtocol::kPbft), with_wide(WideProtocol::kSteward), remove_site,
        with_wide(WideProtocol::kPaxos), raise_faults}) {
    ASSERT_TRUE(changes(edit)) << "in epoch " << epoch();
    EXPECT_TRUE(serves(1)) << "in epoch " << epoch();
  }
  for (const ServerId id : {ServerId{1, 0}, {1, 1}}) world_->inject(Crash{id});
  EXPECT_TRUE(serves(1));
}

TEST_F(Reconfiguration, ASiteThatWasCutOffFetchesACheckpointOfTheNewestEpoch) {
  make(test_cluster(3, 4));
  start();
  world_->inject(CutSite{2, true});
  for (const ServerId id : {ServerId{0, 1}, {1, 1}, {1, 2}}) ASSERT_TRUE(changes(replacing(id)));
  world_->run_for(8s);
  world_->inject(CutSite{2, false});
  EXPECT_TRUE(serves(2));
  EXPECT_EQ(world_->clients(2).epoch(), 3U);
  EXPECT_TRUE(reached("site misses the initial state of its epoch"));
}

TEST_F(Reconfiguration, ServersOfOneSiteStartAlikeFromDifferentStates) {
  make(test_cluster(3, 4));
  start();
  const Sequence first = world_->machine({2, 0}).server().executed();
  world_->inject(Crash{{2, 0}});
  ASSERT_TRUE(serves(2));
  ASSERT_GT(world_->machine({2, 1}).server().executed(), first);
  world_->inject(Crash{{2, 1}});
  ASSERT_TRUE(changes(adding_client("late")));
  for (const ServerId id : {ServerId{2, 0}, {2, 1}}) world_->inject(Restart{id});
  EXPECT_TRUE(serves(2));
}

TEST_F(Reconfiguration, TheFinalStateOutlivesTheDiskOfTheFirstServerThatHadIt) {
  make(test_cluster(1, 3, LocalProtocol::kPaxos));
  start();
  world_->reconfigurer().change(adding_client("later"));
  ASSERT_TRUE(within(
      30s, [this] { return epoch() == 1; }, 1ms));
  world_->inject(Wipe{{0, 0}});
  world_->inject(Restart{{0, 0}});
  EXPECT_TRUE(serves(0));
}

TEST_F(Reconfiguration, ALeaderThatProposesNothingIsReplaced) {
  make(test_cluster(1, 4));
  world_->corrupt({{0, 0}}, silent_leader());
  start();
  ASSERT_TRUE(changes(replacing({0, 0})));
  world_->inject(Crash{{0, 1}});
  EXPECT_TRUE(serves(0));
}

TEST_F(Reconfiguration, TheInitialStateOutlastsCheckpointsWithoutAState) {
  ClusterConfig config = test_cluster(1, 4);
  config.ordering.checkpoint_interval = 16;
  config.ordering.local_window = 8;
  WorldOptions options;
  options.workload = {.users = 60, .think = 20s, .spread = 800ms, .read_percent = 0};
  world_ = *World::make(config, options);
  world_->corrupt({{0, 0}}, std::make_unique<DelaysTheInitialState>());
  world_->reconfigurer().change(adding_client("later"));
  const auto all_are_ready = [this] {
    return world_->reconfigurer().progress().ready.signatures_size() == 4;
  };
  ASSERT_TRUE(within(30s, all_are_ready, 100us));
  world_->inject(Crash{{0, 3}});
  ASSERT_TRUE(within(
      30s, [this] { return epoch() == 1; }, 1ms));
  world_->start_clients();
  const auto has_state = [this](ServerIndex server) {
    Machine& machine = world_->machine({0, server});
    return machine.running() && machine.epoch() == 1 && machine.server().executed() > 0;
  };
  ASSERT_TRUE(within(
      5s, [&] { return has_state(1) && has_state(2); }, 1ms));
  ASSERT_GT(world_->machine({0, 1}).server().status().local_stable(), 0U);
  world_->run_for(3ms);
  world_->inject(Crash{{0, 0}});
  world_->inject(Restart{{0, 3}});
  EXPECT_TRUE(within(60s, [&] { return has_state(3); }));
  EXPECT_TRUE(serves(0));
}

TEST_F(Reconfiguration, AChangeThatCannotCompleteIsWithdrawnAndAnotherFollows) {
  make(test_cluster(1, 4));
  start();
  Bytes joining;
  world_->reconfigurer().change([&joining](epochs::Draft& draft, const auto& new_key) {
    joining = new_key();
    draft.replace_server({0, 3}, joining, {});
  });
  ASSERT_TRUE(within(
      5s, [&] { return world_->cluster().has_host(joining); }, 1ms));
  world_->supervisor().dismiss(joining);
  EXPECT_TRUE(serves(0));
  EXPECT_TRUE(within(30s, [this] { return world_->reconfigurer().is_idle(); }));
  EXPECT_EQ(epoch(), 0U);
  EXPECT_EQ(world_->reconfigurer().progress().waiting.at(0).member.key, joining);
  EXPECT_TRUE(changes(replacing({0, 3})));
}

TEST_F(Reconfiguration, NoServerIsReadyWhoseServiceCannotHaveTheReadOnlyClients) {
  WorldOptions options;
  options.service = [] { return std::make_unique<state::testing::Notebook>(); };
  make(test_cluster(1, 4), options);
  world_->reconfigurer().change([](epochs::Draft& draft, const auto& new_key) {
    draft.add_client("reader", new_key(), wire::ROLE_READER);
    draft.replace_server({0, 3}, new_key(), {});
  });
  const auto refuses = [](const epochs::Progress::Waiting& one) {
    return one.reason.ends_with("read-only clients");
  };
  EXPECT_TRUE(within(3s, [&] {
    return std::ranges::count_if(world_->reconfigurer().progress().waiting, refuses) == 4;
  }));
}

TEST_F(Reconfiguration, ADisabledClientNeitherWritesNorMakesALeaderLookSlow) {
  WorldOptions options;
  options.bad_clients = 1;
  make(test_cluster(1, 4), options);
  start();
  ASSERT_TRUE(changes([](epochs::Draft& draft, const auto&) {
    EXPECT_TRUE(draft.set_role("client-1", wire::ROLE_DISABLED));
  }));
  world_->clients(0).stop();
  world_->run_for(2s);
  const std::uint64_t updates = world_->checker().updates_executed();
  world_->run_for(10s);
  EXPECT_EQ(world_->checker().updates_executed(), updates);
  EXPECT_EQ(world_->machine({0, 1}).server().status().local_view(), 0U);
}

TEST_F(Reconfiguration, ASiteSignsWithItsRenewedSharesInTheNextEpoch) {
  ClusterConfig config = test_cluster(3, 4);
  config.crypto.scheme = "bls12-381";
  config.crypto.refresh_interval = 3s;
  make(config);
  start();
  const auto share_epoch = [this] {
    return world_->machine({1, 0}).server().status().share_epoch();
  };
  ASSERT_TRUE(within(20s, [&] { return share_epoch() > 0; }));
  const std::uint64_t renewed = share_epoch();
  ASSERT_TRUE(changes(replacing({2, 1})));
  ASSERT_TRUE(serves(1));
  EXPECT_TRUE(within(30s, [&] { return share_epoch() > renewed + 1; }));
  EXPECT_TRUE(serves(1));
}

}  // namespace
}  // namespace steward::sim
