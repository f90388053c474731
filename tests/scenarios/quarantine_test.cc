// With epoch recovery, a site that may have forgotten a promise votes again only in the next epoch
// (docs/protocols/state-loss.md#quarantine). The checker is not told that a whole site has lost its
// memory, except after an undeclared restore, so it goes on holding the site to its promises.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "returning_site.h"
#include "sim/attacks/attacks.h"
#include "sim/faults/lost_voter.h"
#include "sim/workloads/grown_cluster.h"

namespace steward::sim {
namespace {

constexpr SiteId kStruckSite = 1;

// It tells each server in quarantine whatever would free it, and repeats its own earlier messages.
class ReassureAndReplay final : public Strategy {
 public:
  std::string name() const override { return "reassure and replay"; }
  void send(const Scene& scene, Parcel parcel, std::vector<Parcel>& out) override {
    wire::Introduction body;
    if (parcel.message.kind == wire::KIND_INTRODUCTION &&
        body.ParseFromString(parcel.message.body) && body.has_quarantine_answer()) {
      body.mutable_quarantine_answer()->set_is_intact(true);
      body.mutable_quarantine_answer()->set_has_heard(false);
      parcel.message.body = body.SerializeAsString();
      for (int i = 0; i < kReplays && !said_.empty(); ++i) {
        out.push_back({parcel.to, said_[scene.random.below(said_.size())]});
      }
    } else if (parcel.to != scene.self && said_.size() < kRemembered) {
      said_.push_back(parcel.message);
    }
    out.push_back(std::move(parcel));
  }

 private:
  static constexpr int kReplays = 8;
  static constexpr std::size_t kRemembered = 20'000;
  std::vector<step::Outgoing> said_;
};

class EpochRecovery : public ReturningSiteCase {
 protected:
  void make(ClusterConfig config) {
    config.epoch_recovery = true;
    config.ordering.checkpoint_interval = config.ordering.wide_checkpoint_interval = 16;
    config.ordering.wide_window = 4;
    WorldOptions options;
    options.workload.users = 1;
    options.workload.think = 250ms;
    world_ = *World::make(config, options);
    world_->network().lose([this](ServerId from, ServerId /*to*/, const Bytes& frame) {
      watch(from, frame);
      return false;
    });
  }
  // Afterwards the site has promises and stable checkpoints to forget.
  void start(SiteId site = kStruckSite) {
    world_->reconfigurer();
    world_->start_clients();
    ASSERT_TRUE(within(10s, [&] { return vote(members_of(site)); }));
    ASSERT_TRUE(orders(20));
    ASSERT_TRUE(acknowledges(site));
  }
  testing::AssertionResult orders(Sequence batches) {
    const Sequence goal = world_->checker().agreed() + batches;
    return within(60s, [&] { return world_->checker().agreed() >= goal; });
  }

  // From now on these servers must promise nothing in this epoch or an earlier one.
  void demand_silence(const std::vector<ServerId>& servers) {
    silent_ = {servers.begin(), servers.end()};
    silent_until_ = epoch() + 1;
  }
  void wipe(const std::vector<ServerId>& servers) {
    strike<Wipe>(servers);
    demand_silence(servers);
    world_->run_for(500ms);
    strike<Restart>(servers);
  }
  void restore(const std::vector<ServerId>& servers) {
    strike<Rollback>(servers);
    demand_silence(servers);
    world_->run_for(500ms);
    for (const ServerId id : servers) world_->machine(id).declare_restored();
    strike<Restart>(servers);
  }

  // The servers ask for an operator, and the other sites go on meanwhile.
  void expect_quarantine(const std::vector<ServerId>& servers, wire::QuarantineReason reason) {
    const auto is_held = [&](ServerId id) {
      const wire::Quarantine now = status(id).quarantine();
      return world_->machine(id).is_executor() ||
             (now.reason() == reason && now.needs_readmission() && now.free_from() == epoch() + 1);
    };
    ASSERT_TRUE(within(30s, [&] { return std::ranges::all_of(servers, is_held); }));
    ASSERT_TRUE(acknowledges(2));
    world_->run_for(1s);
    EXPECT_TRUE(std::ranges::all_of(servers, is_held)) << describe();
  }
  void readmit(SiteId site = kStruckSite) {
    ASSERT_TRUE(begins_next_epoch());
    ASSERT_TRUE(world_->chain().current().config.epoch_recovery);
    ASSERT_TRUE(within(60s, [&] { return vote(members_of(site)); }));
  }
  void readmit_and_lose_another_site(SiteId site = kStruckSite) {
    ASSERT_NO_FATAL_FAILURE(readmit(site));
    expect_to_stand_in_for(2, site);
  }

