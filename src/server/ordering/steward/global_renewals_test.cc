#include "server/ordering/steward/global_renewals.h"

#include "protocol/signing/counters.h"
#include "server/ordering/ordering.h"
#include "server/ordering/steward/global_renewal_driver.h"
#include "server/ordering/testing/part_test.h"
#include "server/verify/renewal_step.h"
#include "server/verify/verifier.h"
#include "wire/sessions.h"

namespace steward::ordering {
namespace {

class GlobalRenewalsTest : public PartTest {
 protected:
  using Phase = site::KeyRenewal::Phase;

  GlobalRenewalsTest() : PartTest({0, 1}, three_sites(WideProtocol::kSteward)) {}

  site::UpdateKey key_of_step(ServerIndex from, std::uint64_t timestamp) const {
    return {keys_.servers.at({0, from})->public_key(), wire::kRenewalSession, timestamp};
  }
  wire::Update update_of(ServerIndex from, std::uint64_t timestamp,
                         const wire::RenewalStep& step) const {
    return wire::renewal_update(key_of_step(from, timestamp).client, timestamp,
                                step.SerializeAsString());
  }
  void order_as(ServerIndex from, std::uint64_t timestamp, const wire::RenewalStep& step) {
    wire::SignedUpdate item;
    item.set_update(update_of(from, timestamp, step).SerializeAsString());
    renewals_.execute(*wire::make_batch({item.SerializeAsString()}));
  }
  void order(ServerIndex from, const wire::RenewalStep& step) {
    order_as(from, ++steps_[from], step);
  }
  static wire::RenewalStep vote(std::uint64_t generation) {
    wire::RenewalStep step;
    step.set_expired(generation);
    return step;
  }
  void let_timer_expire() {
    const wire::RenewalStep step = vote(renewals_.generation());
    for (const ServerIndex from : {2U, 3U}) order(from, step);
  }

  GlobalRenewals renewals_{epoch_, state_.application, state_, box_};
  std::map<ServerIndex, std::uint64_t> steps_;
};

TEST_F(GlobalRenewalsTest, AStepCountsOnceAndOnlyInItsTurn) {
  EXPECT_TRUE(renewals_.collect().empty());
  order_as(2, 2, {});
  EXPECT_EQ(renewals_.updates(), 0U);
  order_as(2, 1, {});
  order_as(2, 1, {});
  EXPECT_EQ(renewals_.updates(), 1U);
  EXPECT_TRUE(renewals_.settled(key_of_step(2, 1)));
  EXPECT_TRUE(renewals_.due(key_of_step(2, 2)));
  EXPECT_FALSE(renewals_.due(key_of_step(2, 3)));
}

TEST_F(GlobalRenewalsTest, NeitherOneServerNorOldVotesEndAWait) {
  order(2, vote(0));
  order(2, vote(0));
  EXPECT_EQ(renewals_.own().phase(), Phase::kIdle);
  order(3, vote(0));
  EXPECT_EQ(renewals_.own().phase(), Phase::kOffering);
  order(0, vote(0));
  order(2, vote(1));
  EXPECT_EQ(renewals_.generation(), 1U);
}

TEST_F(GlobalRenewalsTest, ItsPagesHoldTheStepsAndTheVotes) {
  let_timer_expire();
  order(1, vote(1));
  step::OrderingPages pages;
  for (const auto& [key, content] : renewals_.collect()) {
    if (content) pages[key] = *content;
  }
  GlobalRenewals other(epoch_, state_.application, state_, box_);
  ASSERT_TRUE(other.load(pages));
  EXPECT_EQ(other.own().phase(), Phase::kOffering);
  EXPECT_EQ(other.updates(), 3U);
  EXPECT_TRUE(other.own_steps().has_voted());
}

TEST_F(GlobalRenewalsTest, ChecksFewMalformedMessagesOfAServerInEachRound) {
  wire::RefreshMessage message;
  message.set_offer("\xff");
  wire::RenewalStep junk;
  for (int i = 0; i < 10; ++i) junk.add_messages(message.SerializeAsString());
  let_timer_expire();
  order(0, junk);
  EXPECT_EQ(renewals_.rejections().value(site::counters::kBadOffer), GlobalRenewals::kMaxMalformed);
  while (renewals_.own().abandoned() == 0) let_timer_expire();
  order(0, junk);
  EXPECT_EQ(renewals_.rejections().value(site::counters::kBadOffer),
            2 * GlobalRenewals::kMaxMalformed);
}

TEST_F(GlobalRenewalsTest, TheVerifierRefusesWhatNoCorrectServerSends) {
  const auto is_sound = [this](const wire::Update& update, WideProtocol wide) {
    return verify::check_renewal_step(update, update.SerializeAsString(), three_sites(wide),
                                      *keys_.directory, keys_.domain)
        .ok();
  };
  wire::Update update = update_of(2, 1, vote(0));
  EXPECT_TRUE(is_sound(update, WideProtocol::kSteward));
  EXPECT_FALSE(is_sound(update, WideProtocol::kPaxos));
  update.set_payload("x");
  EXPECT_FALSE(is_sound(update, WideProtocol::kSteward));
  std::vector<wire::RenewalStep> steps(3);
  steps[0].set_epoch_id("another");
  for (int i = 0; i <= verify::kMaxMessagesInRenewalStep; ++i) steps[1].add_messages("x");
  wire::RefreshOrder unsigned_command;
  unsigned_command.set_client(keys_.client->public_key());
  steps[2].set_order(unsigned_command.SerializeAsString());
  for (const wire::RenewalStep& step : steps) {
    EXPECT_FALSE(is_sound(update_of(2, 1, step), WideProtocol::kSteward));
  }
}

// Server 1 runs a driver, and its peers are ShareKeepers whose messages are ordered at once.
class GlobalRenewalDriverTest : public GlobalRenewalsTest {
 protected:
  GlobalRenewalDriverTest() {
    for (const ServerIndex peer : {0U, 2U, 3U}) {
      peers_.try_emplace(peer, peer, share_of(peer), state_.rules());
    }
    driver_.start();
  }

