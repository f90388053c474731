// A store that is empty, a declared copy or contradicted stays in quarantine until a quorum of its
// site lets it recover, or a chain link lists it (docs/protocols/state-loss.md#quarantine). The
// checker is not told that a whole site has lost its memory, except after an undeclared restore, so
// it goes on holding the site to its promises.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <ostream>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/client.h"
#include "sim/attacks/attacks.h"
#include "sim/attacks/attacks_quarantine.h"
#include "sim/faults/restored_cluster.h"
#include "sim/testing/violations.h"
#include "state_loss.h"

namespace steward::sim {
namespace {

constexpr SiteId kStruckSite = 1;

class Quarantined : public StateLossCase {
 protected:
  // From now on these servers must promise nothing in this epoch or an earlier one.
  void demand_silence(const Servers& servers) {
    silent_ = {servers.begin(), servers.end()};
    silent_until_ = epoch() + 1;
    world_->network().lose([this](ServerId from, ServerId /*to*/, const Bytes& frame) {
      watch(from, frame);
      return false;
    });
  }
  void wipe(const Servers& servers) {
    strike<Wipe>(servers);
    demand_silence(servers);
    world_->run_for(500ms);
    strike<Restart>(servers);
  }
  void start_as_copies(const Servers& servers) {
    world_->run_for(500ms);
    demand_silence(servers);
    for (const ServerId id : servers) world_->machine(id).declare_restored();
    strike<Restart>(servers);
  }
  void restore(const Servers& servers) {
    strike<Rollback>(servers);
    start_as_copies(servers);
  }

  // The servers ask for an operator, and the other sites go on meanwhile.
  void expect_quarantine(const Servers& servers, wire::QuarantineReason reason) {
    ASSERT_TRUE(ask_for_readmission(servers, reason));
    ASSERT_TRUE(acknowledges(2));
    world_->run_for(1s);
    ASSERT_TRUE(ask_for_readmission(servers, reason));
  }
  void readmit_and_lose_another_site() {
    ASSERT_TRUE(readmits(kStruckSite));
    expect_to_stand_in_for(2, kStruckSite);
  }

  void TearDown() override { EXPECT_EQ(broken_silence_, std::set<std::string>()); }

 private:
  // A server in quarantine may ask and answer its questions, give parts of its snapshots, and
  // forbid reads.
  void watch(ServerId from, const Bytes& frame) {
    if (!silent_.contains(from)) return;
    const Machine& sender = world_->machine(from);
    if (sender.epoch() >= silent_until_ || sender.is_executor()) return;
    wire::Envelope envelope;
    wire::Introduction body;
    if (!envelope.ParseFromString(frame) || envelope.kind() == wire::KIND_STATE) return;
    wire::TrustedSiteMessage to_executor;
    if (envelope.kind() == wire::KIND_TRUSTED_SITE &&
        to_executor.ParseFromString(envelope.body()) &&
        to_executor.position().reads() == wire::READS_OUTDATED) {
      return;
    }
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

// --- one lost disk

class OneLostDisk : public Quarantined, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, OneLostDisk,
    testing::Values(NamedCluster{"Pbft", cluster_around(kStruckSite)},
                    NamedCluster{"Paxos", cluster_around(kStruckSite, LocalProtocol::kPaxos)},
                    NamedCluster{"Trusted", cluster_around(kStruckSite, LocalProtocol::kTrusted)},
                    NamedCluster{"WidePbft", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                            WideProtocol::kPbft)},
                    NamedCluster{"Steward", three_steward_sites()}),
    testing::PrintToStringParamName());

// In the composable architecture, the site does not even need the others.
TEST_P(OneLostDisk, NeedsNoOperator) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  world_->inject(CutSite{kStruckSite, GetParam().config.wide != WideProtocol::kSteward});
  world_->inject(Wipe{{kStruckSite, 1}});
  world_->inject(Restart{{kStruckSite, 1}});
  EXPECT_EQ(status({kStruckSite, 1}).quarantine().reason(), wire::QUARANTINE_EMPTY);
  ASSERT_TRUE(come_to_vote(members_of(kStruckSite)));
  world_->inject(CutSite{kStruckSite, false});
  EXPECT_EQ(epoch(), 0U);
  world_->inject(Crash{{kStruckSite, 2}});
  strike<Crash>(members_of(2));
  ASSERT_TRUE(acknowledges(kStruckSite));
  expect_acknowledged_writes_at(kStruckSite);
}

class Witnesses : public Quarantined, public testing::WithParamInterface<NamedCluster> {
 protected:
  static constexpr ServerId kEmpty{0, 2};
  static constexpr ServerId kWitness{0, 1};
};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, Witnesses,
    testing::Values(NamedCluster{"Pbft", test_cluster(1, 4)},
                    NamedCluster{"Paxos", test_cluster(1, 3, LocalProtocol::kPaxos)},
                    NamedCluster{"Steward",
                                 test_cluster(1, 4, LocalProtocol::kPbft, WideProtocol::kSteward)}),
    testing::PrintToStringParamName());

