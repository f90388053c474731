#include "client/epoch_watch.h"

#include <gtest/gtest.h>

#include "protocol/epochs/testing/changing_cluster.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

class EpochWatchTest : public ::testing::Test {
 protected:
  std::size_t hear(ServerId from, std::uint32_t epoch, bool awaits_founding = false) {
    wire::ClientMessage message;
    message.mutable_query_reply()->set_awaits_founding(awaits_founding);
    message.mutable_query_reply()->set_id(wire::kEpochProbeId);
    message.mutable_query_reply()->set_epoch(epoch);
    return watch_.on_message(from, message).size();
  }
  // The sites that are asked within so many ticks.
  std::set<SiteId> asked_within(int ticks) {
    std::set<SiteId> sites;
    for (int tick = 0; tick < ticks; ++tick) {
      for (const epochs::Member& member : watch_.on_tick()) sites.insert(member.id.site);
    }
    return sites;
  }
  wire::ClientMessage answer() {
    wire::ClientMessage message;
    *message.mutable_epoch_reply() = cluster_.chain().answer(watch_.chain().request());
    return message;
  }

  epochs::ChangingCluster cluster_{4};
  EpochWatch watch_{cluster_.chain(), "site2"};
};

TEST_F(EpochWatchTest, AfterAnOutageEachClaimOfALaterEpochRenewsTheDoubtOnce) {
  (void)asked_within(3);
  ASSERT_FALSE(watch_.is_in_doubt());
  (void)hear({2, 0}, 1);
  EXPECT_TRUE(watch_.is_in_doubt());
  (void)asked_within(3);
  watch_.disconnected({2, 0});
  (void)hear({2, 0}, 1);
  EXPECT_FALSE(watch_.is_in_doubt());
}

TEST_F(EpochWatchTest, AServerThatClaimsALaterEpochHasToProveIt) {
  EXPECT_EQ(hear({2, 0}, 1), 1U);
  EXPECT_EQ(hear({2, 0}, 2), 0U);
  ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({2, 1})));
  wire::ClientMessage forged = answer();
  forged.mutable_epoch_reply()->mutable_links(0)->clear_votes();
  EXPECT_FALSE(watch_.on_answer(forged));
  EXPECT_TRUE(watch_.on_answer(answer()));
  EXPECT_EQ(watch_.chain().current().id(), cluster_.now().id());
}

TEST_F(EpochWatchTest, AsksOtherSitesSoonWithoutItsOwnAndRarelyWithIt) {
  EXPECT_EQ(asked_within(2), (std::set<SiteId>{0, 1, 3}));
  for (ServerIndex index = 0; index < 3; ++index) hear({2, index}, 0);
  EXPECT_TRUE(asked_within(29).empty());
  EXPECT_EQ(asked_within(1).size(), 3U);
}

TEST_F(EpochWatchTest, AnswersWaitUntilAQuorumHasConfirmedTheEpoch) {
  for (ServerIndex index = 0; index < 3; ++index) {
    EXPECT_TRUE(watch_.is_in_doubt());
    hear({2, index}, 0);
  }
  hear({2, 3}, 1);
  EXPECT_FALSE(watch_.is_in_doubt());
  watch_.disconnected({2, 0});
  EXPECT_TRUE(watch_.is_in_doubt());
  asked_within(3);
  EXPECT_FALSE(watch_.is_in_doubt());
}

TEST_F(EpochWatchTest, AnswersWaitForServersThatHaveLeftUntilTheyRefuseAConnection) {
  for (ServerIndex index = 0; index < 4; ++index) hear({2, index}, 0);
  for (ServerIndex index = 1; index < 4; ++index) watch_.disconnected({2, index});
  EXPECT_TRUE(watch_.is_in_doubt());
  for (ServerIndex index = 1; index < 4; ++index) watch_.disconnected({2, index});
  EXPECT_FALSE(watch_.is_in_doubt());
}

