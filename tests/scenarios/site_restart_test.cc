// A site of the composable architecture notices that all its servers have restarted, and says
// nothing new before the other sites have answered
// (docs/protocols/state-loss.md#confirming-a-site).
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "client/client.h"
#include "common/probe.h"
#include "protocol/site/site_vote.h"
#include "state_loss.h"

namespace steward::sim {
namespace {

class DeafToFirstSite final : public Strategy {
 public:
  std::string name() const override { return "deaf to the first site"; }
  Frame receive(const Scene& /*scene*/, ServerId /*from*/, Frame frame) override {
    wire::Envelope envelope;
    wire::SiteData data;
    const bool of_a_site = envelope.ParseFromString(*frame) &&
                           envelope.kind() == wire::KIND_SITE_DATA &&
                           data.ParseFromString(envelope.body());
    return of_a_site && data.site() == 0 ? nullptr : frame;
  }
};

bool carries_start_event(const wire::Envelope& envelope) {
  const auto batch = wire::decode_batch(envelope.attachment());
  return batch && std::ranges::any_of((*batch)->items, [](const Bytes& item) {
           wire::LmEvent event;
           return event.ParseFromString(item) &&
                  event.timeout().timer() == site::timer_of(site::SiteVote::kStart);
         });
}

class SiteRestart : public StateLossCase {
 protected:
  void begin(ClusterConfig config, std::uint32_t rules = kNewestRules, std::uint64_t seed = 1) {
    config.ordering.wide_checkpoint_interval = 8;
    WorldOptions options;
    options.seed = seed;
    options.rules = rules;
    options.workload.users = 1;
    options.workload.think = 200ms;
    world_ = *World::make(config, options);
    world_->start_clients();
    world_->run_for(1s);
  }

