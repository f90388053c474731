// Beyond the fault model, sites can come to hold different states. They must notice that, and keep
// their data (docs/protocols/state-loss.md#noticing-a-fork).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>

#include "sim/testing/violations.h"
#include "state_loss.h"

namespace steward::sim {
namespace {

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

class Fork : public StateLossCase, public testing::WithParamInterface<NamedCluster> {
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

  bool serves(SiteId site, Duration bound = 120s) {
    const auto& answers = world_->clients(site).update_latencies();
    const std::size_t before = answers.size();
    return within(bound, [&] { return answers.size() >= before + 3; });
  }
  // The operator attests that site 1 runs on no copy, which is false.
  void go_on_without_site_0() {
    const Sequence before = world_->checker().agreed();
    ASSERT_TRUE(vote_after(DeclareGone{0}, members_of(1)));
    ASSERT_TRUE(within(120s, [&] { return status({2, 0}).sequence() > before + 80; }));
  }
  // Returns the position at which site 0 has stopped.
  Sequence fork_while_site_0_is_down(const ClusterConfig& config) {
    start(config);
    lose_writes(1, 0, Disks::kBackups);
    const Sequence last = world_->checker().agreed();
    go_on_without_site_0();
    return last;
  }

  bool has_stopped(SiteId site) {
    return std::ranges::all_of(world_->machines(), [&](const auto& entry) {
      return entry.first.site != site || status(entry.first).fork().stopped();
    });
  }
};

TEST_P(Fork, ASiteThatDiffersFromAQuorumStopsUntilItIsEmptiedAndTheOthersRaiseAnAlarm) {
  make_different(GetParam().config, 1);
  ASSERT_TRUE(within(60s, [&] { return has_stopped(0); }));
  const Sequence executed = status({0, 0}).sequence();
  EXPECT_TRUE(serves(1));
  EXPECT_TRUE(within(60s, [&] { return status({1, 0}).fork().sites_size() == 1; }));
  EXPECT_FALSE(status({1, 0}).fork().stopped());
  EXPECT_FALSE(serves(0, 10s));
  EXPECT_EQ(status({0, 0}).sequence(), executed);

  world_->disk_faults().lose_site(0, Disks::kEmpty);
  ASSERT_TRUE(readmits(0));
  EXPECT_TRUE(serves(0));
  EXPECT_TRUE(within(60s, [&] { return !status({1, 0}).has_fork(); }));
}

INSTANTIATE_TEST_SUITE_P(
    Compositions, Fork,
    testing::Values(NamedCluster{"PaxosOverPbft", test_cluster(3, 4)},
                    NamedCluster{"PbftOverPaxos",
                                 test_cluster(4, 3, LocalProtocol::kPaxos, WideProtocol::kPbft)},
                    NamedCluster{"FlatPaxos", test_cluster(3, 1, LocalProtocol::kSingle)},
                    NamedCluster{"Steward", three_steward_sites()}),
    testing::PrintToStringParamName());

class ForkedHistory : public Fork {
 protected:
  // In the composable architecture, site 0 contradicts site 1, whose servers then go into
  // quarantine and compare no digests. Only the alarm about site 2 remains, which is no quorum.
  void expect_site_0_to_keep_its_state(Sequence last) {
    if (world_->config().wide == WideProtocol::kSteward) {
      ASSERT_TRUE(within(60s, [this] { return has_stopped(0); }));
    } else {
      ASSERT_TRUE(is_contradicted(1));
      world_->run_for(5s);
      world_->inject(DeclareGone{1});
      world_->run_for(10s);
    }
    EXPECT_GE(status({0, 0}).fork().sites_size(), 1) << describe();
    EXPECT_LE(status({0, 0}).sequence(), last);
  }
};

TEST_F(ForkedHistory, WithoutAQuorumOnEitherSideNobodyStops) {
  make_different(test_cluster(4, 1, LocalProtocol::kSingle), 2);
  ASSERT_TRUE(within(60s, [&] { return status({0, 0}).fork().sites_size() == 2; }));
  world_->run_for(10s);
  for (SiteId site = 0; site < 4; ++site) {
    EXPECT_EQ(status({site, 0}).fork().sites_size(), 2);
    EXPECT_FALSE(status({site, 0}).fork().stopped());
  }
}

TEST_F(ForkedHistory, AfterAFalseStatementTheSiteThatKeptTheWritesKeepsThem) {
  for (const ClusterConfig& config : {cluster_around(0), three_steward_sites()}) {
    const Sequence last = fork_while_site_0_is_down(config);
    strike<Restart>(members_of(0));
    expect_site_0_to_keep_its_state(last);
    cut_power(members_of(0));
    expect_site_0_to_keep_its_state(last);
  }
}

TEST_F(ForkedHistory, ASiteThatMeetsOnlyOneOfTheOthersDoesNotTakeItsState) {
  for (const auto& [config, late] : {std::pair{cluster_around(0, LocalProtocol::kPaxos), 1U},
                                     {three_steward_sites(), 1U},
                                     {three_steward_sites(), 2U}}) {
    const Sequence last = fork_while_site_0_is_down(config);
    world_->inject(Block{members_of(0), members_of(late)});
    world_->inject(Block{members_of(late), members_of(0)});
    strike<Restart>(members_of(0));
    world_->run_for(3s);
    world_->inject(DeclareGone{late});
    world_->run_for(7s);
    EXPECT_EQ(status({0, 0}).fork().sites_size(), 1);
    cut_power(members_of(0));
    EXPECT_EQ(status({0, 0}).fork().sites_size(), 1) << "the alarm is stored";
    world_->run_for(10s);
    world_->heal();
    expect_site_0_to_keep_its_state(last);
  }
}

TEST_F(ForkedHistory, AConfirmationFromBeforeTheForkDoesNotCount) {
  for (const auto& config : {cluster_around(0, LocalProtocol::kPaxos), three_steward_sites()}) {
    ASSERT_NO_FATAL_FAILURE(start(config));
    world_->inject(CutSite{2, true});
    world_->run_for(500ms);
    world_->inject(BackUpSite{1});
    ASSERT_TRUE(orders(48));
    world_->stop_clients();
    world_->run_for(4s);  // Site 1 confirms the newest checkpoint of site 0.
    world_->inject(CutSite{0, true});
    const Sequence before = status({0, 0}).sequence();
    world_->disk_faults().lose_site(1, Disks::kBackups);
    world_->inject(CutSite{2, false});
    world_->start_clients();
    ASSERT_NO_FATAL_FAILURE(go_on_without_site_0());
    world_->inject(CutSite{0, false});
    expect_site_0_to_keep_its_state(before);
  }
}

}  // namespace
}  // namespace steward::sim
