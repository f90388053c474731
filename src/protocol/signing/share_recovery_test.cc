// Share recovery and the pause of scheduled renewals, over real BLS keys.
#include "protocol/signing/share_recovery.h"

#include <algorithm>

#include "protocol/signing/counters.h"
#include "protocol/signing/renewal_slot.h"
#include "protocol/signing/testing/renewing_site.h"
#include "wire/agreement.pb.h"

namespace steward::site::renewing {
namespace {

using Sent = std::optional<wire::RefreshMessage>;

wire::RecoveryMessage step_in(const wire::RefreshMessage& message) {
  wire::RecoveryMessage step;
  EXPECT_TRUE(step.ParseFromString(message.recovery()));
  return step;
}

wire::RefreshMessage wrapped(const wire::RecoveryMessage& step) {
  wire::RefreshMessage message;
  message.set_recovery(step.SerializeAsString());
  return message;
}

// The server comes back with its file from before a renewal in which it took part.
void restore_old_file(Site& site, ServerIndex server) {
  const auto backup = site.stored(server);
  site.renew();
  site.replay(server, backup);
}

TEST(ShareRecovery, AnyServerWithAnOldFileSignsAgain) {
  for (ServerIndex asker = 0; asker < 4; ++asker) {
    Site site(4, 1);
    restore_old_file(site, asker);
    site.run();
    EXPECT_TRUE(site.sign({asker, (asker + 1) % 4, (asker + 2) % 4})) << asker;
    EXPECT_EQ(site.stored(asker)->epoch(), 1U);
    EXPECT_TRUE(site.refresh().deals().faulty_dealers().empty());
    EXPECT_TRUE(site.refresh().epochs().recovery().requests().at(asker).ended);
  }
}

TEST(ShareRecovery, SurvivesRestartsAtAnyStep) {
  for (std::size_t every = 1; every <= 5; ++every) {
    Site site(4, 1);
    restore_old_file(site, 1);
    site.restart_every = every;
    site.run();
    EXPECT_TRUE(site.sign({0, 1, 2})) << every;
  }
}

TEST(ShareRecovery, TheKeyOfTheRequestOpensTheDealsOfRenewalsThatTheServerMisses) {
  Site site(4, 1);
  restore_old_file(site, 3);
  const Bytes note = site.refresh().epochs().note();
  site.run();
  EXPECT_EQ(site.refresh().epochs().note(), note);
  site.replay(3, site.stored(3));
  site.run();
  site.away = {3};
  site.renew();
  site.renew();
  site.away = {0};  // too few are left for another recovery
  site.run();
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

TEST(ShareRecovery, AFileFromAnEpochThatTheSiteHasForgottenIsReplaced) {
  Site site(4, 1);
  site.renew();
  const std::size_t copied = site.events();
  const std::vector backups = {site.stored(0), site.stored(1), site.stored(2)};
  site.renew();
  for (ServerIndex server = 0; server < 3; ++server) site.replay(server, backups[server]);
  site.forget(copied);
  site.run();
  EXPECT_EQ(site.epoch(3), 1U);
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

TEST(ShareRecovery, WaitsUntilAQuorumOfOthersHelps) {
  Site site(4, 1);
  restore_old_file(site, 3);
  site.away = {2};
  site.run();
  EXPECT_EQ(site.epoch(3), 0U);
  site.away.clear();
  site.run();
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

// Its deal is not zero at the asker, its complaint is false, or its part is wrong.
TEST(ShareRecovery, EndsDespiteAFaultyHelper) {
  for (const std::string_view fault : {"deal", "complaint", "part"}) {
    Site site(7, 2);
    site.tamper = [&](ServerIndex from, const wire::RefreshMessage& message) -> Sent {
      wire::RecoveryMessage step = step_in(message);
      if (from != 4 || !message.has_recovery()) return message;
      const ShareRecovery::Request& request = site.refresh(4).epochs().recovery().requests().at(3);
      if (fault == "deal" && step.has_deal()) {
        const crypto::Deal blank = ShareRecovery::blank_deal(request, 4);
        step.set_deal(crypto::testing::lying_deal(site.key(), blank, 1).deal);
      }
      if (fault == "part" && step.has_part()) step.mutable_part()->back() ^= 1;
      if (fault == "complaint" && step.has_part()) {
        const crypto::Deal& deal = request.recovery.deals.back();
        step.set_basis(crypto::sha256(deal.deal).str());
        step.mutable_complaint()->set_dealer(deal.dealer);
        step.mutable_complaint()->set_proof(
            site.key().make_complaint(*site.stored(4), deal, Bytes(32, 'e')));
      }
      return wrapped(step);
    };
    restore_old_file(site, 3);
    site.run();
    EXPECT_TRUE(site.sign({0, 1, 2, 3, 5})) << fault;
    const std::set<ServerIndex>& faulty =
        site.refresh().epochs().recovery().requests().at(3).faulty;
    EXPECT_EQ(faulty, fault == "part" ? std::set<ServerIndex>() : std::set<ServerIndex>{4})
        << fault;
  }
}

// The asker decrypts all parts and interpolates them at the index of each server.
TEST(ShareRecovery, ThePartsGiveNoOtherShare) {
  Site site(4, 1);
  restore_old_file(site, 3);
  site.tamper = [](ServerIndex, const wire::RefreshMessage& message) {
    return message.has_done() ? Sent() : Sent(message);
  };
  site.run();
  const ShareRecovery::Request& request = site.refresh().epochs().recovery().requests().at(3);
  const auto& key = dynamic_cast<const crypto::BlsPublicKey&>(*site.refresh().key());
  const auto secrets = dynamic_cast<const crypto::BlsKeyShare&>(*site.stored(3)).secrets();
  for (ServerIndex server = 0; server < 4; ++server) {
    const auto posing =
        dynamic_cast<const crypto::BlsKeyShare&>(*site.stored(server)).with(secrets);
    EXPECT_EQ(key.recover_share(*posing, request.recovery, request.parts) != nullptr, server == 3);
  }
}

TEST(ShareRecovery, NoPartIsMadeUntilACorrectServerMustHaveDealt) {
  Site site(4, 1);
  restore_old_file(site, 3);
  site.tamper = [](ServerIndex from, const wire::RefreshMessage& message) {
    EXPECT_FALSE(step_in(message).has_part());
    return step_in(message).has_deal() && from != 0 ? Sent() : Sent(message);
  };
  site.run();
  EXPECT_EQ(site.refresh().epochs().recovery().requests().at(3).recovery.deals.size(), 1U);
}

wire::RefreshMessage request_for(const Site& site, ServerIndex asker, char entropy) {
  wire::RecoveryMessage step;
  step.set_asker(asker);
  step.set_basis(site.refresh().epochs().recovery().request_basis());
  step.set_request(site.key().make_offer(site.stored(0), 1, Bytes(32, entropy)).offer.key);
  return wrapped(step);
}

TEST(ShareRecovery, AServerAsksOnceInAnEpochAndOnlyForItself) {
  Site site(4, 1);
  EXPECT_NE(site.refresh().refuse(3, request_for(site, 2, 'a')), nullptr);
  const wire::RefreshMessage first = request_for(site, 3, 'a');
  site.say(3, first);
  site.run();
  EXPECT_LE(site.events(), 10U);  // the request, 3 + 2 deals, 3 parts and the confirmation
  EXPECT_NE(site.refresh().refuse(3, request_for(site, 3, 'b')), nullptr);
  site.renew();
  EXPECT_NE(site.refresh().refuse(3, first), nullptr);
  EXPECT_EQ(site.refresh().refuse(3, request_for(site, 3, 'b')), nullptr);
}

// The asker learns the shares plus the sum of the deals behind each part. It could isolate the
// first correct deal, and with it the shares, if that deal also counted after another one.
TEST(ShareRecovery, NoPartIsMadeFromOldDealsInAnotherOrderAfterARestore) {
  Site site(7, 2);
  site.away = {3};
  std::vector<std::pair<ServerIndex, wire::RefreshMessage>> old_deals;
  std::map<Bytes, Bytes> predecessors;  // of each deal from which a part was made
  bool restored = false;
  site.tamper = [&](ServerIndex from, const wire::RefreshMessage& message) -> Sent {
    if (step_in(message).has_deal()) {
      if (restored) return std::nullopt;
      old_deals.emplace_back(from, message);
      return message;
    }
    Bytes before;
    for (const crypto::Deal& deal :
         site.refresh(from).epochs().recovery().requests().at(3).recovery.deals) {
      EXPECT_TRUE(predecessors.try_emplace(deal.deal, before).first->second == before);
      before += deal.deal;
    }
    return message;
  };
  const wire::RefreshMessage request = request_for(site, 3, 'a');
  site.say(3, request);
  site.run();
  ASSERT_EQ(predecessors.size(), 3U);

  // The backups are from after the first deal, after the request, and before the request.
  restored = true;
  for (const std::size_t kept : {2U, 1U, 0U}) {
    site.forget(kept);
    site.say(3, request);
    std::rotate(old_deals.begin(), old_deals.begin() + 1, old_deals.end());
    for (const auto& [dealer, deal] : old_deals) site.say(dealer, deal);
    std::ranges::reverse(old_deals);
    for (const auto& [dealer, deal] : old_deals) site.say(dealer, deal);
    site.run();
  }
}

TEST(ShareRecovery, EndsAfterARestoreToAnyStepDespiteReplayedDeals) {
  for (std::size_t steps = 0; steps < 5; ++steps) {
    Site site(4, 1);
    restore_old_file(site, 3);
    const std::size_t before_request = site.events();
    std::vector<std::pair<ServerIndex, wire::RefreshMessage>> old_deals;
    site.tamper = [&](ServerIndex from, const wire::RefreshMessage& message) {
      if (step_in(message).has_deal()) old_deals.emplace_back(from, message);
      return step_in(message).has_part() ? Sent() : Sent(message);
    };
    site.run();
    site.tamper = nullptr;
    ASSERT_GE(site.events(), before_request + steps);
    site.forget(before_request + steps);
    std::ranges::reverse(old_deals);
    for (const auto& [dealer, deal] : old_deals) site.say(dealer, deal);
    site.run();
    EXPECT_TRUE(site.sign({1, 2, 3})) << steps;
  }
}

TEST(ShareRecovery, ARequestDoesNotVoidTheDealsOfARenewal) {
  Site site(4, 1);
  site.away = {3};
  site.order(0);
  site.run();
  site.phase_timer();
  site.say(3, request_for(site, 3, 'a'));
  site.settle();
  EXPECT_EQ(site.epoch(0), 1U);
}

TEST(ShareRecovery, AReplayedDoneOfTheRenewalDoesNotEndARequest) {
  Site site(4, 1);
  wire::RefreshMessage done;
  site.tamper = [&](ServerIndex from, const wire::RefreshMessage& message) -> Sent {
    if (from == 3 && message.has_done() && !done.has_done()) done = message;
    if (step_in(message).has_deal()) site.say(3, done);
    return message;
  };
  restore_old_file(site, 3);
  site.run();
  EXPECT_TRUE(site.sign({1, 2, 3}));
  EXPECT_FALSE(site.refresh().epochs().lagging().contains(3));
}

// Server 4 wrongs the absent server 6 and then server 5, whose complaint is ordered only after
// server 6 has recovered. The site then subtracts both deals.
TEST(ShareRecovery, AServerThatCannotSubtractAWrongDealAsksAgain) {
  Site site(7, 2);
  site.away = {6};
  for (int i = 0; i < 15; ++i) site.renew();
  site.tamper = cheat(site, 4, 6);
  site.renew();
  Sent complaint;
  site.tamper = [&](ServerIndex from, const wire::RefreshMessage& message) {
    if (!message.has_complaint()) return cheat(site, 4, 5)(from, message);
    EXPECT_EQ(from, 5U);
    if (from == 5) complaint = message;
    return Sent();
  };
  site.renew();
  site.away.clear();
  site.install(6, 0);
  site.run();
  ASSERT_EQ(site.epoch(6), 17U);
  ASSERT_TRUE(complaint.has_value());
  site.say(5, complaint.value_or(wire::RefreshMessage()));
  site.run();
  EXPECT_EQ(site.epoch(6), 18U);
  EXPECT_TRUE(site.sign({0, 1, 2, 5, 6}));
}

// Server 0 sends no part to server 5, which therefore needs that of server 6.
TEST(ShareRecovery, ARecoveredServerHelpsWithAnEarlierOrLaterRequest) {
  for (const ServerIndex first : {5U, 6U}) {
    Site site(7, 2);
    const std::vector backups = {site.stored(5), site.stored(6)};
    site.renew();
    site.tamper = [](ServerIndex from, const wire::RefreshMessage& message) {
      const wire::RecoveryMessage step = step_in(message);
      return from == 0 && step.has_part() && step.asker() == 5 ? Sent() : Sent(message);
    };
    site.replay(5, backups[0]);
    site.replay(6, backups[1]);
    site.away = {first == 5 ? 6U : 5U};
    site.run();
    site.away.clear();
    site.restart_every = 7;
    site.run();
    EXPECT_TRUE(site.sign({1, 2, 3, 5, 6})) << first;
  }
}

// Returns a site in which the request of server 3 has its deals and waits for parts.
Site waiting_for_parts() {
  Site site(4, 1);
  restore_old_file(site, 3);
  site.tamper = [](ServerIndex, const wire::RefreshMessage& message) {
    return step_in(message).has_part() ? Sent() : Sent(message);
  };
  site.run();
  return site;
}

TEST(ShareRecovery, ARestartedRequestTakesNoEarlierDeal) {
  Site site = waiting_for_parts();
  const ShareRecovery::Request before = site.refresh().epochs().recovery().requests().at(3);
  site.away = {1, 2, 3};
  site.say(2, request_for(site, 2, 'a'));
  site.run();
  const ShareRecovery::Request& after = site.refresh().epochs().recovery().requests().at(3);
  EXPECT_NE(ShareRecovery::help_basis(after), ShareRecovery::help_basis(before));
  ASSERT_EQ(after.recovery.deals.size(), 1U);
  const crypto::Deal& old = before.recovery.deals.back();
  ASSERT_NE(old.dealer, 0U);
  wire::RecoveryMessage step;
  step.set_asker(3);
  step.set_basis(ShareRecovery::help_basis(after));
  step.set_deal(old.deal);
  EXPECT_EQ(site.refresh().refuse(old.dealer, wrapped(step)), &counters::kBadShareRecovery);
}

// The helpers would not deal a second time for the same keys.
TEST(ShareRecovery, ARequestThatKeepsItsSpareKeyRestartsNoOther) {
  Site site = waiting_for_parts();
  const ShareRecovery::Request before = site.refresh().epochs().recovery().requests().at(3);
  wire::RecoveryMessage step = step_in(request_for(site, 2, 'a'));
  step.set_request(before.recipients[2]);
  site.say(2, wrapped(step));
  site.run();
  ASSERT_TRUE(site.refresh().epochs().recovery().requests().contains(2));
  EXPECT_EQ(ShareRecovery::help_basis(site.refresh().epochs().recovery().requests().at(3)),
            ShareRecovery::help_basis(before));
}

// The notes, or the restored log, name the spare key that server 3 had before it recovered.
TEST(ShareRecovery, ARecoveredServerHelpsAfterTheSiteHasForgottenItsRequest) {
  for (const bool from_notes : {true, false}) {
    Site site(4, 1);
    const std::vector backups = {site.stored(2), site.stored(3)};
    site.renew();
    const std::size_t before_request = site.events();
    site.replay(3, backups[1]);
    site.run();
    site.forget(from_notes ? 0 : before_request);
    site.run();
    EXPECT_FALSE(site.refresh().epochs().lagging().contains(3)) << from_notes;
    site.replay(2, backups[0]);
    site.run();
    EXPECT_TRUE(site.sign({1, 2, 3})) << from_notes;
  }
}

// Server 0 wrongs the absent server in every renewal, and then stops signing.
TEST(ShareRecovery, ScheduledRenewalsLeaveAnAbsentServerEveryDealThatItNeeds) {
  Site site(4, 1);
  site.away = {3};
  site.tamper = cheat(site, 0, 3);
  for (int i = 0; i < 20; ++i) site.renew_on_schedule();
  site.restart(1);
  EXPECT_TRUE(site.refresh(1).paused());
  EXPECT_EQ(site.epoch(1), 14U);
  site.away = {0};
  site.install(3, 1);
  site.run();
  EXPECT_EQ(site.epoch(3), 15U);
  EXPECT_TRUE(site.sign({1, 2, 3}));
  EXPECT_FALSE(site.refresh(1).paused());
}

TEST(ShareRecovery, AnOrderResumesTheScheduleAndTheAbsentServerRecoversLater) {
  Site site(4, 1);
  site.away = {3};
  for (int i = 0; i < 15; ++i) site.renew_on_schedule();
  ASSERT_TRUE(site.refresh().paused());
  site.renew();
  for (int i = 0; i < 3; ++i) site.renew_on_schedule();
  EXPECT_EQ(site.epoch(0), 18U);
  site.away.clear();
  site.install(3, 0);
  site.run();
  EXPECT_TRUE(site.sign({1, 2, 3}));
}

TEST(ShareRecovery, FewNotesOfOneServerAreQueuedWhileTheSiteAsks) {
  Site site(4, 1);
  int queued = 0;
  for (crypto::ShareEpoch epoch = 1; epoch < 30; ++epoch) {
    wire::RefreshPage page;
    page.set_confirmed_epoch(epoch);
    wire::RefreshMessage message;
    message.set_note(page.SerializeAsString());
    wire::SignedHeader header;
    header.set_server(2);
    header.set_body(message.SerializeAsString());
    wire::LmEvent event;
    event.set_refresh(header.SerializeAsString());
    if (!slot_filled_by(event.SerializeAsString(), site.refresh(), Rules::newest(), true)) continue;
    ++queued;
    site.say(2, message);
    site.run();
    site.restart(0);
  }
  EXPECT_EQ(queued, 8);
}

}  // namespace
}  // namespace steward::site::renewing