  void TearDown() override { EXPECT_EQ(broken_silence_, std::set<std::string>()); }

 private:
  // A server in quarantine may ask and answer its questions, and give parts of its snapshots.
  void watch(ServerId from, const Bytes& frame) {
    if (!silent_.contains(from)) return;
    const Machine& sender = world_->machine(from);
    if (sender.epoch() >= silent_until_ || sender.is_executor()) return;
    wire::Envelope envelope;
    wire::Introduction body;
    if (!envelope.ParseFromString(frame) || envelope.kind() == wire::KIND_STATE) return;
    if (envelope.kind() == wire::KIND_INTRODUCTION && body.ParseFromString(envelope.body()) &&
        (body.has_quarantine_question() || body.has_quarantine_answer())) {
      return;
    }
    broken_silence_.insert(to_string(from) + " sends kind " + std::to_string(envelope.kind()));
  }

  std::set<ServerId> silent_;
  std::uint32_t silent_until_ = 0;
  std::set<std::string> broken_silence_;
};

// --- lost disks

class OneLostDisk : public EpochRecovery, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, OneLostDisk,
    testing::Values(NamedCluster{"Pbft", cluster_around(kStruckSite)},
                    NamedCluster{"Paxos", cluster_around(kStruckSite, LocalProtocol::kPaxos)},
                    NamedCluster{"Trusted", cluster_around(kStruckSite, LocalProtocol::kTrusted)},
                    NamedCluster{"WidePbft", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                            WideProtocol::kPbft)},
                    NamedCluster{"Steward", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                           WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

// In the composable architecture, the site does not even need the others.
TEST_P(OneLostDisk, NeedsNoOperator) {
  make(GetParam().config);
  ASSERT_NO_FATAL_FAILURE(start());
  world_->inject(CutSite{kStruckSite, GetParam().config.wide != WideProtocol::kSteward});
  world_->inject(Wipe{{kStruckSite, 1}});
  world_->inject(Restart{{kStruckSite, 1}});
  EXPECT_EQ(status({kStruckSite, 1}).quarantine().reason(), wire::QUARANTINE_EMPTY);
  ASSERT_TRUE(within(60s, [this] { return vote(members_of(kStruckSite)); }));
  world_->inject(CutSite{kStruckSite, false});
  EXPECT_EQ(epoch(), 0U);
  world_->inject(Crash{{kStruckSite, 2}});
  strike<Crash>(members_of(2));
  ASSERT_TRUE(acknowledges(kStruckSite));
  expect_acknowledged_writes_at(kStruckSite);
}

enum class Survivors { kKeepRunning, kStartFirst, kStartLater, kStartAfterReadmission };

struct DiskLoss {
  std::string name;
  ServerIndex disks = 0;
  Survivors survivors = Survivors::kKeepRunning;
  LocalProtocol local = LocalProtocol::kPbft;
  WideProtocol wide = WideProtocol::kPaxos;
  SiteId site = kStruckSite;
};
void PrintTo(const DiskLoss& loss, std::ostream* out) { *out << loss.name; }

std::vector<DiskLoss> disk_losses() {
  using enum Survivors;
  using Local = LocalProtocol;
  return {{"PbftTwo", 2},
          {"PbftTwoAfterTheSurvivors", 2, kStartFirst},
          {"PbftTwoBeforeTheSurvivors", 2, kStartLater},
          {"PbftTwoWithoutTheSurvivors", 2, kStartAfterReadmission},
          {"PbftThree", 3},
          {"PbftThreeAfterTheSurvivor", 3, kStartFirst},
          {"PbftThreeBeforeTheSurvivor", 3, kStartLater},
          {"PbftThreeWithoutTheSurvivor", 3, kStartAfterReadmission},
          {"PbftAll", 4},
          {"PbftThreeOfTheLeaderSite", 3, kStartLater, Local::kPbft, WideProtocol::kPaxos, 0},
          {"PaxosTwo", 2, kKeepRunning, Local::kPaxos},
          {"PaxosTwoBeforeTheSurvivor", 2, kStartLater, Local::kPaxos},
          {"PaxosAll", 3, kKeepRunning, Local::kPaxos},
          {"Single", 1, kKeepRunning, Local::kSingle},
          {"TrustedTwo", 2, kStartLater, Local::kTrusted},
          {"TrustedAllNodes", 3, kKeepRunning, Local::kTrusted},
          {"TrustedAllMembers", 6, kKeepRunning, Local::kTrusted},
          {"WidePbftSingle", 1, kKeepRunning, Local::kSingle, WideProtocol::kPbft},
          {"WidePbftThree", 3, kStartLater, Local::kPbft, WideProtocol::kPbft},
          {"StewardTwo", 2, kKeepRunning, Local::kPbft, WideProtocol::kSteward},
          {"StewardAll", 4, kKeepRunning, Local::kPbft, WideProtocol::kSteward}};
}

class ManyLostDisks : public EpochRecovery, public testing::WithParamInterface<DiskLoss> {};

INSTANTIATE_TEST_SUITE_P(Quarantine, ManyLostDisks, testing::ValuesIn(disk_losses()),
                         testing::PrintToStringParamName());

TEST_P(ManyLostDisks, SilenceTheSiteUntilItIsReadmitted) {
  const DiskLoss& loss = GetParam();
  make(cluster_around(loss.site, loss.local, loss.wide));
  ASSERT_NO_FATAL_FAILURE(start(loss.site));
  std::vector<ServerId> lost = members_of(loss.site);
  const std::vector<ServerId> survivors(lost.begin() + loss.disks, lost.end());
  lost.resize(loss.disks);
  if (loss.survivors != Survivors::kKeepRunning) strike<Crash>(survivors);
  if (loss.survivors == Survivors::kStartFirst) {
    world_->after(100ms, [this, survivors] { strike<Restart>(survivors); });
  }
  wipe(lost);
  if (loss.survivors == Survivors::kStartLater) {
    world_->run_for(1300ms);
    strike<Restart>(survivors);
  }
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(lost, wire::QUARANTINE_EMPTY));
  ASSERT_TRUE(begins_next_epoch());
  if (loss.survivors == Survivors::kStartAfterReadmission) {
    world_->run_for(3s);
    strike<Restart>(survivors);
  }
  ASSERT_TRUE(within(60s, [&] { return vote(members_of(loss.site)); }));
  expect_to_stand_in_for(2, loss.site);
}

TEST_F(EpochRecovery, ARestartDoesNotEndAQuarantineOrForgetWhenItEnds) {
  make(cluster_around(kStruckSite));
  ASSERT_NO_FATAL_FAILURE(start());
  const std::vector<ServerId> all = members_of(kStruckSite);
  wipe(all);
  world_->run_for(30ms);  // No other site has answered yet.
  cut_power(all);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_EMPTY));
  strike<Crash>(all);
  ASSERT_TRUE(begins_next_epoch());
  strike<Restart>(all);
  ASSERT_TRUE(within(60s, [&] { return vote(all); }));
  expect_to_stand_in_for(2, kStruckSite);
}