// The peers that have heard from it could be Byzantine, and deny it.
TEST_P(Witnesses, AnEmptyStoreRecoversAlthoughNoPeerHasHeardFromIt) {
  make(GetParam().config);
  world_->inject(Wipe{kEmpty});
  ASSERT_TRUE(orders(4));
  world_->inject(Restart{kEmpty});
  ASSERT_TRUE(come_to_vote({kEmpty}));
  EXPECT_TRUE(has_recovered(kEmpty));
}

TEST_P(Witnesses, OneFewerThanAQuorumEndsNeitherTheQuarantineNorTheRecovery) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  bool hides_everything = true;
  world_->network().lose([&hides_everything](ServerId from, ServerId to, const Bytes& frame) {
    wire::Envelope envelope;
    wire::Introduction body;
    return from == kWitness && to == kEmpty && envelope.ParseFromString(frame) &&
           envelope.kind() == wire::KIND_INTRODUCTION && body.ParseFromString(envelope.body()) &&
           (hides_everything || body.answer().known().since() > 0);
  });
  world_->inject(Wipe{kEmpty});
  world_->inject(Restart{kEmpty});
  world_->run_for(3s);
  EXPECT_EQ(status(kEmpty).quarantine().reason(), wire::QUARANTINE_EMPTY);

  hides_everything = false;
  ASSERT_TRUE(within(5s, [this] { return has_recovered(kEmpty); }));
  ASSERT_TRUE(orders(128));  // That is beyond all that the server can have voted for.
  world_->run_for(2s);
  EXPECT_FALSE(vote({kEmpty}));
  world_->network().lose({});
  EXPECT_TRUE(come_to_vote({kEmpty}));
}

// The link waits for the two new servers. The empty one cannot know whether it has formed already.
TEST_F(Quarantined, AServerAtTheEndOfItsEpochIsNoWitness) {
  ASSERT_NO_FATAL_FAILURE(start(test_cluster(1, 4)));
  std::vector<Bytes> joining;
  world_->reconfigurer().change([&joining](epochs::Draft& draft, const auto& new_key) {
    for (const ServerIndex index : {2U, 3U}) {
      draft.replace_server({0, index}, joining.emplace_back(new_key()), {});
    }
  });
  const wire::AllReady& ready = world_->reconfigurer().progress().ready;
  ASSERT_TRUE(within(
      30s, [&ready] { return ready.signatures_size() == 4; }, 100us));
  for (const Bytes& key : joining) world_->cluster().host(key).pause(true);
  world_->run_for(1s);
  wipe({{0, 1}});
  world_->run_for(3s);
  ASSERT_TRUE(vote({{0, 0}, {0, 2}, {0, 3}}));
  ASSERT_EQ(epoch(), 0U);
  EXPECT_EQ(status({0, 1}).quarantine().reason(), wire::QUARANTINE_EMPTY);

  for (const Bytes& key : joining) world_->cluster().host(key).pause(false);
  EXPECT_TRUE(within(60s, [this] { return epoch() == 1 && vote(everybody()); }));
  expect_one_history();
}

