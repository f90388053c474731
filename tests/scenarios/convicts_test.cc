// A convicted server is ignored, and loses each role without a timeout. Most of these
// clusters have timeouts that are longer than their runs, so nothing else can replace a holder.
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>

#include "reconfiguration.h"
#include "sim/attacks/attacks.h"

namespace steward::sim {
namespace {

// Site 0 has four servers, and the others have one each.
ClusterConfig one_large_site(std::size_t sites = 3) {
  ClusterConfig config = test_cluster(sites, 1, LocalProtocol::kSingle);
  config.sites[0] = test_cluster(sites, 4).sites[0];
  return config;
}

ClusterConfig without_timeouts(ClusterConfig config) {
  TimeoutConfig& timeouts = config.timeouts;
  timeouts.view_change = timeouts.link = timeouts.wide_view_change = 60s;
  timeouts.view_change_cap = timeouts.wide_view_change_cap = timeouts.fair = 120s;
  return config;
}

class Convicted : public Reconfiguration {
 protected:
  wire::StatusReply status_of(ServerId id) { return world_->machine(id).server().status(); }
  bool ignores(ServerId holder, ServerIndex peer) {
    const wire::StatusReply status = status_of(holder);
    return std::ranges::any_of(status.evidence(), [peer](const wire::Evidence& one) {
      return one.ignored() && one.server() == peer;
    });
  }
  bool is_ignored_by_all(ServerId convict) {
    return std::ranges::all_of(world_->cluster().servers_of(convict.site), [&](ServerId id) {
      return world_->machine(id).is_corrupt() || ignores(id, convict.server);
    });
  }
  // A peer that combines the wrong shares finds their sender out.
  void convict(ServerId server) {
    world_->corrupt({server}, poison_shares());
    start();
    ASSERT_TRUE(within(10s, [&] { return is_ignored_by_all(server); }));
  }
  bool is_in_view(ServerId id, View view) {
    const wire::StatusReply status = status_of(id);
    return status.local_view() == view && !status.local_changing();
  }
  std::pair<ServerIndex, ServerIndex> pair_of(ServerId id, SiteId to) {
    const wire::StatusReply status = status_of(id);
    const auto link = std::ranges::find(status.links(), to, &wire::LinkStatus::site);
    return {link->forwarder(), link->peer()};
  }
};

TEST_F(Convicted, LeaderIsReplaced) {
  make(without_timeouts(test_cluster(1, 4)));
  world_->corrupt({{0, 0}}, equivocate());
  start();
  EXPECT_TRUE(within(10s, [&] { return is_ignored_by_all({0, 0}) && is_in_view({0, 2}, 1); }));
  EXPECT_TRUE(serves(0));
  EXPECT_EQ(status_of({0, 2}).pace().replaced_size(), 0) << "it is not counted as slow";
}

TEST_F(Convicted, ForwarderAndPeerAreReplacedAndTheirSuccessorsStay) {
  make(without_timeouts(one_large_site()));
  start();
  world_->corrupt({{0, 0}}, equivocate());
  ASSERT_TRUE(within(10s, [&] { return is_ignored_by_all({0, 0}); }));
  world_->run_for(5s);
  EXPECT_EQ(pair_of({0, 2}, 1), std::pair(1U, 0U));
  EXPECT_EQ(pair_of({1, 0}, 0), std::pair(0U, 1U));
  EXPECT_TRUE(reached("update is forwarded past a convict"));
  EXPECT_TRUE(serves(1));
  EXPECT_TRUE(is_in_view({0, 2}, 1));
}

TEST_F(Convicted, ViewOfAConvictIsSkipped) {
  ClusterConfig config = without_timeouts(one_large_site(2));
  config.sites[0] = test_cluster(2, 7).sites[0];
  make(config);
  convict({0, 1});
  world_->corrupt({{0, 0}}, equivocate());
  EXPECT_TRUE(within(10s, [&] { return is_in_view({0, 3}, 2); }));
  EXPECT_TRUE(reached("view of a convict skipped"));
  EXPECT_TRUE(serves(0));
}

TEST_F(Convicted, RepresentativeIsReplaced) {
  make(without_timeouts(test_cluster(3, 4, LocalProtocol::kPbft, WideProtocol::kSteward)));
  convict({1, 0});
  EXPECT_TRUE(within(10s, [&] { return is_in_view({1, 2}, 1); }));
  EXPECT_TRUE(serves(1));
  EXPECT_TRUE(is_in_view({1, 2}, 1) && is_in_view({0, 2}, 0));
}

TEST_F(Convicted, LeaderSiteIsReplaced) {
  make(without_timeouts(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft)));
  world_->corruption().corrupt_site(0, equivocating_site(world_->corruption().seal_of(0)));
  start();
  EXPECT_TRUE(within(10s, [&] { return status_of({2, 0}).wide_view() == 1; }));
  EXPECT_TRUE(serves(2));
  EXPECT_EQ(status_of({2, 0}).wide_view(), 1U);
}

TEST_F(Convicted, ServerIsHeardAgainWhenAnOperatorSaysSo) {
  make(test_cluster(1, 4));
  world_->corrupt({{0, 0}}, equivocate());
  start();
  ASSERT_TRUE(within(10s, [&] { return is_ignored_by_all({0, 0}) && is_in_view({0, 2}, 1); }));
  world_->inject(Crash{{0, 3}});
  world_->run_for(1s);
  const Sequence stalled_at = status_of({0, 1}).sequence();
  world_->run_for(2s);
  EXPECT_EQ(status_of({0, 1}).sequence(), stalled_at);
  for (const ServerId id : {ServerId{0, 1}, ServerId{0, 2}}) {
    world_->inject(Crash{id});
    world_->machine(id).hear_convicted(true);
    world_->inject(Restart{id});
    EXPECT_FALSE(ignores(id, 0));
  }
  EXPECT_TRUE(serves(0));
}

TEST_F(Convicted, ServerStaysIgnoredAcrossAChangeUntilItIsReplaced) {
  make(one_large_site());
  convict({0, 2});
  ASSERT_TRUE(changes(adding_client("new")));
  EXPECT_TRUE(serves(0));
  EXPECT_TRUE(is_ignored_by_all({0, 2}));
  ASSERT_TRUE(changes(replacing({0, 2})));
  EXPECT_TRUE(serves(0));
  EXPECT_FALSE(ignores({0, 0}, 2));
}

}  // namespace
}  // namespace steward::sim