TEST_F(EpochRecovery, ASiteThatIsRebuiltOnlyAfterTheChangeNeedsNoSecondOne) {
  make(cluster_around(kStruckSite));
  ASSERT_NO_FATAL_FAILURE(start());
  const std::vector<ServerId> all = members_of(kStruckSite);
  strike<Wipe>(all);
  demand_silence(all);
  ASSERT_TRUE(begins_next_epoch());
  ASSERT_TRUE(orders(40));
  strike<Restart>(all);
  ASSERT_TRUE(within(60s, [&] { return vote(all); }));
  expect_to_stand_in_for(2, kStruckSite);
}

// Only site 0 knows of the last write, and it is away when the other two meet.
TEST_F(EpochRecovery, ALostSiteFormsNoQuorumWithOneThatHasNeverHeardFromIt) {
  make(cluster_around(kStruckSite, LocalProtocol::kSingle));
  world_->inject(Crash{{2, 0}});
  world_->run_for(1s);
  world_->inject(DeclareGone{2});
  ASSERT_NO_FATAL_FAILURE(start());
  world_->inject(Crash{{0, 0}});
  wipe({{kStruckSite, 0}});
  world_->inject(Restart{{2, 0}});
  world_->run_for(20s);
  EXPECT_EQ(status({kStruckSite, 0}).quarantine().reason(), wire::QUARANTINE_EMPTY);
  world_->inject(Restart{{0, 0}});
  world_->run_for(2s);
  world_->inject(DeclareGone{kStruckSite});  // Site 2 has started empty, and waits for it.
  ASSERT_NO_FATAL_FAILURE(expect_quarantine({{kStruckSite, 0}}, wire::QUARANTINE_EMPTY));
  readmit_and_lose_another_site();
}

