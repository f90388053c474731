// Clusters of older versions are killed, and start again with programs that raise the version.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "reconfiguration.h"
#include "service/request/kv.pb.h"

namespace steward::sim {
namespace {

class UpgradedCluster : public Reconfiguration {
 protected:
  void begin(ClusterConfig config, std::uint32_t version) {
    WorldOptions options;
    options.rules = version;
    make(std::move(config), options);
    start();
  }
  wire::StatusReply status(ServerId server) { return world_->machine(server).server().status(); }
  bool is_marked(ServerId server) {
    return Rules(world_->machine(server).disk().required_rules()).is(Rules::newest());
  }
  bool all_are_raised() {
    return within(30s, [this] {
      if (!world_->checker().rules().is(Rules::newest())) return false;
      return std::ranges::all_of(world_->machines(), [this](const auto& one) {
        return !one.second->running() || Rules(status(one.first).rules()).is(Rules::newest());
      });
    });
  }
};

class EachArchitecture : public UpgradedCluster,
                         public testing::WithParamInterface<WideProtocol> {};

INSTANTIATE_TEST_SUITE_P(Upgrade, EachArchitecture,
                         testing::Values(WideProtocol::kPaxos, WideProtocol::kSteward));

TEST_P(EachArchitecture, ASiteThatIsDownIsDeclaredGoneAndFollowsLater) {
  begin(test_cluster(3, 4, LocalProtocol::kPbft, GetParam()), kNewestRules - 1);
  ASSERT_TRUE(serves(2));
  strike<Crash>(2);
  world_->inject(Upgrade{});
  world_->run_for(10s);
  EXPECT_FALSE(world_->checker().rules().is(Rules::newest())) << "every site has restarted";
  world_->inject(DeclareGone{2});
  ASSERT_TRUE(all_are_raised());
  EXPECT_TRUE(serves(1));
  EXPECT_FALSE(is_marked({2, 0}));
  strike<Restart>(2);
  EXPECT_TRUE(all_are_raised());
  EXPECT_TRUE(serves(2));
  EXPECT_TRUE(is_marked({2, 0}));
}

TEST_F(UpgradedCluster, ServersWithoutAQuorumLeaveTheirStoresUnmarkedAndServeNobody) {
  begin(test_cluster(1, 4), kNewestRules - 1);
  for (const ServerIndex server : {2U, 3U}) world_->inject(Crash{{0, server}});
  world_->inject(Upgrade{});
  bool has_read = false;
  world_->clients(0).query({}, [&has_read](const Result<Bytes>& read) { has_read = read.ok(); });
  world_->run_for(3s);
  EXPECT_FALSE(has_read);
  for (const ServerIndex server : {0U, 1U}) {
    EXPECT_FALSE(is_marked({0, server}));
    EXPECT_EQ(status({0, server}).rules(), kNewestRules - 1);
  }
  world_->inject(Restart{{0, 2}});
  EXPECT_TRUE(all_are_raised());
  EXPECT_TRUE(within(10s, [&has_read] { return has_read; }));
}

TEST_F(UpgradedCluster, ThePendingChangeIsWithdrawnAndCanBeMadeAgain) {
  begin(test_cluster(1, 4), kNewestRules - 1);
  world_->inject(Crash{{0, 3}});
  world_->reconfigurer().change(adding_client("early"));
  ASSERT_TRUE(within(5s, [this] { return status({0, 0}).change_is_pending(); }));
  world_->inject(Upgrade{});
  ASSERT_TRUE(all_are_raised());
  EXPECT_FALSE(status({0, 0}).change_is_pending());
  EXPECT_TRUE(reached("upgrade withdraws a change"));
  EXPECT_TRUE(within(30s, [this] { return world_->reconfigurer().is_idle(); }));
  EXPECT_EQ(epoch(), 0U);
  world_->inject(Restart{{0, 3}});
  ASSERT_TRUE(changes(adding_client("early")));
  EXPECT_EQ(world_->chain().current().keys->rules, kNewestRules);
}

TEST_F(UpgradedCluster, AFinishedChangeComesIntoForceBeforeTheRaise) {
  begin(test_cluster(1, 4), kNewestRules - 1);
  world_->reconfigurer().change(adding_client("early"));
  ASSERT_TRUE(ends());
  ASSERT_EQ(epoch(), 0U);
  world_->inject(Upgrade{});
  ASSERT_TRUE(all_are_raised());
  EXPECT_EQ(epoch(), 1U);
  EXPECT_EQ(world_->chain().current().keys->rules, kNewestRules - 1);
  EXPECT_TRUE(serves(0));
}

TEST_F(UpgradedCluster, AnIdleOneMovesItsDataToDisk) {
  WorldOptions options;
  options.rules = Rules::first_with(Feature::kRecords).number() - 1;
  make(test_cluster(1, 4), options);
  int stored = 0;
  for (int key = 0; key < 40; ++key) {
    kv::Request request;
    kv::Command& command = *request.add_commands();
    for (const Bytes& word : {Bytes("SET"), std::to_string(key), Bytes(20'000, 'x')}) {
      command.add_args(word);
    }
    world_->clients(0).submit(request.SerializeAsString(),
                              [&stored](const Result<Bytes>& done) { stored += done.ok(); });
    ASSERT_TRUE(within(10s, [&] { return stored > key; }));
  }
  world_->inject(Upgrade{});
  ASSERT_TRUE(within(
      30s,
      [this] {
        return status({0, 0}).unmoved_bytes() > 0;
      },
      1ms));
  EXPECT_TRUE(within(30s, [this] { return status({0, 0}).unmoved_bytes() == 0; }));
  EXPECT_TRUE(reached("clock reported to move old data to disk"));
}

TEST_F(UpgradedCluster, ItsFirstChangeAfterVersion1AddsASiteWithTrustedNodes) {
  begin(test_cluster(1, 1, LocalProtocol::kSingle), 1);
  world_->inject(Upgrade{});
  ASSERT_TRUE(changes([](epochs::Draft& draft, const Reconfigurer::NewKey& new_key) {
    SiteConfig site{"added", LocalProtocol::kTrusted, 1, {}, {}};
    site.executor_faults = 1;
    const SiteId id = draft.add_site(site);
    for (int i = 0; i < 3; ++i) {
      draft.add_server(id, new_key(), {});
      draft.add_executor(id, new_key(), {});
    }
  }));
  EXPECT_TRUE(serves(0));
}

}  // namespace
}  // namespace steward::sim
