// Servers that have lost their chain, and servers that must not get it.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "reconfiguration.h"
#include "server/verify/chain_offer.h"
#include "sim/workloads/grown_cluster.h"

namespace steward::sim {
namespace {

class LostChain : public Reconfiguration {
 protected:
  wire::StatusReply status(ServerId server) {
    Machine& host = world_->machine(server);
    return host.running() ? host.server().status() : wire::StatusReply();
  }
  std::size_t answers() { return world_->clients(0).update_latencies().size(); }

  void rebuild_after_growth(ClusterConfig config, bool key_folders_have_chain) {
    make(std::move(config));
    start();
    ASSERT_TRUE(changes(grow_to_three_sites));
    ASSERT_TRUE(serves(0) && serves(0));
    world_->inject(CutSite{0, true});
    rebuild_first_site(*world_, key_folders_have_chain);
    const std::size_t before = answers();
    world_->run_for(10s);
    EXPECT_EQ(answers(), before);
    for (const ServerId id : world_->cluster().servers_of(0)) {
      EXPECT_EQ(status(id).epoch(), key_folders_have_chain ? 1U : 0U);
      EXPECT_EQ(status(id).sequence(), 0U);
    }
    EXPECT_EQ(status({0, 0}).quarantine().reason(), wire::QUARANTINE_EMPTY);
  }
  void expect_one_readmission() {
    world_->heal();
    ASSERT_TRUE(within(30s, [this] {
      return std::ranges::all_of(world_->cluster().servers_of(0), [this](ServerId id) {
        const wire::StatusReply now = status(id);
        return now.epoch() == 1 &&
               (world_->machine(id).is_executor() || now.quarantine().needs_readmission());
      });
    }));
    world_->reconfigurer().readmit(0);
    EXPECT_TRUE(serves(0));
    EXPECT_EQ(epoch(), 2U);
  }
};

// In epoch 0, its servers were the whole cluster.
TEST_F(LostChain, AFirstSiteThatIsRebuiltFromOldFilesServesNothingAndIsOfferedTheChain) {
  for (const LocalProtocol local : {LocalProtocol::kPbft, LocalProtocol::kTrusted}) {
    if (world_) TearDown();
    probes_.clear();
    const ClusterConfig config = test_cluster(1, local == LocalProtocol::kPbft ? 4 : 3, local);
    ASSERT_NO_FATAL_FAILURE(rebuild_after_growth(config, /*key_folders_have_chain=*/false));
    expect_one_readmission();
    EXPECT_TRUE(reached("server takes the chain that a member offers"));
  }
}

TEST_F(LostChain, AFirstSiteWhoseKeyFoldersHaveTheChainAwaitsNoFounding) {
  ASSERT_NO_FATAL_FAILURE(
      rebuild_after_growth(test_cluster(1, 4), /*key_folders_have_chain=*/true));
  EXPECT_FALSE(status({0, 0}).quarantine().awaits_founding());
  expect_one_readmission();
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

TEST_F(LostChain, ACopyOfASiteFromAnEarlierEpochWaitsForTheSilentSite) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  ASSERT_TRUE(changes(adding_client("first")) && serves(1) && serves(2));
  const epochs::Chain old_chain = world_->chain();
  world_->machine({1, 0}).back_up();
  world_->reconfigurer().change(adding_client("second"));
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
  world_->inject(CutSite{0, false});
  ASSERT_TRUE(within(30s, [this] { return status({1, 0}).quarantine().needs_readmission(); }));
  world_->inject(DeclareGone{1});
  world_->reconfigurer().readmit(1);
  EXPECT_TRUE(serves(1));
}

TEST_F(LostChain, ASwitchIsNoRestartEvenForANewServerButARestartStillIs) {
  make(test_cluster(3, 1, LocalProtocol::kSingle));
  start();
  world_->inject(Crash{{2, 0}});
  for (const Edit& edit : {adding_client("later"), replacing({0, 0})}) {
    ASSERT_TRUE(changes(edit));
    EXPECT_TRUE(serves(1));
  }
  world_->inject(Crash{{1, 0}});
  world_->inject(Restart{{1, 0}});
  world_->run_for(20s);
  EXPECT_EQ(status({1, 0}).wait().sites_size(), 1);
}

}  // namespace
}  // namespace steward::sim