bool is_steward_protocol(const Bytes& frame) {
  wire::Envelope envelope;
  return envelope.ParseFromString(frame) &&
         (envelope.kind() == wire::KIND_SITE_WORD || envelope.kind() == wire::KIND_HIERARCHY);
}

// Its first Proposals could still arrive anywhere, so the checker holds the site to them.
TEST_F(EpochRecovery, AnUnheardLeaderSiteThatStartsAnewContradictsNoProposal) {
  make(cluster_around(0, LocalProtocol::kPbft, WideProtocol::kSteward));
  world_->network().lose([](ServerId from, ServerId to, const Bytes& frame) {
    return from.site == 0 && to.site != 0 && is_steward_protocol(frame);
  });
  world_->start_clients();
  ASSERT_TRUE(within(10s, [this] { return world_->checker().wide_proposals() > 0; }));
  world_->run_for(1s);
  strike<Wipe>(members_of(0));
  world_->checker().site_lost_memory(0);
  world_->network().lose([](ServerId, ServerId, const Bytes&) { return false; });
  strike<Restart>(members_of(0));
  ASSERT_TRUE(acknowledges(0));
  EXPECT_EQ(status({0, 0}).wide_view(), 0U);
}

// The site executes the first update with its own Accept, which no other site has seen. Site 2
// accepts only the opening batch.
TEST_F(EpochRecovery, AStewardSiteThatAloneHasExecutedABatchDoesNotCountAsNew) {
  make(cluster_around(kStruckSite, LocalProtocol::kPbft, WideProtocol::kSteward));
  world_->reconfigurer();
  world_->network().lose([this](ServerId from, ServerId to, const Bytes& frame) {
    const bool is_cut =
        from.site == kStruckSite || (to.site == 2 && world_->checker().agreed() > 0);
    return from.site != to.site && is_cut && is_steward_protocol(frame);
  });
  ASSERT_TRUE(acknowledges(kStruckSite));
  ASSERT_EQ(status({0, 0}).sequence(), 1U);
  const std::vector<ServerId> all = members_of(kStruckSite);
  wipe(all);
  world_->run_for(1s);
  ASSERT_EQ(status(all[0]).quarantine().reason(), wire::QUARANTINE_EMPTY);
  world_->network().lose([](ServerId, ServerId, const Bytes&) { return false; });
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_EMPTY));
  ASSERT_NO_FATAL_FAILURE(readmit());
  expect_acknowledged_writes_at(kStruckSite);
}

// A composed site votes only after others have confirmed its start, also in a later epoch.
TEST_F(EpochRecovery, ASiteThatNoOtherHasHeardInItsEpochAcknowledgesNothing) {
  make(cluster_around(kStruckSite, LocalProtocol::kPaxos));
  ASSERT_TRUE(acknowledges(kStruckSite));
  world_->network().lose([this](ServerId from, ServerId to, const Bytes& frame) {
    wire::Envelope envelope;
    return from.site == kStruckSite && to.site != kStruckSite &&
           world_->machine(from).epoch() > 0 && envelope.ParseFromString(frame) &&
           envelope.kind() == wire::KIND_SITE_DATA;
  });
  ASSERT_TRUE(begins_next_epoch());
  ASSERT_TRUE(acknowledges(0));
  world_->run_for(2 * wide_view_change(world_->config()));
  world_->inject(CutSite{2, true});
  EXPECT_FALSE(acknowledges(kStruckSite));
}

// --- copies

