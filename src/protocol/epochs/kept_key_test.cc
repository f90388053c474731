#include "protocol/epochs/kept_key.h"

#include <gtest/gtest.h>

#include <set>

#include "protocol/epochs/testing/changing_cluster.h"

namespace steward::epochs {
namespace {

class KeptKey : public testing::Test {
 protected:
  KeptKey() { now_.config.crypto.scheme = "bls12-381"; }

  // The first `absent` servers of site 1 are absent.
  bool must_change(SiteId site, WideProtocol wide, ServerIndex absent, RenewedShares shares) const {
    std::set<Bytes> keys;
    for (ServerIndex i = 0; i < absent; ++i) keys.insert(now_.member({1, i}).key);
    return why_key_must_change(now_, site, wide, keys, shares).has_value();
  }

  void begin_with_version_7() {
    now_.keys = ChangingCluster(3, Rules::first_with(Feature::kReconfiguration)).now().keys;
  }

  Epoch now_ = ChangingCluster().now();
};

TEST_F(KeptKey, TheStewardProtocolSignsWithRenewedShares) {
  EXPECT_FALSE(must_change(1, WideProtocol::kSteward, 0, {true, true}));
  now_.config.wide = WideProtocol::kSteward;
  EXPECT_TRUE(must_change(1, WideProtocol::kSteward, 1, {true, true}));
  begin_with_version_7();  // The shares were renewed after a raise.
  EXPECT_FALSE(must_change(1, WideProtocol::kSteward, 0, {true, true}));
}

TEST_F(KeptKey, InVersion7TheStewardProtocolNeedsTheSharesThatWereDealt) {
  begin_with_version_7();
  EXPECT_FALSE(must_change(1, WideProtocol::kSteward, 1, {}));
  EXPECT_TRUE(must_change(1, WideProtocol::kSteward, 0, {true, false}));
  EXPECT_FALSE(must_change(1, WideProtocol::kPbft, 0, {true, true}));
}

TEST_F(KeptKey, AnAbsentSiteMayHaveRenewedItsShares) {
  begin_with_version_7();
  EXPECT_TRUE(must_change(1, WideProtocol::kSteward, 2, {}));
  EXPECT_FALSE(must_change(1, WideProtocol::kPaxos, 2, {}));
  now_.config.crypto.scheme = "ed25519-multi";
  EXPECT_FALSE(must_change(1, WideProtocol::kSteward, 2, {}));
}

TEST_F(KeptKey, TheDealsOfAnUnfinishedRenewalCount) {
  wire::StatusReply status;
  const crypto::SitePublicKey& dealt = *now_.keys->sites[1].site;
  status.set_refresh_phase("offering");
  EXPECT_FALSE(RenewedShares::in(status, dealt).have_deals);
  status.set_refresh_phase("checking");
  EXPECT_TRUE(RenewedShares::in(status, dealt).have_deals);
}

TEST_F(KeptKey, ARenewedShareInQuarantineMayComeFromForgottenDeals) {
  wire::StatusReply status;
  const crypto::SitePublicKey& dealt = *now_.keys->sites[1].site;
  status.mutable_quarantine();
  EXPECT_FALSE(RenewedShares::in(status, dealt).have_deals);
  status.set_own_share_epoch(dealt.epoch() + 1);
  EXPECT_TRUE(RenewedShares::in(status, dealt).have_deals);
  status.clear_quarantine();
  EXPECT_FALSE(RenewedShares::in(status, dealt).have_deals);
}

TEST_F(KeptKey, AnAbsentServerMattersOnlyIfItsSiteHoldsDeals) {
  EXPECT_TRUE(must_change(1, WideProtocol::kPaxos, 1, {true, true}));
  EXPECT_FALSE(must_change(1, WideProtocol::kPaxos, 1, {true, false}));
  EXPECT_FALSE(must_change(0, WideProtocol::kPaxos, 1, {true, true}));
}

}  // namespace
}  // namespace steward::epochs
