// Sites with trusted nodes that have missed or lost state.
#include "trusted_case.h"

namespace steward::sim {
namespace {

constexpr Sequence kBeyondTheBacklog = 160;

class TrustedRecovery : public TrustedCase {
 protected:
  // Site 1 runs PBFT, and the other two have trusted nodes.
  static ClusterConfig mixed() {
    ClusterConfig config = trusted(3);
    config.sites[1] = test_cluster(3, 4).sites[1];
    return config;
  }

  // Returns an update of the site's clients that it has passed on.
  Bytes catch_update(SiteId site) {
    Bytes update;
    watch([&](ServerId from, ServerId, const wire::Envelope& envelope) {
      wire::Forward forward;
      const bool is_one = from.site == site && envelope.kind() == wire::KIND_FORWARD &&
                          forward.ParseFromString(envelope.body()) && !forward.updates().empty();
      if (is_one) update = forward.updates(0);
      return false;
    });
    EXPECT_TRUE(wait(5s, [&] { return !update.empty(); }));
    world_->network().lose({});
    return update;
  }

  void stay_away(SiteId site) {
    world_->inject(CutSite{site, true});
    order_more(kBeyondTheBacklog);
    const auto is_pruned = [this] { return counted({0, 0}, "machine.link: pruned") > 0; };
    ASSERT_TRUE(wait(60s, is_pruned));
    world_->inject(CutSite{site, false});
  }

  // Site 2 installs a state, and its executors crash before they do. Its trusted nodes then order
  // `more` batches that the executors cannot use, while the other sites drop that state and come to
  // rest. Then two executors return.
  void lose_a_fetched_state(Sequence more) {
    order_more(kWideInterval);
    stay_away(2);
    world_->inject(CutSite{2, true});
    world_->stop_clients();
    world_->run_for(3s);
    world_->inject(Crash{{2, 5}});
    world_->inject(CutSite{2, false});
    watch([](ServerId, ServerId to, const wire::Envelope& envelope) {
      return to.site == 2 && envelope.kind() == wire::KIND_DELIVERY;
    });
    const auto has_installed = [this] {
      return counted({2, 0}, "machine.wide state: installed") > 0;
    };
    ASSERT_TRUE(wait(60s, has_installed));
    for (ServerIndex one = 3; one < 5; ++one) world_->inject(Crash{{2, one}});
    world_->network().lose({});
    world_->clients(0).start();
    order_more(server({2, 0}).executed() / kWideInterval * kWideInterval + more - agreed());
    world_->stop_clients();
    for (const ServerId id : {ServerId{0, 3}, {0, 4}, {0, 5}, {1, 3}, {1, 4}, {1, 5}}) {
      world_->run_for(1s);
      world_->inject(Crash{id});
      world_->inject(Restart{id});
    }
    for (ServerIndex one = 3; one < 5; ++one) world_->inject(Restart{{2, one}});
    const auto is_level = [this] { return server({2, 3}).executed() == agreed(); };
    ASSERT_TRUE(wait(120s, is_level)) << where_they_are();
  }