class CopiesOfDifferentMoments : public EpochRecovery,
                                 public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, CopiesOfDifferentMoments,
    testing::Values(NamedCluster{"WidePaxos", cluster_around(kStruckSite)},
                    NamedCluster{"WidePbft", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                            WideProtocol::kPbft)},
                    NamedCluster{"Steward", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                           WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

// The Byzantine server keeps its disk and all that it has said, also in the next epoch.
TEST_P(CopiesOfDifferentMoments, StaySilentBesideAByzantineServerThatReplays) {
  make(GetParam().config);
  std::vector<StrategyPtr> strategies;
  strategies.push_back(std::make_unique<ReassureAndReplay>());
  strategies.push_back(replay_site_data());
  world_->corrupt({{kStruckSite, 3}}, std::move(strategies));
  ASSERT_NO_FATAL_FAILURE(start());
  const std::vector<ServerId> copies{{kStruckSite, 0}, {kStruckSite, 1}, {kStruckSite, 2}};
  for (const ServerId id : copies) {
    world_->inject(Backup{id});
    ASSERT_TRUE(acknowledges(kStruckSite));
    ASSERT_TRUE(orders(3));
  }
  restore(copies);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(copies, wire::QUARANTINE_RESTORED));
  readmit_and_lose_another_site();
}

class UndeclaredRestore : public EpochRecovery, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, UndeclaredRestore,
    testing::Values(NamedCluster{"Pbft", cluster_around(kStruckSite)},
                    NamedCluster{"Trusted", cluster_around(kStruckSite, LocalProtocol::kTrusted)},
                    NamedCluster{"WidePbft", cluster_around(kStruckSite, LocalProtocol::kSingle,
                                                            WideProtocol::kPbft)}),
    testing::PrintToStringParamName());

TEST_P(UndeclaredRestore, IsContradictedAndEndsInQuarantine) {
  make(GetParam().config);
  ASSERT_NO_FATAL_FAILURE(start());
  const std::vector<ServerId> all = members_of(kStruckSite);
  strike<Backup>(all);
  ASSERT_TRUE(acknowledges(kStruckSite));
  ASSERT_TRUE(orders(10));
  world_->disk_faults().lose_site(kStruckSite, DiskFaults::Disks::kBackups);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_CONTRADICTED));
  demand_silence(all);
  cut_power(all);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_CONTRADICTED));
  readmit_and_lose_another_site();
}

enum class CopyTaken { kBeforeTheLoss, kInQuarantine, kAfterReadmission };

struct SecondRestore {
  std::string name;
  CopyTaken taken = CopyTaken::kBeforeTheLoss;
  bool is_declared = true;
};
void PrintTo(const SecondRestore& restore, std::ostream* out) { *out << restore.name; }

class ReadmittedSite : public EpochRecovery, public testing::WithParamInterface<SecondRestore> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, ReadmittedSite,
    testing::Values(SecondRestore{"FromTheSameCopy", CopyTaken::kBeforeTheLoss},
                    SecondRestore{"FromItsQuarantine", CopyTaken::kInQuarantine},
                    SecondRestore{"FromItsQuarantineUndeclared", CopyTaken::kInQuarantine, false},
                    SecondRestore{"FromTheNewEpoch", CopyTaken::kAfterReadmission}),
    testing::PrintToStringParamName());

// A copy from the quarantine says that the server is free in the epoch that has since begun.
TEST_P(ReadmittedSite, ThatIsRestoredAgainNeedsAnotherEpoch) {
  make(cluster_around(kStruckSite));
  ASSERT_NO_FATAL_FAILURE(start());
  const std::vector<ServerId> all = members_of(kStruckSite);
  strike<Backup>(all);
  ASSERT_TRUE(acknowledges(kStruckSite));
  restore(all);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_RESTORED));
  if (GetParam().taken == CopyTaken::kInQuarantine) strike<Backup>(all);
  ASSERT_NO_FATAL_FAILURE(readmit());
  if (GetParam().taken == CopyTaken::kAfterReadmission) strike<Backup>(all);
  ASSERT_TRUE(acknowledges(kStruckSite));
  ASSERT_TRUE(orders(10));

  if (GetParam().is_declared) {
    restore(all);
    ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_RESTORED));
  } else {
    demand_silence({});
    for (const ServerId id : all) world_->machine(id).declare_restored(false);
    world_->disk_faults().lose_site(kStruckSite, DiskFaults::Disks::kBackups);
    ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_CONTRADICTED));
  }
  readmit_and_lose_another_site();
  EXPECT_EQ(epoch(), 2U);
}

// --- the first start