// Three of its peers have forgotten its reach since, and so are no witnesses.
TEST_F(Quarantined, AServerThatTooFewPeersRememberVotesInTheNextEpoch) {
  ASSERT_NO_FATAL_FAILURE(start(test_cluster(1, 7, LocalProtocol::kPbft, WideProtocol::kSteward)));
  const ServerId absent{0, 6};
  world_->inject(Wipe{absent});
  for (ServerIndex i = 1; i <= 3; ++i) {
    world_->inject(Wipe{{0, i}});
    world_->inject(Restart{{0, i}});
    ASSERT_TRUE(come_to_vote({{0, i}}));
    ASSERT_TRUE(orders(4));
  }
  world_->inject(Restart{absent});
  EXPECT_FALSE(within(5s, [&] { return vote({absent}); }));
  ASSERT_TRUE(begins_next_epoch());
  EXPECT_TRUE(come_to_vote({absent}));
}

// --- most disks of the only site

class OnlyIntactServer : public Quarantined, public testing::WithParamInterface<WideProtocol> {
 protected:
  using State = std::pair<Sequence, crypto::Digest>;
  static constexpr ServerId kIntact{0, 3};

  void SetUp() override { start(test_cluster(1, 4, LocalProtocol::kPbft, GetParam())); }
  State intact_state() {
    replica::Server& server = world_->machine(kIntact).server();
    return {server.executed(), server.state_digest()};
  }
  // Nothing tells three copies from a quorum that has restarted, so they begin another history.
  State roll_back_the_others() {
    allow_violation("");
    strike<Backup>(others_);
    EXPECT_TRUE(orders(20));
    strike<Rollback>(others_);
    world_->run_for(500ms);
    return intact_state();
  }
  // The users' sessions are ahead of the copies, so each update begins a new one.
  testing::AssertionResult copies_order_beyond(Sequence goal) {
    const crypto::Signer& key = *world_->keys().clients[0];
    return within(60s, [&] {
      wire::Update update;
      update.set_client(key.public_key());
      update.set_session(++last_session_);
      update.set_timestamp(1);
      wire::ClientMessage message;
      *message.mutable_update() = client::sign_update(world_->corruption().seal_of(0).domain, key,
                                                      update.SerializeAsString());
      world_->machine({0, 0}).receive_from_client(
          999, key.public_key(), std::make_shared<const Bytes>(message.SerializeAsString()));
      return status({0, 0}).local_stable() > goal;
    });
  }
  void expect_to_keep(const State& state) {
    ASSERT_TRUE(ask_for_readmission({kIntact}, wire::QUARANTINE_OUTVOTED));
    ASSERT_TRUE(copies_order_beyond(state.first + 48));
    cut_power({kIntact});
    world_->run_for(2s);
    EXPECT_EQ(status(kIntact).quarantine().reason(), wire::QUARANTINE_OUTVOTED);
    ask_for_snapshot(*world_, world_->machine(kIntact));
    world_->run_for(100ms);
    EXPECT_EQ(intact_state(), state);
  }

  const Servers others_ = {{0, 0}, {0, 1}, {0, 2}};
  std::uint64_t last_session_ = 1ULL << 50;
};

INSTANTIATE_TEST_SUITE_P(Quarantine, OnlyIntactServer,
                         testing::Values(WideProtocol::kPaxos, WideProtocol::kSteward),
                         [](const auto& wide) {
                           return wide.param == WideProtocol::kPaxos ? "Composable" : "Steward";
                         });