  void run_peer(ServerIndex peer, site::ShareKeeper& keeper) {
    site::KeeperActions actions;
    keeper.follow(renewals_.own(), actions);
    for (const site::SigningJob& job : std::exchange(actions.jobs, {})) {
      const Bytes entropy(32, static_cast<char>('a' + peer));
      keeper.on_result(renewals_.own(), site::run_signing_job(job, entropy), actions);
    }
    wire::RenewalStep step;
    for (const auto& message : actions.messages) step.add_messages(message.SerializeAsString());
    order(peer, step);
  }
  void run_driver() {
    if (const auto own = driver_.finish_step()) {
      renewals_.execute(*wire::make_batch({own->encoded}));
    }
    for (const site::SigningJob& job : std::exchange(box_.output().jobs, {})) {
      driver_.on_result(site::run_signing_job(job, Bytes(32, 'e')));
    }
    for (const step::Outgoing& sent : take_sent(wire::KIND_REFRESH)) {
      EXPECT_TRUE(sent.to.empty());
      wire::SignedHeader header;
      header.set_server(1);
      header.set_body(sent.body);
      wire::LmEvent event;
      event.set_refresh(header.SerializeAsString());
      driver_.on_message({0, 1}, {event.SerializeAsString()});
    }
  }

  GlobalRenewalDriver driver_{epoch_,    share_of(1), keys_.servers.at({0, 1}), renewals_, signer_,
                              evidence_, box_};
  std::map<ServerIndex, site::ShareKeeper> peers_;
};

TEST_F(GlobalRenewalDriverTest, ReplacesItsShareOnlyWhenTheSwitchIsDurable) {
  let_timer_expire();
  for (int i = 0; i < 30 && renewals_.own().completed() == 0; ++i) {
    for (auto& [peer, keeper] : peers_) run_peer(peer, keeper);
    run_driver();
  }
  ASSERT_EQ(renewals_.own().key()->epoch(), 1U);
  box_.output().new_share.reset();
  run_driver();
  EXPECT_FALSE(box_.output().new_share.has_value());
  EXPECT_EQ(signing_.keys()->epoch(), 0U);
  ASSERT_TRUE(box_.output().sync && box_.output().when_durable.size() == 1);
  driver_.on_timer(step::TimerName::of(box_.output().when_durable[0]).number);
  run_driver();
  EXPECT_TRUE(box_.output().new_share.has_value());
  EXPECT_EQ(signing_.keys()->epoch(), 1U);
  EXPECT_NE(signing_.keys()->share, nullptr);
}

}  // namespace
}  // namespace steward::ordering
