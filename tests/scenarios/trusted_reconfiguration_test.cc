// Changes of the configuration in clusters with trusted nodes. The checker also refuses every
// question between an executor and another site.
#include "reconfiguration.h"

namespace steward::sim {
namespace {

constexpr ServerIndex kFirstExecutor = 3;

Edit adding_site(LocalProtocol protocol) {
  return [protocol](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    const bool is_trusted = protocol == LocalProtocol::kTrusted;
    SiteConfig added{"added", protocol, 1, {}, {}};
    added.executor_faults = is_trusted ? 1 : 0;
    const SiteId site = draft.add_site(added);
    for (int i = 0; i < 3; ++i) draft.add_server(site, new_key(), {});
    for (int i = 0; is_trusted && i < 3; ++i) draft.add_executor(site, new_key(), {});
  };
}

class TrustedReconfiguration : public Reconfiguration {
 protected:
  void start_with(std::size_t sites) {
    make(test_cluster(sites, 3, LocalProtocol::kTrusted));
    start();
  }
  Machine& member(ServerId id) {
    return world_->cluster().host(world_->chain().current().member(id).key);
  }
  bool has_caught_up(ServerId id) {
    const Sequence agreed = world_->checker().agreed();
    return within(30s,
                  [&] { return member(id).running() && member(id).server().executed() >= agreed; });
  }
};

TEST_F(TrustedReconfiguration, ANewTrustedNodeVotesInPlaceOfTheOldOne) {
  start_with(1);
  const Machine& old = world_->machine({0, 0});
  ASSERT_TRUE(changes(replacing({0, 0})));
  world_->inject(Crash{{0, 1}});
  EXPECT_TRUE(serves(0));
  EXPECT_TRUE(within(30s, [&old] { return !old.running(); }));
}

TEST_F(TrustedReconfiguration, ANewSiteGetsTheStateAlthoughARelayOfEachOldSiteIsDown) {
  for (const LocalProtocol protocol : {LocalProtocol::kTrusted, LocalProtocol::kPaxos}) {
    if (world_) TearDown();
    start_with(3);
    for (SiteId site = 0; site < 3; ++site) world_->inject(Crash{{site, site}});
    world_->reconfigurer().set_patience(10s);
    ASSERT_TRUE(changes(adding_site(protocol)));
    EXPECT_TRUE(reached("trusted node relays an answer about epochs"));
    for (ServerIndex index = 0; index < world_->chain().current().config.sites[3].members();
         ++index) {
      EXPECT_TRUE(has_caught_up({3, index}));
    }
  }
}

TEST_F(TrustedReconfiguration, NewExecutorsJoinAlthoughTheirRelaysAdmitFewQuestionsAtOnce) {
  WorldOptions options;
  options.admission.emplace().source_bytes = 2 * replica::Admission::kFrameOverhead;
  make(test_cluster(3, 3, LocalProtocol::kTrusted), options);
  start();
  world_->reconfigurer().set_patience(30s);
  ASSERT_TRUE(changes(adding_site(LocalProtocol::kTrusted)));
  for (ServerIndex index = kFirstExecutor; index < kFirstExecutor + 3; ++index) {
    EXPECT_TRUE(has_caught_up({3, index}));
  }
}

TEST_F(TrustedReconfiguration, AllMembersOfARemovedSiteRetire) {
  start_with(3);
  ASSERT_TRUE(changes(adding_site(LocalProtocol::kTrusted)));
  std::vector<const Machine*> removed(6);
  for (ServerIndex index = 0; index < removed.size(); ++index) removed[index] = &member({3, index});
  ASSERT_TRUE(changes([](epochs::Draft& draft, const auto&) { draft.remove_site(3); }));
  EXPECT_TRUE(within(30s, [&removed] { return std::ranges::none_of(removed, &Machine::running); }));
}

TEST_F(TrustedReconfiguration, ASiteThatMissedTheEndFetchesTheInitialStateFromAnIdleCluster) {
  start_with(3);
  world_->inject(CutSite{2, true});
  for (SiteId site = 0; site < 2; ++site) world_->clients(site).stop();
  ASSERT_TRUE(changes(adding_client("later")));
  world_->inject(CutSite{2, false});
  EXPECT_TRUE(serves(2));
  EXPECT_TRUE(reached("member fetches the initial state of its epoch"));
  EXPECT_FALSE(reached("site misses the initial state of its epoch"));
}

TEST_F(TrustedReconfiguration, ASiteThatMissedTheInitialStateTakesACheckpoint) {
  start_with(3);
  world_->inject(CutSite{2, true});
  ASSERT_TRUE(changes(replacing({1, kFirstExecutor})));
  world_->run_for(10s);
  world_->inject(CutSite{2, false});
  EXPECT_TRUE(serves(2));
  EXPECT_TRUE(reached("site misses the initial state of its epoch"));
}

// Sites 0 and 1 confirm a checkpoint that does not become stable, because site 2 only orders.
TEST_F(TrustedReconfiguration, ExecutorsKeepTheInitialStateUntilACheckpointIsStableAmongTheSites) {
  make(test_cluster(4, 3, LocalProtocol::kTrusted, WideProtocol::kPbft));
  world_->inject(CutSite{3, true});
  ASSERT_TRUE(changes(adding_client("later")));
  world_->run_for(3s);
  for (ServerIndex index = kFirstExecutor; index < 6; ++index) world_->inject(Crash{{2, index}});
  world_->clients(0).start();
  const Sequence start = world_->chain().current().initial_state().position();
  ASSERT_TRUE(within(30s, [&] { return world_->checker().agreed() >= start + 32; }));
  world_->run_for(2s);
  strike<Crash>(2);
  world_->inject(CutSite{3, false});
  EXPECT_TRUE(serves(0));
}

// Only the leaving executor and one other, which could be faulty, have the final state.
TEST_F(TrustedReconfiguration, NoLinkFormsWhileALeavingExecutorMayHoldTheOnlyCorrectCopy) {
  start_with(1);
  Bytes joining;
  world_->reconfigurer().change([&joining](epochs::Draft& draft, const auto& new_key) {
    joining = new_key();
    draft.replace_server({0, kFirstExecutor}, joining, {});
  });
  const auto all_are_ready = [this] {
    return world_->reconfigurer().progress().ready.signatures_size() == 6;
  };
  ASSERT_TRUE(within(30s, all_are_ready, 100us));
  world_->cluster().host(joining).pause(true);
  world_->inject(Crash{{0, kFirstExecutor + 2}});
  ASSERT_TRUE(ends());
  world_->run_for(10s);
  EXPECT_EQ(epoch(), 0U);

  world_->cluster().host(joining).pause(false);
  ASSERT_TRUE(within(30s, [this] { return epoch() == 1; }));
  world_->inject(Crash{{0, kFirstExecutor + 1}});
  world_->inject(Restart{{0, kFirstExecutor + 2}});
  EXPECT_TRUE(serves(0));
}

TEST_F(TrustedReconfiguration, ExecutorsAnswerReadsOfANewEpochWhileAllNodesAreDown) {
  start_with(1);
  ASSERT_TRUE(changes(adding_client("later")));
  ASSERT_TRUE(serves(0));
  world_->stop_clients();
  world_->run_for(2s);
  for (ServerIndex node = 0; node < kFirstExecutor; ++node) world_->inject(Crash{{0, node}});
  bool is_answered = false;
  world_->clients(0).query(
      {}, [&is_answered](const Result<Bytes>& result) { is_answered = result.ok(); });
  EXPECT_TRUE(within(10s, [&is_answered] { return is_answered; }));
}

}  // namespace
}  // namespace steward::sim
