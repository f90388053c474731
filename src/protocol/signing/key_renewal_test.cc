// Servers that see the same log, some of them lying, late or away.
#include "protocol/signing/key_renewal.h"

#include "crypto/site_scheme.h"
#include "protocol/signing/testing/renewing_site.h"

namespace steward::site::renewing {
namespace {

TEST(KeyRefresh, AllSharesAreRenewedAndTheKeyStays) {
  Site site(4, 1);
  for (std::uint64_t epoch = 0; epoch < 3; ++epoch) {
    site.order(epoch);
    site.run();
    EXPECT_EQ(site.refresh().key()->epoch(), epoch + 1);
    EXPECT_EQ(site.refresh().phase(), Phase::kIdle);
    for (ServerIndex self = 0; self < 4; ++self) {
      EXPECT_EQ(site.epoch(self), epoch + 1);
      EXPECT_EQ(site.stored(self)->epoch(), epoch + 1);
    }
    EXPECT_TRUE(site.sign({0, 1, 2}));
    EXPECT_TRUE(site.sign({3, 1, 0}));
  }
  EXPECT_EQ(site.refresh().completed(), 3u);
  EXPECT_TRUE(site.refresh().deals().faulty_dealers().empty());
}

TEST(KeyRefresh, OldSharesAreOfNoUse) {
  Site site(4, 1);
  const auto old = site.stored(2);
  site.order(0);
  site.run();
  const auto& key = site.refresh().key();
  const crypto::SignatureShare stale{2, old->share("message")};
  EXPECT_FALSE(key->verify_share("message", stale));
  const std::vector<crypto::SignatureShare> mixed = {
      {0, site.stored(0)->share("message")}, {1, site.stored(1)->share("message")}, stale};
  const auto signature = key->combine("message", mixed);
  EXPECT_TRUE(!signature.ok() || !key->verify("message", *signature));
  EXPECT_FALSE(crypto::decode_site_share(key, 2, old->encoded().view()).ok());
}

TEST(KeyRefresh, AnOrderServesOnce) {
  Site site(4, 1);
  site.order(0);
  site.order(0);
  site.run();
  site.order(0);
  site.run();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  ASSERT_EQ(site.rejections.size(), 2u);
  EXPECT_EQ(site.rejections[0], "refresh order: under way already");
  EXPECT_EQ(site.rejections[1], "refresh order: for another epoch");
}

// Complaints are signed, and anybody may have them ordered again.
TEST(KeyRefresh, AComplaintAboutAnEarlierDealShieldsNobody) {
  Site site(4, 1);
  const auto cheats = cheat(site, 0, 1);
  std::optional<wire::RefreshMessage> complaint;  // of server 1
  site.tamper = [&](ServerIndex from, wire::RefreshMessage message) {
    if (from == 1 && message.has_complaint()) complaint = message;
    const bool hinders = from == 0 && message.has_done();
    return hinders ? std::nullopt : cheats(from, std::move(message));
  };
  site.away.insert(3);
  site.order(0);
  site.run();
  for (int i = 0; i < 13; ++i) {
    site.phase_timer();
    site.run();
  }
  ASSERT_TRUE(site.refresh().abandoned() == 1 && complaint);
  site.away.clear();
  site.run();
  site.tamper = [&, again = false](ServerIndex from, wire::RefreshMessage message) mutable {
    if (message.has_complaint() && !std::exchange(again, true)) site.say(1, *complaint);
    return cheats(from, std::move(message));
  };
  site.order(0);
  site.settle();
  EXPECT_EQ(site.refresh().key()->epoch(), 1U);
  EXPECT_TRUE(site.sign({1, 2, 3})) << "without the liar";
}

// A liar keeps back its complaint about its own deal until an operator wants to renew the shares.
TEST(KeyRefresh, WhoCheatsItselfUsesUpNoOrder) {
  Site site(4, 1);
  const auto cheats = cheat(site, 3, 3);
  std::optional<wire::RefreshMessage> complaint;
  site.tamper = [&](ServerIndex from, wire::RefreshMessage message) {
    if (from != 3 || !message.has_complaint()) return cheats(from, std::move(message));
    complaint = message;
    return std::optional<wire::RefreshMessage>();
  };
  site.order(0);
  site.settle();
  ASSERT_TRUE(site.refresh().key()->epoch() == 1 && complaint);
  site.say(3, *complaint);
  site.order(1);
  site.settle();
  EXPECT_EQ(site.refresh().completed(), 2U);
  EXPECT_EQ(site.refresh().key()->epoch(), 2U);
}

// Nor any of the epochs that a server may miss.
TEST(KeyRefresh, WhoCheatsItselfBurnsNoEpochs) {
  Site site(4, 1);
  site.away = {2};
  wire::RefreshMessage complaint;
  site.tamper = [&](ServerIndex from, wire::RefreshMessage message) {
    if (from != 3 || !message.has_complaint()) return cheat(site, 3, 3)(from, std::move(message));
    complaint = message;
    const crypto::SitePublicKeyPtr& next = site.refresh(3).deals().next_key();
    if (!next) return std::optional<wire::RefreshMessage>();
    message.mutable_done()->set_share_epoch(next->epoch());
    message.mutable_done()->set_key_digest(crypto::sha256(next->encoded()).str());
    return std::optional(message);
  };
  site.renew();
  site.say(3, complaint);
  site.run();
  EXPECT_EQ(site.rejections.back(), "refresh: late complaint about itself");
  EXPECT_EQ(site.refresh().key()->epoch(), 1U);
  EXPECT_EQ(site.refresh().completed(), 1U);
}

// Another one that was cheated may rightly take an epoch meanwhile.
TEST(KeyRefresh, AnOrderCountsUntilSharesAreRenewed) {
  Site site(4, 1);
  const auto cheats = cheat(site, 3, 0);
  std::optional<wire::RefreshMessage> complaint;
  site.tamper = [&](ServerIndex from, wire::RefreshMessage message) {
    if (from != 0 || !message.has_complaint()) return cheats(from, std::move(message));
    complaint = message;
    return std::optional<wire::RefreshMessage>();
  };
  site.order(0);
  site.settle();
  ASSERT_TRUE(site.refresh().key()->epoch() == 1 && complaint);
  site.say(0, *complaint);
  site.order(1);
  site.settle();
  EXPECT_EQ(site.refresh().completed(), 2U);
  EXPECT_EQ(site.refresh().key()->epoch(), 3U);
  site.order(1);
  site.settle();
  EXPECT_EQ(site.rejections.back(), "refresh order: for another epoch");
}

TEST(KeyRefresh, ASilentDealerIsPassedOverByTheTimer) {
  Site site(4, 1);
  site.tamper = [](ServerIndex from, wire::RefreshMessage message) {
    return from == 3 ? std::nullopt : std::optional(std::move(message));
  };
  site.order(0);
  site.run();
  EXPECT_EQ(site.refresh().phase(), Phase::kOffering);
  site.settle();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  EXPECT_TRUE(site.sign({0, 1, 3}));  // it has a share all the same
}

TEST(KeyRefresh, WithTooFewDealersItIsAbandonedAndMayBeginAgain) {
  Site site(4, 1);
  site.away = {2, 3};
  site.order(0);
  site.run();
  for (int i = 0; i < 10; ++i) site.phase_timer();
  site.run();
  EXPECT_EQ(site.refresh().phase(), Phase::kIdle);
  EXPECT_EQ(site.refresh().abandoned(), 1u);
  EXPECT_EQ(site.refresh().key()->epoch(), 0u);
  site.away.clear();
  site.run();
  EXPECT_TRUE(site.sign({0, 1, 2}));
  site.order(0);
  site.run();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

TEST(KeyRefresh, ADealThatCheatsOneServerDoesNotCountAndItsDealerIsNamed) {
  Site site(4, 1);
  site.tamper = cheat(site, 1, 2);
  site.order(0);
  site.run();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  using Cheat = std::pair<crypto::ShareEpoch, ServerIndex>;
  EXPECT_EQ(site.refresh().deals().faulty_dealers(), (std::vector<Cheat>{{1, 1}}));
  EXPECT_TRUE(site.sign({0, 2, 3}));
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

TEST(KeyRefresh, AFalseComplaintHarmsNobody) {
  Site site(4, 1);
  site.tamper = [](ServerIndex from, wire::RefreshMessage message) {
    if (from == 3 && message.has_done()) {
      wire::RefreshMessage complaint;
      complaint.mutable_complaint()->set_share_epoch(1);
      complaint.mutable_complaint()->set_dealer(0);
      complaint.mutable_complaint()->set_complaint(Bytes(112, 'x'));
      return std::optional(complaint);
    }
    return std::optional(std::move(message));
  };
  site.order(0);
  site.settle();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  EXPECT_TRUE(site.refresh().deals().faulty_dealers().empty());
  EXPECT_TRUE(site.sign({0, 1, 2}));
}

TEST(KeyRefresh, AServerThatWasAwayFindsItsShareInTheLog) {
  Site site(4, 1);
  site.away = {2};
  for (std::uint64_t epoch = 0; epoch < 3; ++epoch) {
    site.order(epoch);
    site.settle();
  }
  EXPECT_EQ(site.refresh().key()->epoch(), 3u);
  EXPECT_EQ(site.stored(2)->epoch(), 0u);
  site.away.clear();
  site.run();
  EXPECT_EQ(site.stored(2)->epoch(), 3u);
  EXPECT_TRUE(site.sign({0, 1, 2}));
}

// The one who was cheated slept: the others have changed the epoch with the liar's deal in it, and
// the liar signs nothing. Without the slow one there is no quorum; its complaint brings it back.
TEST(KeyRefresh, ALateComplaintTakesTheDealBackOut) {
  Site site(4, 1);
  site.tamper = cheat(site, 1, 2);
  site.away = {2};
  site.order(0);
  site.settle();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  site.away.clear();
  site.run();
  EXPECT_EQ(site.refresh().key()->epoch(), 2u);
  for (const ServerIndex self : {0U, 2U, 3U}) EXPECT_EQ(site.stored(self)->epoch(), 2u) << self;
  EXPECT_EQ(site.refresh().epochs().renewed_epoch(), 1U);
  EXPECT_TRUE(site.sign({0, 2, 3}));
  using Cheat = std::pair<crypto::ShareEpoch, ServerIndex>;
  EXPECT_EQ(site.refresh().deals().faulty_dealers(), (std::vector<Cheat>{{1, 1}}));
}

TEST(KeyRefresh, RestartsAtAnyMomentLoseNothing) {
  for (std::size_t every = 1; every < 8; ++every) {
    Site site(4, 1);
    site.tamper = cheat(site, 1, 2);
    site.restart_every = every;
    site.order(0);
    site.settle();
    EXPECT_EQ(site.refresh().key()->epoch(), 1u) << every;
    for (ServerIndex self = 0; self < 4; ++self) site.restart(self);
    EXPECT_TRUE(site.sign({0, 2, 3})) << every;
    EXPECT_TRUE(site.sign({1, 2, 3})) << every;
  }
}

TEST(KeyRefresh, SixteenServersWithFiveLiars) {
  Site site(16, 5);
  site.tamper = [&site](ServerIndex from, wire::RefreshMessage message) {
    if (from >= 11 && from < 13) return std::optional<wire::RefreshMessage>();
    if (from >= 13) return cheat(site, from, from - 13)(from, std::move(message));
    return std::optional(std::move(message));
  };
  site.order(0);
  site.settle();
  EXPECT_EQ(site.refresh().key()->epoch(), 1u);
  EXPECT_EQ(site.refresh().deals().faulty_dealers().size(), 3u);
  EXPECT_TRUE(site.sign({0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10}));
}

TEST(KeyRefresh, AKeyThatCannotBeRenewedSaysSo) {
  const crypto::SiteKeySpec spec{"ed25519-multi", 4, 3, 0};
  const auto deal = crypto::deal_site_key(spec).value();
  KeyRenewal refresh(deal.key, {4, 1, true}, {"cluster", 0}, 0, Rules::newest());
  EXPECT_FALSE(refresh.possible());
  EXPECT_NE(refresh.on_order(0), nullptr);
  PageChanges changes;
  refresh.collect(changes, 0);
  EXPECT_TRUE(changes.empty());
}

}  // namespace
}  // namespace steward::site::renewing
