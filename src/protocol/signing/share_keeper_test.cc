// What a server's file holds: enough for the server, and too little for a thief who reads the log.
#include "protocol/signing/share_keeper.h"

#include "protocol/signing/testing/renewing_site.h"

namespace steward::site::renewing {
namespace {

// Does the file, with all deals between them, give the share under this earlier or later key?
bool leads_to(const Site& site, const crypto::SiteKeySharePtr& file,
              const crypto::SitePublicKeyPtr& key) {
  const auto steps = site.refresh().epochs().steps_since(std::min(file->epoch(), key->epoch()));
  std::vector<crypto::Deal> deals;
  for (ShareEpochs::Step step : steps.value()) {
    step.deal.retracted = key->epoch() < file->epoch();
    if (step.epoch <= std::max(file->epoch(), key->epoch())) deals.push_back(step.deal);
  }
  return site.key().renew_share(*file, key, deals).index() == 0;
}

crypto::BlsShareSecrets secrets_in(const crypto::SiteKeySharePtr& file) {
  return dynamic_cast<const crypto::BlsKeyShare&>(*file).secrets();
}

// Of the files of three servers, stolen in three epochs, how many give shares of one epoch.
int most_stolen(Site& site) {
  std::vector<crypto::SiteKeySharePtr> files;
  std::vector<crypto::SitePublicKeyPtr> keys;
  for (ServerIndex victim = 0; victim < 3; ++victim) {
    files.push_back(site.stored(victim));
    keys.push_back(site.refresh().key());
    site.renew();
  }
  int most = 0;
  for (const auto& key : keys) {
    int shares = 0;
    for (const auto& file : files) shares += leads_to(site, file, key) ? 1 : 0;
    most = std::max(most, shares);
  }
  return most;
}

TEST(ShareKeeper, FilesStolenInThreeEpochsAddUpUnderOlderRulesOnly) {
  Site site(4, 1);
  site.set_rules(1);
  EXPECT_EQ(most_stolen(site), 3);
  EXPECT_TRUE(secrets_in(site.stored(0)).offered.empty());
  site.set_rules(kNewestRules);
  EXPECT_EQ(most_stolen(site), 1);
  site.away = {3};
  EXPECT_EQ(most_stolen(site), 1);
}

TEST(ShareKeeper, WhoWasAwayIsHealedByTheFirstRenewalThatItTakesPartIn) {
  Site site(4, 1);
  site.renew();
  const auto stolen = site.stored(3);
  site.away = {3};
  site.renew();
  site.renew();
  site.away.clear();
  site.run();
  EXPECT_TRUE(site.sign({1, 2, 3}));
  EXPECT_TRUE(leads_to(site, stolen, site.refresh().key()));
  EXPECT_EQ(site.refresh().epochs().renewed_epoch(3), 1U);
  site.renew();
  EXPECT_FALSE(leads_to(site, stolen, site.refresh().key()));
  EXPECT_EQ(site.refresh().epochs().renewed_epoch(3), 4U);
  const crypto::BlsShareSecrets left = secrets_in(site.stored(0));
  EXPECT_TRUE(left.offered.size() == 1 && left.subshares.empty() &&
              left.decryption == crypto::Scalar());
}

TEST(ShareKeeper, UnderOlderRulesAnOldFileGivesNoShareAndBlamesNobody) {
  Site site(4, 1);
  site.set_rules(6);
  const auto backup = site.stored(3);
  site.renew();
  site.tamper = [](ServerIndex, wire::RefreshMessage message) {
    EXPECT_FALSE(message.has_complaint());
    return std::optional(std::move(message));
  };
  site.replay(3, backup);
  site.renew();
  EXPECT_EQ(site.epoch(3), 0U);
  EXPECT_EQ(site.epoch(0), 2U);
  EXPECT_TRUE(site.sign({0, 1, 2}));
}

// Until it is given up, nobody's "done" is ordered. Returns all else that server 1 said.
std::vector<wire::RefreshMessage> round_in_vain(Site& site) {
  std::vector<wire::RefreshMessage> said;
  site.tamper = [&](ServerIndex from, wire::RefreshMessage message) {
    if (message.has_done()) return std::optional<wire::RefreshMessage>();
    if (from == 1) said.push_back(message);
    return std::optional(std::move(message));
  };
  site.renew();
  while (site.refresh().phase() != Phase::kIdle) site.settle();
  site.tamper = nullptr;
  return said;
}

TEST(ShareKeeper, OffersAndDealsOfAnEarlierRoundCountForNothing) {
  Site site(4, 1);
  const auto said = round_in_vain(site);
  site.tamper = [&](ServerIndex, wire::RefreshMessage message) {
    for (const auto& old : said) site.say(1, old);
    return std::optional(std::move(message));
  };
  site.renew();
  EXPECT_EQ(site.epoch(1), 1U);
  EXPECT_TRUE(site.refresh().deals().faulty_dealers().empty());
}

TEST(ShareKeeper, AReplayedOfferDoesNotTakeThePlaceOfANewOne) {
  Site site(4, 1);
  const auto said = round_in_vain(site);
  const auto offer = std::ranges::find_if(said, &wire::RefreshMessage::has_offer);
  ASSERT_NE(offer, said.end());
  site.away = {1};
  site.order(0);
  site.say(1, *offer);
  site.run();
  EXPECT_EQ(site.refresh().phase(), Phase::kOffering);
  EXPECT_FALSE(site.refresh().deals().has_offered(1));
}

TEST(ShareKeeper, TheSecretsOfAnOfferAreInTheFileBeforeItIsSent) {
  Site site(4, 1);
  const std::size_t size_without = site.stored(3)->encoded().view().size();
  std::size_t size_when_sent = 0;
  site.tamper = [&](ServerIndex /*from*/, wire::RefreshMessage message) {
    if (message.has_offer()) size_when_sent = site.stored(3)->encoded().view().size();
    return std::optional(std::move(message));
  };
  site.order(0);
  site.execute(3);
  EXPECT_GT(size_when_sent, size_without);
}

TEST(ShareKeeper, ALogThatIsExecutedAgainCostsNoSecret) {
  Site site(4, 1);
  site.renew();
  round_in_vain(site);
  site.order(1);
  site.execute(3);  // it offers, and crashes
  site.away = {3};
  site.settle();
  site.replay(3, site.stored(3));
  site.away.clear();
  site.run();
  EXPECT_EQ(site.refresh().epochs().renewed_epoch(3), 2U);
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

TEST(ShareKeeper, RulesRiseInMidRenewalAndItsDealsCanStillBeTakenBack) {
  Site site(4, 1);
  site.set_rules(1);
  site.tamper = cheat(site, 1, 2);
  site.away = {2};
  site.order(0);
  site.run();
  site.set_rules(kNewestRules);
  site.settle();
  site.renew();
  ASSERT_EQ(site.epoch(0), 2U);
  for (ServerIndex self = 0; self < 4; ++self) site.restart(self);
  site.away.clear();
  site.run();
  EXPECT_EQ(site.refresh().deals().faulty_dealers().size(), 2U);
  EXPECT_TRUE(site.sign({0, 2, 3}));
}

// The others have forgotten their subshares by then, and would be left without shares.
TEST(ShareKeeper, NothingIsTakenBackAfterAllWereDone) {
  Site site(7, 2);
  std::optional<wire::RefreshMessage> complaint;
  site.tamper = [&](ServerIndex from, wire::RefreshMessage message) {
    if (!message.has_complaint()) return cheat(site, 5, 6)(from, std::move(message));
    if (complaint) return std::optional<wire::RefreshMessage>();
    complaint = message;
    message.mutable_done()->set_share_epoch(1);
    message.mutable_done()->set_key_digest(
        crypto::sha256(site.refresh(6).deals().next_key()->encoded()).str());
    return std::optional(message);
  };
  site.renew();
  site.restart(0);
  site.say(6, complaint.value());
  site.run();
  EXPECT_EQ(site.refresh().key()->epoch(), 1U);
  EXPECT_TRUE(site.sign({0, 1, 2, 3, 4}));
}

// A liar may have had it ordered by a program that knew no offers.
TEST(ShareKeeper, RubbishInThePlaceOfAnOfferUnderOlderRulesVoidsNoDeal) {
  Site site(4, 1);
  site.set_rules(0);
  site.tamper = [](ServerIndex, wire::RefreshMessage message) {
    EXPECT_TRUE(message.ParseFromString(message.SerializeAsString() + "\x22\x01\xff"));
    return std::optional(std::move(message));
  };
  site.renew();
  EXPECT_EQ(site.epoch(0), 1U);
}

// One of the limits that docs/protocols/site-keys.md#renewal names.
TEST(ShareKeeper, WhoseDealWasLeftOutKeepsTheWayBackUntilAllAreDone) {
  Site site(4, 1);
  const auto first = site.refresh().key();
  site.tamper = [](ServerIndex from, wire::RefreshMessage message) {
    return from == 3 && !message.has_offer() ? std::nullopt : std::optional(std::move(message));
  };
  site.renew();
  EXPECT_TRUE(leads_to(site, site.stored(3), first));
  site.tamper = nullptr;
  site.renew();
  EXPECT_FALSE(leads_to(site, site.stored(3), first));
}

wire::RefreshMessage note_of(const Site& site) {
  wire::RefreshMessage message;
  message.set_note(site.refresh().epochs().note());
  return message;
}

TEST(ShareKeeper, ASiteThatHasForgottenGoesOnFromItsFiles) {
  Site site(4, 1);
  site.renew();
  const auto stolen = site.stored(0);
  site.forget();
  site.run();
  EXPECT_TRUE(site.sign({1, 2, 3}));
  site.away = {3};  // its spare key is known again
  site.renew();
  site.away.clear();
  site.run();
  EXPECT_EQ(site.epoch(3), 2U);
  EXPECT_TRUE(site.sign({1, 2, 3}));
  EXPECT_FALSE(leads_to(site, stolen, site.refresh().key()));
}

TEST(ShareKeeper, CopiesFromMidRenewalCatchUpDespiteOldNotesAndRestarts) {
  Site site(4, 1);
  site.renew();
  const std::size_t copied = site.events() + 6;
  site.renew();
  const auto old = note_of(site);
  site.renew();
  const auto latest = note_of(site);
  site.tamper = [](auto, auto) { return std::nullopt; };
  site.forget(copied);
  site.run();
  for (ServerIndex from = 0; from < 3; ++from) {
    EXPECT_EQ(site.refresh().phase(), Phase::kDealing);
    site.say(from, latest);
    site.say(from, old);
    site.run();
    site.restart(0);
  }
  EXPECT_TRUE(site.sign({0, 1, 3}));
  EXPECT_EQ(site.refresh(0).epochs().renewed_epoch(), site.refresh(1).epochs().renewed_epoch());
  site.tamper = nullptr;
  site.renew();
  EXPECT_EQ(site.epoch(0), 4U);
}

TEST(ShareKeeper, NotesOfTooFewOrUnderOlderRulesChangeNoKey) {
  Site site(4, 1);
  wire::RefreshPage page;
  page.set_key(site.key().renewed(9, {})->encoded());
  page.set_confirmed_epoch(9);
  wire::RefreshMessage lie;
  lie.set_note(page.SerializeAsString());
  site.set_rules(1);
  for (const ServerIndex from : {0U, 1U, 2U}) site.say(from, lie);
  site.set_rules(kNewestRules);
  for (const ServerIndex from : {2U, 3U, 3U}) site.say(from, lie);
  site.run();
  EXPECT_EQ(site.refresh().key()->epoch(), 0U);
}

TEST(ShareKeeper, FilesThatAreMerelyAheadOfTheLogCostNoDeals) {
  Site site(4, 1);
  site.away = {3};
  site.renew();
  site.forget(site.events());
  site.run();
  EXPECT_TRUE(site.refresh().epochs().steps_since(0));
}

TEST(ShareKeeper, AFileThatIsCutShortIsRefused) {
  Site site(4, 1);
  site.away = {3};
  site.renew();
  const crypto::SecretBytes file = site.stored(0)->encoded();
  for (std::size_t size = 0; size < file.view().size(); ++size) {
    EXPECT_EQ(site.key().decode_share(0, file.view().substr(0, size)), nullptr) << size;
  }
}

}  // namespace
}  // namespace steward::site::renewing
