#include "server/replica/epoch/quarantine.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "protocol/epochs/testing/changing_cluster.h"
#include "server/ordering/testing/standing_ordering.h"
#include "storage/testing/memory_store.h"

namespace steward::replica {
namespace {

using ordering::StandingOrdering;

// By default, an answer says nothing that could free the server.
struct Says {
  bool has_heard = true;
  bool is_intact = false;
  bool has_ended = true;
};

// The server is 0.0 of five PBFT sites with four servers each. Thus q = 3, Q = 3 and k = 4.
class QuarantineTest : public ::testing::Test {
 protected:
  static constexpr ServerId kSelf{0, 0};
  static constexpr Says kIntact{.is_intact = true};
  static constexpr Says kStranger{.has_heard = false, .is_intact = true};
  static constexpr Says kNeverHeard{.has_heard = false};
  static constexpr Says kNotEnded{.has_ended = false};

  // A new process starts on the store. Returns whether its ordering is told of a copy.
  bool start(bool restored = false) {
    memory_ = std::make_shared<ProcessMemory>();
    return reopen(restored);
  }
  bool reopen(bool restored = false) {
    write();
    const epochs::Epoch& now = cluster_.now();
    epoch_ = {now.config, kSelf, now.keys, {}, epoch_.nonce + 1};
    epoch_.cluster.epoch_recovery = has_epoch_recovery_;
    exchange_.emplace(cluster_.chain(), now.member(kSelf), nullptr, box_);
    quarantine_.emplace(epoch_, *exchange_, box_);
    const bool is_copy = quarantine_->open(step::layout::load(store_).value(), restored, memory_);
    quarantine_->start();
    quarantine_->on_timer();
    return is_copy;
  }
  // Only what the server has synced reaches the store.
  void write() {
    const step::Output output = std::exchange(box_.output(), {});
    if (output.sync) (void)store_.write(output.write, true);
  }
  void leave_trace_of_a_run() {
    storage::WriteBatch batch;
    step::layout::put_own_life({}, batch);
    (void)store_.write(batch, true);
  }
  void leave_a_record(Sequence sequence) {
    storage::WriteBatch batch;
    step::layout::put_record({.sequence = sequence, .kind = 1, .data = "record"}, batch);
    (void)store_.write(batch, true);
  }
  void begin_next_epoch() {
    ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({4, 3})));
  }

  void hear(ServerId from, Says says, std::uint64_t nonce_offset = 0) {
    verify::Introduced in;
    wire::QuarantineAnswer& answer = *in.body.mutable_quarantine_answer();
    answer.set_nonce(epoch_.nonce - nonce_offset);
    answer.set_has_heard(says.has_heard);
    answer.set_is_intact(says.is_intact);
    answer.set_has_ended(says.has_ended);
    EXPECT_TRUE(quarantine_->on_message(from, in, nullptr, false));
  }
  void hear_peers(std::initializer_list<ServerIndex> servers, Says says) {
    for (const ServerIndex server : servers) hear({0, server}, says);
  }
  void hear_sites(std::initializer_list<SiteId> sites, Says says, ServerIndex servers = 3) {
    for (const SiteId site : sites) {
      for (ServerIndex server = 0; server < servers; ++server) hear({site, server}, says);
    }
  }
  void declare_gone(SiteId site, std::uint64_t nonce_offset = 0) {
    verify::DeclaredGone statement;
    statement.request.set_site(site);
    statement.request.add_runs(epoch_.nonce - nonce_offset);
    quarantine_->declare_gone(statement, ordering_);
  }
  wire::QuarantineAnswer answer_to(ServerId from, const ordering::Ordering* running,
                                   bool has_ended = false) {
    verify::Introduced in;
    in.body.mutable_quarantine_question()->set_nonce(99);
    EXPECT_TRUE(quarantine_->on_message(from, in, running, has_ended));
    wire::Introduction out;
    EXPECT_TRUE(out.ParseFromString(box_.output().sends.back().body));
    EXPECT_EQ(out.quarantine_answer().nonce(), 99U);
    return out.quarantine_answer();
  }