// The site has ordered without it, and needs it for a quorum when it comes.
TEST_F(EpochRecovery, ALateServerJoinsItsNewSite) {
  make(cluster_around(kStruckSite));
  world_->inject(Crash{{kStruckSite, 3}});
  ASSERT_TRUE(acknowledges(kStruckSite));
  world_->inject(Crash{{kStruckSite, 2}});
  world_->inject(Restart{{kStruckSite, 3}});
  strike<Crash>(members_of(2));
  EXPECT_TRUE(acknowledges(kStruckSite));
}

TEST_F(EpochRecovery, ANewClusterWaitsForALateSite) {
  make(cluster_around(kStruckSite));
  strike<Crash>(members_of(kStruckSite));
  world_->run_for(20s);
  const wire::StatusReply waiting = status({0, 0});
  EXPECT_FALSE(waiting.quarantine().needs_readmission());
  ASSERT_EQ(waiting.wait().sites_size(), 1);
  EXPECT_EQ(waiting.wait().sites(0), kStruckSite);
  strike<Restart>(members_of(kStruckSite));
  ASSERT_TRUE(acknowledges(0));
  expect_to_stand_in_for(2, kStruckSite);
}

class FirstStart : public EpochRecovery, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, FirstStart,
    testing::Values(NamedCluster{"WidePaxos", cluster_around(kStruckSite)},
                    NamedCluster{"Trusted", cluster_around(0, LocalProtocol::kTrusted)},
                    NamedCluster{"Steward", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                           WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

// Under the Steward protocol, the late site no longer counts as new.
TEST_P(FirstStart, GoesOnWithoutASiteThatIsDeclaredGoneAndTakesItInLater) {
  make(GetParam().config);
  const std::vector<ServerId> late = members_of(kStruckSite);
  strike<Crash>(late);
  world_->run_for(1s);
  world_->inject(DeclareGone{kStruckSite});
  ASSERT_NO_FATAL_FAILURE(start(0));
  strike<Restart>(late);
  if (GetParam().config.wide == WideProtocol::kSteward) {
    ASSERT_NO_FATAL_FAILURE(expect_quarantine(late, wire::QUARANTINE_EMPTY));
    ASSERT_NO_FATAL_FAILURE(readmit());
  }
  ASSERT_TRUE(within(60s, [&] { return vote(late); }));
  expect_to_stand_in_for(2, kStruckSite);
}

// --- variants of lost_chain_test.cc and stable_checkpoint_test.cc

// Its servers first run epoch 0 again, in which they are the whole cluster.
TEST_F(EpochRecovery, TheRebuiltFirstSiteOfAGrownClusterGoesIntoQuarantine) {
  make(test_cluster(1, 4));
  ASSERT_NO_FATAL_FAILURE(start(0));
  world_->reconfigurer().change(grow_to_three_sites);
  ASSERT_TRUE(within(60s, [this] { return epoch() == 1 && world_->clients(0).epoch() == 1; }));
  ASSERT_TRUE(acknowledges(0));
  ASSERT_TRUE(orders(10));
  world_->inject(CutSite{0, true});
  rebuild_first_site(*world_, /*key_folders_have_chain=*/false);
  const std::size_t answers = world_->clients(0).update_latencies().size();
  world_->run_for(3s);
  world_->heal();
  const auto is_held = [this](ServerId id) {
    const wire::StatusReply now = status(id);
    return now.epoch() == 1 && now.quarantine().needs_readmission();
  };
  ASSERT_TRUE(within(30s, [&] { return std::ranges::all_of(members_of(0), is_held); }));
  demand_silence(members_of(0));
  world_->run_for(5s);
  EXPECT_EQ(world_->clients(0).update_latencies().size(), answers);
}

// Restarts on intact disks need no quarantine, although a quorum of sites is missing.
TEST_F(EpochRecovery, AStableCheckpointOutlivesTheRestartOfAllWhoHoldIt) {
  make(cluster_around(kStruckSite, LocalProtocol::kSingle, WideProtocol::kPbft));
  ASSERT_NO_FATAL_FAILURE(start());
  Random random(1);
  ASSERT_TRUE(lose_voter(*world_, draw_lost_voter(world_->config(), random).value(), 60s));
  EXPECT_TRUE(orders(48));
}

}  // namespace
}  // namespace steward::sim
