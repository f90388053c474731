// A site can sign in the next epoch, whatever renewals have done to its key shares.
#include <gtest/gtest.h>

#include <algorithm>

#include "reconfiguration.h"

namespace steward::sim {
namespace {

class RenewalAndChange : public Reconfiguration {
 protected:
  static constexpr ServerId kAway{0, 3};

  void SetUp() override { make_in(Rules::newest()); }
  void make_in(Rules version) {
    ClusterConfig config = test_cluster(2, 4);  // Nothing is ordered unless both sites sign.
    config.crypto.scheme = "bls12-381";
    config.crypto.refresh_interval = 4s;
    config.timeouts.link = 1s;
    WorldOptions options;
    options.rules = version.number();
    make(config, options);
  }
  bool renews(std::uint64_t beyond = 0) {
    const auto has_renewed = [beyond](const auto& entry) {
      if (!entry.second->running()) return true;
      const wire::StatusReply status = entry.second->server().status();
      return status.own_share_epoch() > beyond && status.refresh_phase() == "idle";
    };
    return within(30s, [&] { return std::ranges::all_of(world_->machines(), has_renewed); });
  }
  static Edit using_steward() {
    return [](epochs::Draft& draft, const Reconfigurer::NewKey&) {
      draft.config().wide = WideProtocol::kSteward;
      draft.config().crypto.refresh_interval = Duration(0);
    };
  }
  bool has_first_key(SiteId site) const {
    const epochs::Chain& chain = world_->chain();
    return epochs::keeps_key(*chain.epochs().front(), site, chain.current());
  }
};

TEST_F(RenewalAndChange, RenewalsOfOneKeyGoOnUnderBothArchitectures) {
  start();
  ASSERT_TRUE(renews());
  for (const WideProtocol wide :
       {WideProtocol::kSteward, WideProtocol::kSteward, WideProtocol::kPaxos}) {
    ASSERT_TRUE(changes(
        [wide](epochs::Draft& draft, const Reconfigurer::NewKey&) { draft.config().wide = wide; }));
    EXPECT_TRUE(serves(1));
    EXPECT_TRUE(renews(world_->machine({0, 0}).server().status().own_share_epoch()));
    EXPECT_TRUE(has_first_key(0) && has_first_key(1));
  }
}

TEST_F(RenewalAndChange, InVersion7TheStewardProtocolGetsNewKeysAfterARenewal) {
  make_in(Rules::first_with(Feature::kReconfiguration));
  start();
  ASSERT_TRUE(renews());
  ASSERT_TRUE(changes(using_steward()));
  EXPECT_FALSE(has_first_key(0));
  EXPECT_TRUE(serves(1));
}

TEST_F(RenewalAndChange, ScheduledRenewalsGoOnAlthoughChangesComeMoreOften) {
  start();
  for (int i = 0; i < 16; ++i) {
    world_->reconfigurer().change(adding_client("client" + std::to_string(i)));
    world_->run_for(1700ms);
  }
  world_->run_for(1s);
  EXPECT_GE(world_->chain().current().number, 14U);
  const std::uint64_t renewals = world_->machine({0, 0}).server().status().share_epoch();
  EXPECT_GE(renewals, 4U);
  EXPECT_LE(renewals, 7U);
}

TEST_F(RenewalAndChange, TheStewardProtocolKeepsKeysThatWereNeverRenewed) {
  start();
  ASSERT_TRUE(changes(using_steward()));
  EXPECT_TRUE(has_first_key(0));
  EXPECT_TRUE(serves(1));
}

TEST_F(RenewalAndChange, NoMemberIsReadyToTakeARenewedShareIntoTheStewardProtocol) {
  make_in(Rules::first_with(Feature::kReconfiguration));
  start();
  ASSERT_TRUE(renews());
  world_->reconfigurer().overlook_renewals(true);
  EXPECT_FALSE(changes(using_steward()));
  EXPECT_TRUE(reached("member refuses to keep a renewed key"));
  EXPECT_TRUE(serves(1));
}

TEST_F(RenewalAndChange, AServerThatMissedARenewalAndAChangeSignsWithoutAnyHelp) {
  start();
  world_->inject(Crash{kAway});
  ASSERT_TRUE(renews());
  ASSERT_TRUE(changes(adding_client("later")));
  EXPECT_FALSE(has_first_key(0));
  EXPECT_TRUE(has_first_key(1));
  world_->inject(Crash{{0, 2}});
  world_->inject(Restart{kAway});
  EXPECT_TRUE(serves(1));
}

TEST_F(RenewalAndChange, NoMemberIsReadyToDiscardDealsThatAnAbsentServerMayNeed) {
  start();
  world_->inject(Crash{kAway});
  ASSERT_TRUE(renews());
  world_->reconfigurer().overlook_renewals(true);
  EXPECT_FALSE(changes(adding_client("later")));
  EXPECT_TRUE(reached("member refuses to keep a renewed key"));
}

}  // namespace
}  // namespace steward::sim