  bool holds() const { return quarantine_->holds(); }
  wire::StatusReply status() const {
    wire::StatusReply reply;
    quarantine_->add_status(reply);
    return reply;
  }
  std::uint32_t free_from() const { return status().quarantine().free_from(); }

  epochs::ChangingCluster cluster_{5};
  bool has_epoch_recovery_ = true;
  storage::testing::MemoryStore store_;
  std::shared_ptr<ProcessMemory> memory_;
  ordering::EpochConfig epoch_;
  step::Outbox box_{kSelf, 4};
  StandingOrdering ordering_;
  std::optional<EpochExchange> exchange_;
  std::optional<Quarantine> quarantine_;
};

// --- entering

TEST_F(QuarantineTest, HoldsAnEmptyStoreAndAsksAllOtherServers) {
  EXPECT_FALSE(start());
  EXPECT_EQ(status().quarantine().reason(), wire::QUARANTINE_EMPTY);
  EXPECT_EQ(box_.output().sends.at(0).to.size(), 19U);
}

TEST_F(QuarantineTest, HoldsAUsedStoreOnlyIfItIsDeclaredACopyAndRemembersThat) {
  leave_trace_of_a_run();
  EXPECT_FALSE(start());
  EXPECT_FALSE(holds());
  EXPECT_TRUE(start(/*restored=*/true));
  EXPECT_TRUE(start());
  EXPECT_EQ(status().quarantine().reason(), wire::QUARANTINE_RESTORED);
}

TEST_F(QuarantineTest, ForgetsItsRecordWithoutEpochRecovery) {
  start();
  has_epoch_recovery_ = false;
  start();
  EXPECT_FALSE(holds());
  write();
  EXPECT_FALSE(step::layout::load(store_)->quarantine);
}

TEST_F(QuarantineTest, AContradictedSiteSendsNothingAndOnlyALaterEpochFreesIt) {
  start();
  hear_peers({1, 2, 3}, kIntact);
  leave_trace_of_a_run();
  ordering_.known_loss = ordering::Ordering::Memory::kServerHasLostState;
  quarantine_->finish_step(ordering_);
  ASSERT_FALSE(holds());
  ordering_.known_loss = ordering::Ordering::Memory::kSiteHasLostState;
  quarantine_->finish_step(ordering_);
  EXPECT_TRUE(box_.output().sends.empty());
  EXPECT_EQ(box_.output().then, step::Then::kReopen);

  reopen();
  hear_peers({1, 2, 3}, kIntact);
  hear_sites({1, 2, 3, 4}, {.has_heard = false, .has_ended = false});
  EXPECT_EQ(status().quarantine().reason(), wire::QUARANTINE_CONTRADICTED);
  begin_next_epoch();
  reopen();
  EXPECT_FALSE(holds());
}

// --- the site is intact

TEST_F(QuarantineTest, AQuorumOfIntactPeersFreesItForGood) {
  start();
  hear_peers({1, 2, 2}, kIntact);
  hear_peers({3}, {});
  hear_sites({1, 2, 3, 4}, kIntact);
  EXPECT_TRUE(holds());
  hear_peers({3}, kIntact);
  EXPECT_FALSE(holds());
  start();
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, APeerCountsOnlyWithItsLastAnswerToThisRun) {
  start();
  hear_peers({1, 2}, kIntact);
  hear({0, 3}, kIntact, /*nonce_offset=*/1);
  hear_peers({1}, {});
  hear_peers({3}, kIntact);
  EXPECT_TRUE(holds());
}

TEST_F(QuarantineTest, OnePeerFewerSufficesIfTheyHaveNeverHeardFromIt) {
  start();
  hear_peers({1}, kStranger);
  hear_peers({2}, kIntact);
  hear_peers({3}, kNeverHeard);
  EXPECT_TRUE(holds());
  hear_peers({2}, kStranger);
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, PeersThatHaveNeverHeardFromItFreeNoCopy) {
  start(/*restored=*/true);
  hear_peers({1, 2}, kStranger);
  EXPECT_TRUE(holds());
}