// The volumes are only missing, so the checker holds the servers to all that they have said.
TEST_P(OnlyIntactServer, OutlastsThreeEmptyDisksUntilTheRealOnesReturn) {
  strike<Crash>(others_);
  world_->run_for(500ms);
  const auto before = intact_state();
  for (const ServerId id : others_) {
    world_->machine(id).back_up();
    world_->machine(id).wipe();
  }
  demand_silence(others_);
  strike<Restart>(others_);
  EXPECT_TRUE(stays_stopped(others_));
  cut_power({kIntact});
  EXPECT_TRUE(stays_stopped(everybody()));
  EXPECT_TRUE(ask_for_readmission(others_, wire::QUARANTINE_EMPTY));
  EXPECT_FALSE(status({0, 0}).quarantine().awaits_founding());
  EXPECT_EQ(intact_state(), before);

  strike<Crash>(others_);
  for (const ServerId id : others_) world_->machine(id).restore();
  demand_silence({});
  strike<Restart>(others_);
  ASSERT_TRUE(come_to_vote(everybody()));
  ASSERT_TRUE(acknowledges(0));
  expect_acknowledged_writes_at(0);
  expect_one_history();
}

TEST_P(OnlyIntactServer, KeepsItsStateFromThreeUndeclaredCopies) {
  const auto before = roll_back_the_others();
  strike<Restart>(others_);
  expect_to_keep(before);
}

// By then, the copies have taken more steps than they had forgotten.
TEST_P(OnlyIntactServer, KeepsItsStateFromThreeUndeclaredCopiesThatStartLongBeforeIt) {
  const auto before = roll_back_the_others();
  world_->inject(Crash{kIntact});
  strike<Restart>(others_);
  ASSERT_TRUE(copies_order_beyond(before.first + 48));
  world_->inject(Restart{kIntact});
  expect_to_keep(before);
}

// --- most disks of one site among several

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
          {"PbftTwoWithoutTheSurvivors", 2, kStartAfterReadmission},
          {"PbftThree", 3},
          {"PbftThreeAfterTheSurvivor", 3, kStartFirst},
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

class ManyLostDisks : public Quarantined, public testing::WithParamInterface<DiskLoss> {};

INSTANTIATE_TEST_SUITE_P(Quarantine, ManyLostDisks, testing::ValuesIn(disk_losses()),
                         testing::PrintToStringParamName());

TEST_P(ManyLostDisks, SilenceTheSiteUntilItIsReadmitted) {
  const DiskLoss& loss = GetParam();
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(loss.site, loss.local, loss.wide)));
  Servers lost = members_of(loss.site);
  const Servers survivors(lost.begin() + loss.disks, lost.end());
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
  world_->reconfigurer().readmit(loss.site);
  ASSERT_TRUE(within(60s, [this] { return epoch() == 1; }));
  if (loss.survivors == Survivors::kStartAfterReadmission) {
    world_->run_for(3s);
    strike<Restart>(survivors);
  }
  ASSERT_TRUE(come_to_vote(members_of(loss.site)));
  expect_to_stand_in_for(2, loss.site);
}

TEST_F(Quarantined, NoRestartEndsAQuarantineOrVoidsAListedToken) {
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(kStruckSite)));
  const Servers all = members_of(kStruckSite);
  wipe(all);
  world_->run_for(30ms);
  cut_power(all);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_EMPTY));
  world_->reconfigurer().readmit(kStruckSite);
  ASSERT_TRUE(within(
      60s, [this] { return epoch() == 1; }, 1ms));
  cut_power(all, 2s);
  ASSERT_TRUE(come_to_vote(all));
  expect_to_stand_in_for(2, kStruckSite);
}

// The link could be older than their stores, so they could have voted in its epoch.
TEST_F(Quarantined, AChangeDoesNotAdmitStoresThatAreDown) {
  for (const Disks disks : {Disks::kEmpty, Disks::kBackups}) {
    ASSERT_NO_FATAL_FAILURE(start(cluster_around(kStruckSite, LocalProtocol::kPaxos)));
    const Servers all = members_of(kStruckSite);
    world_->inject(BackUpSite{kStruckSite});
    ASSERT_TRUE(orders(10));
    world_->disk_faults().lose_site(kStruckSite, disks);
    const bool is_empty = disks == Disks::kEmpty;
    ASSERT_TRUE(is_empty ? ask_for_readmission(all, wire::QUARANTINE_EMPTY)
                         : is_contradicted(kStruckSite));
    strike<Crash>(all);
    ASSERT_TRUE(begins_next_epoch());
    demand_silence(all);
    strike<Restart>(all);
    ASSERT_TRUE(within(30s, [&] { return status(all.back()).epoch() == 1; }));
    ASSERT_NO_FATAL_FAILURE(
        expect_quarantine(all, is_empty ? wire::QUARANTINE_EMPTY : wire::QUARANTINE_UNLISTED));
    EXPECT_TRUE(readmits(kStruckSite));
    expect_one_history();
  }
}