  // In the backup, only the leader has one batch, while all have voted for the next ones. The
  // restored site drops that batch, and so assigns other wide-area sequence numbers to the later
  // updates.
  void restore_unfinished_batches(ClusterConfig config, bool forwarder_lags) {
    config.ordering.optimised = false;  // Each update has its own batch.
    begin(config);
    world_->stop_clients();
    ASSERT_TRUE(world_->settle(60s));
    strike<Crash>(members_of(2));
    const Sequence dropped = status({0, 0}).local_committed() + 1;
    world_->network().lose([dropped](ServerId from, ServerId /*to*/, const Bytes& frame) {
      wire::Envelope envelope;
      wire::AgreementMessage body;
      return from.site == 0 && envelope.ParseFromString(frame) &&
             envelope.kind() == wire::KIND_AGREEMENT && body.ParseFromString(envelope.body()) &&
             (body.pre_prepare().sequence() == dropped || body.proposal().sequence() == dropped);
    });
    for (const char* key : {"a", "b", "c"}) {
      world_->clients(0).submit(request_of({"SET", key, "value"}), [](const auto& /*result*/) {});
    }
    world_->run_for(50ms);
    strike<Backup>(members_of(0));
    world_->network().lose({});
    const Sequence before = status({1, 0}).sequence();
    world_->run_for(2s);
    ASSERT_EQ(status({1, 0}).sequence(), before + 3);
    world_->disk_faults().lose_site(0, Disks::kBackups);
    // The old leader is still the forwarder, but has no say in the next view.
    world_->network().lose([forwarder_lags](ServerId from, ServerId to, const Bytes& frame) {
      wire::Envelope envelope;
      if (!envelope.ParseFromString(frame)) return false;
      if (forwarder_lags && to == ServerId{0, 0} && carries_start_event(envelope)) return true;
      return from == ServerId{0, 0} &&
             (envelope.kind() == wire::KIND_AGREEMENT || envelope.kind() == wire::KIND_VIEW_CHANGE);
    });
    strike<Restart>(members_of(2));
    EXPECT_TRUE(ask_for_readmission({{0, 2}}, wire::QUARANTINE_CONTRADICTED));
    world_->run_for(1s);
    world_->network().lose({});
    ASSERT_TRUE(vote_after(DeclareGone{0}, members_of(2)));
    ASSERT_TRUE(readmits(0));
    expect_one_history();
  }
};

TEST_F(SiteRestart, SendsNothingFromBatchesThatWereUnfinishedInItsBackup) {
  restore_unfinished_batches(cluster_around(0), false);
  restore_unfinished_batches(cluster_around(0, LocalProtocol::kPaxos), false);
}

TEST_F(SiteRestart, SendsNothingThroughAForwarderThatHasMissedTheStartEvent) {
  restore_unfinished_batches(cluster_around(0), true);
  restore_unfinished_batches(cluster_around(0, LocalProtocol::kPaxos), true);
}

// The other servers' start wait may never end then, so their messages must not depend on it.
TEST_F(SiteRestart, EndsAlthoughAServerFailsJustAfterTheStartEvent) {
  for (const ServerIndex server : {0U, 1U}) {
    begin(cluster_around(1, LocalProtocol::kPaxos));
    cut_power(members_of(1), 1s);
    world_->run_for(200ms);
    world_->inject(Crash{{1, server}});
    world_->run_for(15s);
    world_->inject(Crash{{2, 0}});
    EXPECT_TRUE(acknowledges(1));
    expect_one_history();
  }
}

TEST_F(SiteRestart, KeepsTheStateForASiteThatIsFarBehind) {
  ClusterConfig config = test_cluster(3, 1, LocalProtocol::kSingle);
  config.ordering.checkpoint_interval = 4;
  config.ordering.local_window = 2;
  begin(config);
  world_->inject(Crash{{2, 0}});
  // No log leads through the last wide checkpoint any more.
  ASSERT_TRUE(within(120s, [this] {
    return status({0, 0}).sequence() > 100 && status({0, 0}).sequence() % 8 == 4;
  }));
  world_->inject(Crash{{1, 0}});
  cut_power({{0, 0}});
  world_->inject(Restart{{2, 0}});
  ASSERT_TRUE(vote_after(DeclareGone{1}, {{0, 0}, {2, 0}}));
  EXPECT_TRUE(acknowledges(2));
  expect_one_history();
}

TEST_F(SiteRestart, OnLostDisksSignsAfterItsReadmissionAndRenewsItsSharesAgain) {
  for (const Disks disks : {Disks::kEmpty, Disks::kBackups}) {
    ClusterConfig config = test_cluster(3, 4);
    config.crypto.scheme = "bls12-381";
    config.crypto.refresh_interval = 3s;
    begin(config);
    ASSERT_TRUE(within(10s, [this] { return status({1, 3}).own_share_epoch() == 1; }));
    world_->run_for(2s);
    strike<Backup>(members_of(1));
    ASSERT_TRUE(within(10s, [this] { return status({1, 3}).own_share_epoch() == 3; }));
    world_->run_for(500ms);
    world_->disk_faults().lose_site(1, disks);
    ASSERT_TRUE(disks == Disks::kEmpty ? ask_for_readmission(members_of(1), wire::QUARANTINE_EMPTY)
                                       : is_contradicted(1));
    ASSERT_TRUE(readmits(1));
    const std::uint64_t renewed = status({1, 3}).own_renewed_epoch();
    EXPECT_TRUE(within(10s, [&] { return status({1, 3}).own_renewed_epoch() > renewed; }));
    strike<Crash>(members_of(2));
    EXPECT_TRUE(acknowledges(1));
    expect_one_history();
  }
}

// The leader, and nobody else, hears nothing of the site that knows better.
TEST_F(SiteRestart, IsNotTalkedIntoVotingByALeaderThatLeavesAnAnswerOut) {
  begin(cluster_around(1));
  world_->inject(Crash{{2, 0}});
  world_->run_for(500ms);
  strike<Backup>(members_of(1));
  ASSERT_TRUE(orders(5));
  world_->corrupt({{1, 0}}, std::make_unique<DeafToFirstSite>());
  world_->disk_faults().lose_site(1, Disks::kBackups);
  world_->inject(Restart{{2, 0}});
  EXPECT_TRUE(is_contradicted(1));
}

TEST_F(SiteRestart, IsNoneIfServersRestartOneAfterTheOther) {
  for (const LocalProtocol local : {LocalProtocol::kPbft, LocalProtocol::kPaxos}) {
    begin(cluster_around(1, local));
    world_->inject(Crash{{2, 0}});  // A site that asked would wait for it.
    for (const ServerId id : members_of(1)) {
      cut_power({id}, 0ms);
      world_->run_for(500ms);
      EXPECT_TRUE(vote(members_of(1))) << describe();
    }
  }
}

// Each restart of the whole site would close its links until the silent site is declared gone.
TEST_F(SiteRestart, IsNoneIfOnePaxosServerKeepsRestartingAndMessagesOvertakeEachOther) {
  begin(cluster_around(2, LocalProtocol::kPaxos));
  world_->inject(CutSite{1, true});
  world_->inject(SetNetwork{{.jitter = 15ms}});
  world_->inject(RestartLoop{{2, 1}, 300ms, 50ms});
  (void)take_probe_counts();
  const std::size_t before = world_->clients(0).update_latencies().size();
  world_->run_for(10s);
  EXPECT_EQ(take_probe_counts().at("site restarts as a whole"), 0U);
  EXPECT_GT(world_->clients(0).update_latencies().size(), before + 10);
}

// From version 8 on, pace would replace this leader too.
TEST_F(SiteRestart, ReplacesALeaderThatStopsBeforeItHasOrderedTheAnswers) {
  for (const std::uint32_t version : {7U, kNewestRules}) {
    begin(cluster_around(1), version);
    world_->stop_clients();
    world_->run_for(10s);
    const Sequence before = status({1, 3}).local_committed();
    cut_power(members_of(1), 0ms);
    ASSERT_TRUE(within(1s, [&] { return status({1, 3}).local_committed() > before; }));
    ASSERT_EQ(status({1, 3}).site_silence(), wire::SITE_ASKS);
    world_->inject(Crash{{1, 0}});
    EXPECT_TRUE(come_to_vote({{1, 3}}));
  }
}

// A composed site votes only after others have answered its start, also if a link lists its runs.
TEST_F(SiteRestart, InANewEpochAcknowledgesNothingUntilAnotherSiteHasHeardIt) {
  begin(cluster_around(1, LocalProtocol::kPaxos));
  world_->network().lose([this](ServerId from, ServerId to, const Bytes& frame) {
    wire::Envelope envelope;
    return from.site == 1 && to.site != 1 && world_->machine(from).epoch() > 0 &&
           envelope.ParseFromString(frame) && envelope.kind() == wire::KIND_SITE_DATA;
  });
  ASSERT_TRUE(begins_next_epoch());
  ASSERT_TRUE(acknowledges(0));
  world_->inject(CutSite{2, true});
  EXPECT_TRUE(stays_stopped(members_of(1)));
}

// The leader site is lost when its proposal has reached two others, and its commit one.
TEST_F(SiteRestart, OfASiteThatAloneHasRaisedTheRulesIsAnsweredByTheOthers) {
  begin(test_cluster(4, 1, LocalProtocol::kSingle, WideProtocol::kPbft), 1);
  world_->stop_clients();
  world_->run_for(2s);
  const auto key = make_keys(world_->config(), Crypto::kIdeal, 1, 0, 1)->clients[0];
  wire::Update update;
  update.set_client(key->public_key());
  update.set_session(1ULL << 40);
  update.set_timestamp(1);
  update.set_raise_rules(2);
  wire::ClientMessage message;
  *message.mutable_update() =
      client::sign_update(world_->corruption().seal_of(0).domain, *key, update.SerializeAsString());
  world_->inject(Block{{{0, 0}}, {{3, 0}}});
  world_->machine({0, 0}).receive_from_client(
      999, key->public_key(), std::make_shared<const Bytes>(message.SerializeAsString()));
  world_->run_for(80ms);
  world_->inject(Block{{{0, 0}}, {{2, 0}}});
  world_->run_for(100ms);
  strike<Crash>(members_of(0));
  world_->run_for(1s);
  ASSERT_EQ(status({1, 0}).rules(), 2U);
  world_->start_clients();
  EXPECT_TRUE(acknowledges(3));
  EXPECT_EQ(status({3, 0}).rules(), 2U);
}

// One site after the other loses its disks. Sites are cut off or restarted before the loss, and
// between the loss and the readmission.
class LostSiteSeeds : public SiteRestart, public testing::WithParamInterface<std::uint32_t> {
 protected:
  void disturb(SiteId site, Random& random) {
    world_->inject(random.below(2) == 0 ? Fault(Crash{{site, 0}}) : CutSite{site, true});
    world_->run_for(random.between(10ms, 8s));
    world_->heal();
    world_->run_for(random.between(10ms, 2s));
  }
};

INSTANTIATE_TEST_SUITE_P(Seeds, LostSiteSeeds, testing::Range(1U, 7U));

TEST_P(LostSiteSeeds, EachSiteInTurnUnderFaults) {
  Random random(GetParam());
  const std::size_t sites = 3 + GetParam() % 3;
  const auto any_site = [&] { return static_cast<SiteId>(random.below(sites)); };
  const WideProtocol wide = sites == 4 ? WideProtocol::kPbft : WideProtocol::kPaxos;
  begin(test_cluster(sites, 1, LocalProtocol::kSingle, wide), kNewestRules, GetParam());
  for (int losses = 0; losses < 3; ++losses) {
    const SiteId site = any_site();
    world_->inject(BackUpSite{site});
    ASSERT_TRUE(acknowledges(site));
    ASSERT_TRUE(orders(10));
    disturb(any_site(), random);
    world_->disk_faults().lose_site(site, random.below(2) == 0 ? Disks::kEmpty : Disks::kBackups);
    ASSERT_TRUE(within(30s, [&] { return status({site, 0}).quarantine().needs_readmission(); }));
    disturb(any_site(), random);
    Servers others = everybody();
    std::erase(others, ServerId{site, 0});
    ASSERT_TRUE(vote_after(DeclareGone{site}, others));
    ASSERT_TRUE(readmits(site)) << losses;
    ASSERT_TRUE(acknowledges(site));
    expect_acknowledged_writes_at(site);
  }
  expect_one_history();
}

}  // namespace
}  // namespace steward::sim
