// Servers that have lost their chain, servers that must not get it, and what a switch of epochs
// means for the wait after a start.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "reconfiguration.h"
#include "server/verify/chain_offer.h"
#include "sim/workloads/grown_cluster.h"

namespace steward::sim {
namespace {

class LostChain : public Reconfiguration {
 protected:
  void grow(ClusterConfig config) {
    make(std::move(config));
    start();
    ASSERT_TRUE(changes(grow_to_three_sites));
    ASSERT_TRUE(serves(0) && serves(0));
  }
  wire::StatusReply status(ServerId server) { return world_->machine(server).server().status(); }
  bool first_site_enters(std::uint32_t number) {
    return within(30s, [&] {
      return std::ranges::all_of(world_->cluster().servers_of(0), [&](ServerId id) {
        return world_->machine(id).running() && world_->machine(id).epoch() == number;
      });
    });
  }
  bool first_site_votes() {
    return within(120s, [this] { return status({0, 0}).site_silence() == wire::SITE_VOTES; });
  }
  std::size_t answers() { return world_->clients(0).update_latencies().size(); }

  // Three sites of one server, of which the last is down during a change.
  void expect_service_after_a_change_without_a_site() {
    world_->inject(Crash{{2, 0}});
    ASSERT_TRUE(serves(1));
    ASSERT_TRUE(changes(adding_client("later")));
    EXPECT_TRUE(serves(1));
  }
};

TEST_F(LostChain, ARebuiltFirstSiteIsOfferedTheChainAndNoClientBelievesItBefore) {
  for (const LocalProtocol local : {LocalProtocol::kPbft, LocalProtocol::kTrusted}) {
    if (world_) TearDown();
    probes_.clear();
    grow(test_cluster(1, local == LocalProtocol::kPbft ? 4 : 3, local));
    world_->inject(CutSite{0, true});
    rebuild_first_site(*world_, /*key_folders_have_chain=*/false);
    const std::size_t before = answers();
    world_->run_for(10s);
    ASSERT_EQ(world_->machine({0, 0}).epoch(), 0U);
    ASSERT_TRUE(world_->machine({0, 0}).server().voting());
    EXPECT_EQ(answers(), before);

    world_->heal();
    ASSERT_TRUE(first_site_enters(1));
    EXPECT_TRUE(reached("server takes the chain that a member offers"));
    EXPECT_TRUE(serves(0));
    EXPECT_TRUE(first_site_votes());
  }
}

TEST_F(LostChain, KeyFoldersWithTheChainLeaveNoWindow) {
  grow(test_cluster(1, 4));
  world_->inject(CutSite{0, true});
  rebuild_first_site(*world_, /*key_folders_have_chain=*/true);
  world_->run_for(10s);
  EXPECT_EQ(world_->machine({0, 0}).epoch(), 1U);
  EXPECT_EQ(status({0, 0}).wait().sites_size(), 2);
}

// Only site 1 knows what the first site has voted for, and no timeout may replace its answer.
TEST_F(LostChain, ARebuiltFirstSiteWaitsForASilentSiteAfterItHasGotTheChain) {
  make(test_cluster(1, 4));
  start();
  ASSERT_TRUE(changes(grow_to_three_sites));
  world_->inject(CutSite{2, true});
  ASSERT_TRUE(serves(0) && serves(0));
  world_->inject(CutSite{1, true});
  rebuild_first_site(*world_, /*key_folders_have_chain=*/false);
  world_->run_for(3s);
  ASSERT_TRUE(world_->machine({0, 0}).server().voting());

  world_->inject(CutSite{2, false});
  ASSERT_TRUE(first_site_enters(1));
  const std::size_t before = answers();
  world_->run_for(60s);
  EXPECT_EQ(answers(), before);
  EXPECT_NE(status({0, 0}).site_silence(), wire::SITE_VOTES);
  EXPECT_TRUE(reached("store that has witnessed no change stays in doubt"));
}

TEST_F(LostChain, AnOfferCountsOnlyIfItsLinksHoldAndItIsBounded) {
  make(test_cluster(1, 4));
  start();
  world_->inject(Crash{{0, 3}});
  ASSERT_TRUE(changes(adding_client("later")));
  world_->inject(Block{{{0, 0}, {0, 1}, {0, 2}}, {{0, 3}}});
  world_->inject(Restart{{0, 3}});
  Machine& late = world_->machine({0, 3});
  const auto offer = [&](const std::vector<wire::EpochLink>& links) {
    wire::ClientMessage message;
    message.mutable_epoch_request()->mutable_links()->Assign(links.begin(), links.end());
    late.receive_from_client(1'000'000, "anybody",
                             std::make_shared<const Bytes>(message.SerializeAsString()));
    world_->run_for(2s);
    return late.epoch();
  };
  const wire::EpochLink link = world_->chain().current().link;
  wire::EpochLink forged = link;
  forged.mutable_votes()->RemoveLast();
  EXPECT_EQ(offer({forged}), 0U);
  std::vector<wire::EpochLink> padded(limits::kMaxGuestFrameBytes);
  padded.front() = link;
  EXPECT_EQ(offer(padded), 0U);
  EXPECT_EQ(offer(std::vector(verify::kMaxOfferBytes / link.ByteSizeLong() + 1, link)), 0U);
  EXPECT_EQ(offer(std::vector(limits::kMaxGuestFrameBytes / link.ByteSizeLong() + 1, link)), 1U);
}

// When it returns, it can reach no quorum of the epoch that it may know of.
TEST_F(LostChain, ARemovedServerGetsNoLaterConfigurationAndStillRetires) {
  make(test_cluster(1, 4));
  start();
  const Machine& removed = world_->machine({0, 3});
  world_->inject(Crash{{0, 3}});
  ASSERT_TRUE(changes(replacing({0, 3})));
  ASSERT_TRUE(changes(replacing({0, 3})));
  ASSERT_TRUE(changes(replacing({0, 2})));
  world_->run_for(15s);
  ASSERT_FALSE(removed.running());

  world_->heal();
  ASSERT_TRUE(within(30s, [&] { return removed.epoch() > 0 && !removed.running(); }));
  world_->run_for(1s);
  EXPECT_FALSE(removed.running());
  EXPECT_EQ(removed.epoch(), 1U);
  EXPECT_TRUE(reached("removed server is refused a later configuration"));
}

TEST_F(LostChain, ACopyFromBeforeStrictRecoveryWaitsForTheSilentSite) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  ASSERT_TRUE(changes(adding_client("first")) && serves(1) && serves(2));
  const epochs::Chain old_chain = world_->chain();
  world_->machine({1, 0}).back_up();
  world_->reconfigurer().change(
      [](epochs::Draft& draft, const auto&) { draft.config().strict_recovery = true; });
  ASSERT_TRUE(within(
      30s, [this] { return epoch() == 2; }, 1ms));
  // Site 2 enters the epoch, but hears no vote of it, so it cannot contradict the copy.
  world_->inject(CutSite{2, true});
  wire::ClientMessage offer;
  offer.mutable_epoch_request()->set_first_link(1);
  *offer.mutable_epoch_request()->add_links() = world_->chain().current().link;
  world_->machine({2, 0}).receive_from_client(
      1'000'000, "anybody", std::make_shared<const Bytes>(offer.SerializeAsString()));
  ASSERT_TRUE(serves(1) && serves(1) && serves(0));
  world_->inject(Crash{{1, 0}});
  world_->inject(CutSite{0, true});
  world_->run_for(2s);
  world_->checker().site_lost_memory(1);
  world_->machine({1, 0}).restore();
  world_->machine({1, 0}).take_chain_file(old_chain);
  world_->inject(CutSite{2, false});
  world_->inject(Restart{{1, 0}});
  world_->run_for(40s);
  const wire::StatusReply restored = status({1, 0});
  EXPECT_EQ(restored.epoch(), 2U);
  ASSERT_EQ(restored.wait().sites_size(), 1);
  EXPECT_EQ(restored.wait().sites(0), 0U);
}

TEST_F(LostChain, ASwitchDoesNotDeclareARestoreAgain) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  world_->inject(Crash{{1, 0}});
  world_->machine({1, 0}).declare_restored();
  world_->inject(Restart{{1, 0}});
  ASSERT_TRUE(serves(1));
  expect_service_after_a_change_without_a_site();
}

TEST_F(LostChain, ASwitchIsNoRestartUnderStrictRecoveryButARestartStillIs) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.strict_recovery = true;
  make(config);
  start();
  ASSERT_TRUE(serves(1));
  expect_service_after_a_change_without_a_site();
  ASSERT_TRUE(changes(replacing({0, 0})));
  EXPECT_TRUE(serves(1));
  world_->inject(Crash{{1, 0}});
  world_->inject(Restart{{1, 0}});
  world_->run_for(60s);
  EXPECT_EQ(status({1, 0}).wait().sites_size(), 1);
}

}  // namespace
}  // namespace steward::sim