TEST_F(Quarantined, AnIdleClusterThatWasRaisedReadmitsItsEmptyLeaderSite) {
  WorldOptions options;
  options.rules = Rules::oldest().number();
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(0), options));
  world_->inject(Upgrade{});
  ASSERT_TRUE(within(30s, [this] { return world_->checker().rules().is(Rules::newest()); }));
  world_->client_pool().stop();
  ASSERT_TRUE(world_->settle(30s));
  wipe(members_of(0));
  ASSERT_TRUE(ask_for_readmission(members_of(0), wire::QUARANTINE_EMPTY));
  ASSERT_TRUE(readmits(0));
  expect_to_stand_in_for(2, 0);
}

TEST_F(Quarantined, AReadmissionNeedsNoStatementAboutAnotherSiteThatIsDown) {
  ASSERT_NO_FATAL_FAILURE(start(test_cluster(5, 1, LocalProtocol::kSingle)));
  world_->inject(Crash{{4, 0}});
  wipe({{kStruckSite, 0}});
  ASSERT_NO_FATAL_FAILURE(expect_quarantine({{kStruckSite, 0}}, wire::QUARANTINE_EMPTY));
  ASSERT_TRUE(readmits(kStruckSite));
  world_->inject(Crash{{2, 0}});
  EXPECT_TRUE(acknowledges(kStruckSite));
  expect_one_history();
}

// --- copies

class CopiesOfDifferentMoments : public Quarantined,
                                 public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, CopiesOfDifferentMoments,
    testing::Values(NamedCluster{"WidePaxos", cluster_around(kStruckSite)},
                    NamedCluster{"WidePbft", cluster_around(kStruckSite, LocalProtocol::kPbft,
                                                            WideProtocol::kPbft)},
                    NamedCluster{"Steward", three_steward_sites()}),
    testing::PrintToStringParamName());

// The Byzantine server keeps its disk and all that it has said, also in the next epoch.
TEST_P(CopiesOfDifferentMoments, StaySilentBesideAByzantineServerThatReplays) {
  make(GetParam().config);
  std::vector<StrategyPtr> strategies;
  strategies.push_back(mislead_quarantine(true));
  strategies.push_back(replay_site_data());
  world_->corrupt({{kStruckSite, 3}}, std::move(strategies));
  ASSERT_TRUE(orders(20));
  const Servers copies{{kStruckSite, 0}, {kStruckSite, 1}, {kStruckSite, 2}};
  for (const ServerId id : copies) {
    world_->inject(Backup{id});
    ASSERT_TRUE(acknowledges(kStruckSite));
    ASSERT_TRUE(orders(3));
  }
  restore(copies);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(copies, wire::QUARANTINE_RESTORED));
  readmit_and_lose_another_site();
}

class UndeclaredRestore : public Quarantined, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, UndeclaredRestore,
    testing::Values(NamedCluster{"Pbft", cluster_around(kStruckSite)},
                    NamedCluster{"Trusted", cluster_around(kStruckSite, LocalProtocol::kTrusted)},
                    NamedCluster{"WidePbft", cluster_around(kStruckSite, LocalProtocol::kSingle,
                                                            WideProtocol::kPbft)}),
    testing::PrintToStringParamName());

TEST_P(UndeclaredRestore, IsContradictedAndEndsInQuarantine) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  const Servers all = members_of(kStruckSite);
  strike<Backup>(all);
  ASSERT_TRUE(acknowledges(kStruckSite));
  ASSERT_TRUE(orders(10));
  world_->disk_faults().lose_site(kStruckSite, Disks::kBackups);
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