  void repeat_everywhere(SiteId site, const Bytes& update) {
    wire::ClientMessage message;
    ASSERT_TRUE(message.mutable_update()->ParseFromString(update));
    const auto frame = std::make_shared<const Bytes>(message.SerializeAsString());
    for (const ServerId id : world_->cluster().servers_of(site)) {
      world_->machine(id).receive_from_client(999, site::update_key(update)->client, frame);
    }
  }
};

// The session of the repeated update has gone on while the site was away.
TEST_F(TrustedRecovery, ASiteTakesTheStateOfAPbftSiteAndThenKnowsAnOldUpdate) {
  make(mixed(), 2);
  world_->corrupt({{1, 0}}, lie_in_transfer());
  std::vector<StrategyPtr> lies;
  for (const auto make : {lie_in_sessions, lie_in_transfer}) lies.push_back(make());
  world_->corrupt({{2, 3}}, std::move(lies));
  order_more(kWideInterval);
  world_->inject(CutSite{2, true});
  order_more(kWideInterval);
  const Bytes old_update = catch_update(1);
  // Only the PBFT site gives its state, and one relay keeps crashing.
  watch([](ServerId from, ServerId, const wire::Envelope& envelope) {
    return from.site == 0 && envelope.kind() == wire::KIND_STATE;
  });
  stay_away(2);
  world_->inject(RestartLoop{{2, 2}, 300ms, 200ms});
  expect_answers(2, 120s);
  EXPECT_GT(counted({2, 0}, "machine.wide state: installed"), 0U);
  finish();

  const View view = status({2, 0}).wide_view();
  const Sequence last = agreed();
  repeat_everywhere(2, old_update);
  world_->run_for(60s);
  EXPECT_EQ(agreed(), last);
  EXPECT_EQ(status({2, 0}).wide_view(), view);
  EXPECT_EQ(status({2, 0}).queued_events(), 0U);
}

TEST_F(TrustedRecovery, APbftSiteTakesTheStateOfExecutorsThroughTheirRelays) {
  make(mixed(), 2);
  world_->corrupt({{0, 3}}, lie_in_transfer());
  world_->corrupt({{2, 4}}, withhold_state());
  order_more(kWideInterval);
  stay_away(1);
  world_->inject(RestartLoop{{0, 2}, 300ms, 200ms});
  world_->inject(Crash{{2, 1}});
  expect_answers(1, 120s);
  EXPECT_GT(counted({1, 0}, "machine.wide state: installed"), 0U);
  finish();
}

TEST_F(TrustedRecovery, ExecutorsThatLoseAFetchedStateGetANewerOne) {
  for (const Sequence more : {2 * kWideInterval + 3, 4 * kWideInterval + 3}) {
    make(trusted(3), 1, 100ms);
    lose_a_fetched_state(more);
    finish();
  }
}

// The site restarts before its next local checkpoint, and nobody has those sessions any more.
TEST_F(TrustedRecovery, NodesThatConfirmedAFetchedStateRestartWithoutIt) {
  ClusterConfig config = trusted(3);
  config.ordering.checkpoint_interval = 512;
  make(config, 1, 100ms);
  lose_a_fetched_state(2 * kWideInterval + 3);
  world_->clients(0).start();
  order_more(2 * kWideInterval + 2);
  world_->stop_clients();
  world_->run_for(1s);
  for (ServerIndex one = 0; one < 5; ++one) world_->inject(Crash{{2, one}});
  for (ServerIndex one = 0; one < 5; ++one) world_->inject(Restart{{2, one}});
  world_->start_clients();
  expect_answers(2, 30s);
  finish();
}

TEST_F(TrustedRecovery, ANodeReturnsFromAnEmptyDiskAndFromAnOldOne) {
  ClusterConfig config = trusted(1);
  config.ordering.checkpoint_interval = 16;
  make(config);
  order_more(2 * kWideInterval);
  world_->inject(Backup{{0, 1}});
  order_more(4 * kWideInterval);
  const auto expect_return = [this](ServerId node) {
    world_->inject(Restart{node});
    const auto votes = [&] { return world_->machine(node).running() && server(node).voting(); };
    EXPECT_TRUE(wait(30s, votes)) << where_they_are();
  };
  world_->inject(Wipe{{0, 0}});
  expect_return({0, 0});
  world_->inject(Rollback{{0, 1}});
  world_->machine({0, 1}).declare_restored();
  expect_return({0, 1});
  world_->inject(Crash{{0, 2}});  // The two are needed now.
  expect_answers(0);
  finish();
}

// The executors still hold the batches that the copies lack.
TEST_F(TrustedRecovery, OldCopiesOfAllNodesOfTheOnlySiteOrderNothingMoreAndSayWhy) {
  make(trusted(1));
  order_more(2 * kWideInterval);
  world_->inject(BackUpSite{0});
  order_more(6 * kWideInterval + 3);
  world_->disk_faults().lose_site(0, DiskFaults::Disks::kBackups, false);
  world_->run_for(3s);
  const Sequence at_node = server({0, 0}).executed();
  const Sequence at_executor = server({0, 3}).executed();
  world_->run_for(30s);
  EXPECT_LT(at_node, at_executor);
  EXPECT_EQ(server({0, 0}).executed(), at_node);
  EXPECT_EQ(server({0, 3}).executed(), at_executor);
  for (ServerIndex node = 0; node < 3; ++node) {
    EXPECT_NE(status({0, node}).silent().find("an executor holds a receipt"), std::string::npos);
  }
}

}  // namespace
}  // namespace steward::sim