TEST_F(QuarantineTest, ACopyWithBatchesDoesNotJoinPeersThatHaveBegunAgain) {
  leave_a_record(/*sequence=*/1);
  start(/*restored=*/true);
  hear_peers({1, 2, 3}, kStranger);
  EXPECT_TRUE(holds());
  EXPECT_TRUE(status().quarantine().needs_readmission());
  hear_peers({1}, kIntact);  // One server may lie.
  EXPECT_TRUE(holds());
  hear_peers({2}, kIntact);
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, ACopyWithoutBatchesJoinsPeersThatHaveNeverHeardFromIt) {
  leave_trace_of_a_run();
  leave_a_record(/*sequence=*/0);  // Every start records its view.
  start(/*restored=*/true);
  hear_peers({1, 2, 3}, kStranger);
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, PeersThatHaveNeverHeardFromItDoNotSufficeInALaterEpoch) {
  begin_next_epoch();
  start();
  hear_peers({1, 2}, kStranger);
  EXPECT_TRUE(holds());
}

// --- the site is new

TEST_F(QuarantineTest, ItsSiteIsNewIfQuorumsOfEnoughSitesHaveNeverHeardFromIt) {
  start();
  hear_sites({1, 2, 3}, kNeverHeard);
  hear_sites({4}, kNeverHeard, 2);
  EXPECT_TRUE(holds());
  EXPECT_FALSE(status().quarantine().needs_readmission());
  EXPECT_EQ(status().wait().sites_size(), 1);
  hear({4, 2}, kNeverHeard);
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, AStoreThatHoldsSomethingOfThisEpochIsNotOfANewSite) {
  leave_trace_of_a_run();
  start(/*restored=*/true);
  hear_sites({1, 2, 3, 4}, kNeverHeard);
  EXPECT_TRUE(holds());
}

TEST_F(QuarantineTest, OneByzantineServerCannotMakeItAskForReadmission) {
  start();
  hear({1, 0}, {});
  hear({2, 0}, {});
  EXPECT_FALSE(status().quarantine().needs_readmission());
  hear({1, 1}, {});
  EXPECT_TRUE(status().quarantine().needs_readmission());
}

TEST_F(QuarantineTest, AQuorumOfSitesSufficesIfAllSilentOnesAreDeclaredGoneToThisRun) {
  start();
  hear_sites({1, 2}, kNeverHeard);
  declare_gone(3);
  declare_gone(4, /*nonce_offset=*/1);
  EXPECT_TRUE(holds());
  declare_gone(4);
  EXPECT_FALSE(holds());
  EXPECT_EQ(ordering_.gone, (std::set<SiteId>{3, 4}));
}

TEST_F(QuarantineTest, NoStatementReplacesAQuorumOfSites) {
  start();
  hear_sites({1}, kNeverHeard);
  for (const SiteId site : {2U, 3U, 4U}) declare_gone(site);
  EXPECT_TRUE(holds());
}

TEST_F(QuarantineTest, ASiteThatIsDeclaredGoneStillCountsIfItAnswers) {
  start();
  declare_gone(4);
  hear_sites({4}, {});
  hear_sites({1, 2, 3}, kNeverHeard);
  EXPECT_TRUE(holds());
}

// --- a later epoch has begun

TEST_F(QuarantineTest, TheNextEpochFreesItOnceEnoughSitesHaveNotEndedThisOne) {
  start();
  hear_sites({1, 2, 3}, kNotEnded);
  hear_sites({4}, kNotEnded, 2);
  EXPECT_EQ(free_from(), 0U);
  hear({4, 2}, kNotEnded);
  EXPECT_EQ(free_from(), 1U);
  start();
  EXPECT_TRUE(holds());
  begin_next_epoch();
  start();
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, AnEpochThatMayBeOlderThanTheStoreDoesNotFreeIt) {
  start();
  hear_sites({1, 2, 3}, kNotEnded);
  hear_sites({4}, {});
  begin_next_epoch();
  reopen();
  EXPECT_TRUE(holds());
}