class ReadmittedSite : public Quarantined, public testing::WithParamInterface<SecondRestore> {};

INSTANTIATE_TEST_SUITE_P(
    Quarantine, ReadmittedSite,
    testing::Values(SecondRestore{"FromTheSameCopy", CopyTaken::kBeforeTheLoss},
                    SecondRestore{"FromItsQuarantine", CopyTaken::kInQuarantine},
                    SecondRestore{"FromItsQuarantineUndeclared", CopyTaken::kInQuarantine, false},
                    SecondRestore{"FromTheNewEpoch", CopyTaken::kAfterReadmission}),
    testing::PrintToStringParamName());

// A copy from the quarantine has the token that the first readmission lists.
TEST_P(ReadmittedSite, ThatIsRestoredAgainNeedsAnotherEpoch) {
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(kStruckSite)));
  const Servers all = members_of(kStruckSite);
  strike<Backup>(all);
  ASSERT_TRUE(acknowledges(kStruckSite));
  restore(all);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_RESTORED));
  if (GetParam().taken == CopyTaken::kInQuarantine) strike<Backup>(all);
  ASSERT_TRUE(readmits(kStruckSite));
  if (GetParam().taken == CopyTaken::kAfterReadmission) strike<Backup>(all);
  ASSERT_TRUE(acknowledges(kStruckSite));
  ASSERT_TRUE(orders(10));

  if (GetParam().is_declared) {
    restore(all);
    const bool is_of_this_epoch = GetParam().taken == CopyTaken::kAfterReadmission;
    ASSERT_NO_FATAL_FAILURE(expect_quarantine(
        all, is_of_this_epoch ? wire::QUARANTINE_RESTORED : wire::QUARANTINE_UNLISTED));
  } else {
    demand_silence({});
    world_->disk_faults().lose_site(kStruckSite, Disks::kBackups);
    ASSERT_NO_FATAL_FAILURE(expect_quarantine(all, wire::QUARANTINE_CONTRADICTED));
  }
  readmit_and_lose_another_site();
  EXPECT_EQ(epoch(), 2U);
}

TEST_F(Quarantined, DeclaredCopiesOfAllNodesAreReadmittedBesideTheirExecutors) {
  ASSERT_NO_FATAL_FAILURE(start(cluster_around(kStruckSite, LocalProtocol::kTrusted)));
  const Servers nodes{{kStruckSite, 0}, {kStruckSite, 1}, {kStruckSite, 2}};
  strike<Backup>(nodes);
  ASSERT_TRUE(orders(40));
  restore(nodes);
  ASSERT_NO_FATAL_FAILURE(expect_quarantine(nodes, wire::QUARANTINE_RESTORED));
  readmit_and_lose_another_site();
}

class DeclaredCopies : public Quarantined, public testing::WithParamInterface<NamedCluster> {};

INSTANTIATE_TEST_SUITE_P(Quarantine, DeclaredCopies,
                         testing::Values(NamedCluster{"Composable", cluster_around(kStruckSite)},
                                         NamedCluster{"Steward", three_steward_sites()}),
                         testing::PrintToStringParamName());

TEST_P(DeclaredCopies, OfAllMachinesReplayTheirLogsForASnapshotAndStaySilent) {
  ASSERT_NO_FATAL_FAILURE(start(GetParam().config));
  world_->run_for(1s);
  strike<Crash>(everybody());
  start_as_copies(everybody());
  const Sequence in_snapshot = status({kStruckSite, 0}).sequence();
  for (const ServerId id : everybody()) ask_for_snapshot(*world_, world_->machine(id));
  EXPECT_TRUE(stays_stopped(everybody()));
  EXPECT_GT(status({kStruckSite, 0}).sequence(), in_snapshot);
  EXPECT_TRUE(ask_for_readmission(everybody(), wire::QUARANTINE_RESTORED));
}

}  // namespace
}  // namespace steward::sim