TEST_F(EpochWatchTest, AcceptsNoAnswersFromAnOlderEpochHoweverLongItWaits) {
  EXPECT_TRUE(watch_.accepts({2, 0}));
  ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({1, 1})));
  ASSERT_TRUE(watch_.on_answer(answer()));
  for (ServerIndex index = 0; index < 3; ++index) hear({2, index}, 0);
  EXPECT_EQ(asked_within(2), (std::set<SiteId>{0, 1, 3}));  // Its site has not confirmed the epoch.
  asked_within(100);
  EXPECT_TRUE(watch_.is_behind({2, 0}));
  EXPECT_FALSE(watch_.accepts({2, 0}));
  EXPECT_FALSE(watch_.is_behind({2, 3}));
  EXPECT_FALSE(watch_.accepts({2, 3}));

  watch_.disconnected({2, 0});
  EXPECT_FALSE(watch_.is_behind({2, 0}));
  hear({2, 0}, 1);
  EXPECT_TRUE(watch_.accepts({2, 0}));
  watch_.disconnected({2, 0});
  EXPECT_FALSE(watch_.accepts({2, 0}));
}

TEST_F(EpochWatchTest, BelievesThatTheFoundingIsAwaitedWhileACorrectServerSaysSo) {
  hear({2, 0}, 0, true);
  EXPECT_FALSE(watch_.awaits_founding());
  hear({2, 1}, 0, true);
  EXPECT_TRUE(watch_.awaits_founding());
  (void)asked_within(1);
  EXPECT_FALSE(watch_.has_long_awaited_founding());
  (void)asked_within(1);
  EXPECT_TRUE(watch_.has_long_awaited_founding());
  hear({2, 1}, 0, false);
  EXPECT_FALSE(watch_.has_long_awaited_founding());
  EXPECT_FALSE(watch_.awaits_founding());
  hear({2, 2}, 0, true);
  watch_.disconnected({2, 0});
  EXPECT_EQ(watch_.unfounded(), (std::set<ServerId>{{2, 2}}));
}

TEST_F(EpochWatchTest, OneEmptyPaxosServerDoesNotShowThatTheFoundingIsAwaited) {
  ClusterConfig config = cluster_.now().config;
  config.sites[2].protocol = LocalProtocol::kPaxos;
  EpochWatch watch(epochs::Chain(config, cluster_.now().keys), "site2");
  wire::ClientMessage message;
  message.mutable_query_reply()->set_id(wire::kEpochProbeId);
  message.mutable_query_reply()->set_awaits_founding(true);
  (void)watch.on_message({2, 0}, message);
  EXPECT_FALSE(watch.awaits_founding());
  (void)watch.on_message({2, 1}, message);
  EXPECT_TRUE(watch.awaits_founding());
}

TEST_F(EpochWatchTest, AClientThatNeedsSeveralSitesBelievesNoSingleOne) {
  ClusterConfig config = cluster_.now().config;
  config.wide = WideProtocol::kPbft;
  config.site_faults = 1;
  watch_ = EpochWatch(epochs::Chain(config, cluster_.now().keys), "site2", true);
  for (ServerIndex server = 0; server < 4; ++server) hear({2, server}, 0, true);
  EXPECT_FALSE(watch_.awaits_founding());
  for (ServerIndex server = 0; server < 4; ++server) hear({3, server}, 0, true);
  EXPECT_TRUE(watch_.awaits_founding());
}

TEST_F(EpochWatchTest, AClusterWithALinkNeverAwaitsItsFounding) {
  for (ServerIndex server = 0; server < 4; ++server) hear({2, server}, 0, true);
  ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({0, 0})));
  ASSERT_TRUE(watch_.on_answer(answer()));
  for (ServerIndex server = 0; server < 4; ++server) hear({2, server}, 0, true);
  EXPECT_FALSE(watch_.awaits_founding());
}

TEST_F(EpochWatchTest, FollowsItsSiteByName) {
  for (const auto& [removed, own] : {std::pair<SiteId, SiteId>{0, 1}, {1, 0}}) {
    epochs::Draft draft(cluster_.now());
    draft.remove_site(removed);
    draft.config().site_faults = 0;
    ASSERT_TRUE(cluster_.bring_into_force(draft.finish(epochs::ChangingCluster::site_key).value()));
    ASSERT_TRUE(watch_.on_answer(answer()));
    EXPECT_EQ(watch_.site(), own);
  }
}

}  // namespace
}  // namespace steward::client