TEST_F(QuarantineTest, ARestoreCountsOnceForEachProcess) {
  start(/*restored=*/true);
  hear_sites({1, 2, 3, 4}, kNotEnded);
  write();
  const auto copy = store_.pairs;
  begin_next_epoch();
  reopen(/*restored=*/true);
  EXPECT_FALSE(holds());

  write();
  store_.pairs = copy;
  start(/*restored=*/true);
  EXPECT_TRUE(holds());
  EXPECT_EQ(free_from(), 0U);
}

// --- answering

TEST_F(QuarantineTest, BeforeItsStartOnlyABlankStoreKnowsThatItHasHeardNothing) {
  for (const bool is_blank : {true, false}) {
    if (!is_blank) leave_trace_of_a_run();
    start();
    const wire::QuarantineAnswer answer = answer_to({1, 0}, nullptr);
    EXPECT_EQ(answer.has_heard(), !is_blank);
    EXPECT_FALSE(answer.has_ended()) << "a store in quarantine counts among the faulty ones";
    EXPECT_FALSE(answer.is_intact());
  }
}

TEST_F(QuarantineTest, ARunningServerAnswersWhatItsOrderingKnows) {
  leave_trace_of_a_run();
  start();
  ordering_.heard = {{1, 0}};
  EXPECT_TRUE(answer_to({1, 0}, &ordering_).has_heard());
  EXPECT_FALSE(answer_to({2, 0}, &ordering_).has_heard());
  EXPECT_FALSE(answer_to({1, 0}, &ordering_).has_ended());
  EXPECT_TRUE(answer_to({1, 0}, &ordering_, /*has_ended=*/true).has_ended());
  EXPECT_TRUE(answer_to({0, 1}, &ordering_).is_intact());
  ordering_.known_loss = ordering::Ordering::Memory::kServerHasLostState;
  EXPECT_FALSE(answer_to({0, 1}, &ordering_).is_intact());
}

// --- complete copies

class AttestedCopy : public QuarantineTest {
 protected:
  void restore_used_store() {
    wire::OwnLife own;
    own.mutable_life()->set_incarnation(1);
    storage::WriteBatch batch;
    step::layout::put_own_life(own, batch);
    (void)store_.write(batch, true);
    start(true);
  }
  void attest(const Bytes& client, std::uint64_t nonce_offset = 0) {
    auto keys = std::make_shared<crypto::KeyDirectory>(*epoch_.keys);
    keys->operators_needed = 2;
    keys->rules = rules_;
    epoch_.keys = keys;
    verify::CopiesAttested statement{{}, client};
    statement.request.add_runs(epoch_.nonce - nonce_offset);
    quarantine_->attest(statement);
  }
  bool stays_despite_both() {
    attest("alice");
    attest("bob");
    return holds();
  }

  std::uint32_t rules_ = kNewestRules;
};

TEST_F(AttestedCopy, NeedsTheRequiredOperatorsInThisRun) {
  restore_used_store();
  attest("bob");
  start();
  attest("bob", 1);
  attest("alice");
  attest("alice");
  EXPECT_EQ(status().quarantine().attestations(), 1U);
  attest("bob");
  EXPECT_FALSE(holds());
  EXPECT_FALSE(answer_to({0, 1}, &ordering_).is_intact()) << "it has not voted yet";
  start();
  EXPECT_FALSE(holds());
  start(true);
  EXPECT_TRUE(holds());
}

TEST_F(AttestedCopy, IsNeitherEmptyNorFromAnEarlierEpochNorContradicted) {
  start(true);
  EXPECT_TRUE(stays_despite_both());
  leave_trace_of_a_run();
  start(true);
  EXPECT_TRUE(stays_despite_both());
  restore_used_store();
  EXPECT_FALSE(stays_despite_both());
  ordering_.known_loss = ordering::Ordering::Memory::kSiteHasLostState;
  quarantine_->finish_step(ordering_);
  reopen();
  EXPECT_TRUE(stays_despite_both());
  start(true);
  EXPECT_TRUE(stays_despite_both()) << "a copy of it is no better";
}

TEST_F(AttestedCopy, StaysInVersion8) {
  rules_ = 8;
  restore_used_store();
  EXPECT_TRUE(stays_despite_both());
}

}  // namespace
}  // namespace steward::replica
