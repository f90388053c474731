#include "server/replica/epoch/quarantine.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <vector>

#include "server/ordering/testing/standing_ordering.h"
#include "server/replica/testing/admission_part_test.h"
#include "server/replica/testing/founded_store.h"

namespace steward::replica {
namespace {

using ordering::Confirmation;
using Memory = ordering::Ordering::Memory;

struct Says {
  bool is_witness = false;
  bool is_admitted = false;
  bool is_unused = false;
};

class QuarantineTest : public testing::AdmissionPartTest {
 protected:
  static constexpr Says kWitness{.is_witness = true, .is_admitted = true};
  static constexpr Says kAdmitted{.is_admitted = true};
  static constexpr Says kUnused{.is_unused = true};

  Confirmation start(bool is_restored = false) {
    begin_process(is_restored);
    return reopen();
  }
  Confirmation start_as_founded() {
    memory_ = testing::skip_founding(store_);
    return reopen();
  }
  Confirmation reopen() {
    prepare();
    epoch_ = {cluster_.now().config, kSelf, cluster_.now().keys, {}, ++nonce_};
    quarantine_.emplace(epoch_, exchange_.value(), memory_, box_);
    const Confirmation confirmation = part().open(stored());
    part().start();
    if (holds()) part().on_timer(step::TimerClass::kQuarantine);
    return confirmation;
  }
  void finish_step(Memory known) {
    ordering_.known_loss = known;
    part().finish_step(ordering_);
  }

  void hear(ServerId from, const wire::Introduction& body, bool runs = false,
            bool has_ended = false) {
    EXPECT_TRUE(part().on_message(from, verify::Introduced{body, {}}, runs ? &ordering_ : nullptr,
                                  has_ended));
  }
  void hear_answer(ServerId from, Says says, std::uint64_t nonce_offset = 0) {
    wire::Introduction body;
    wire::QuarantineAnswer& answer = *body.mutable_quarantine_answer();
    answer.set_nonce(epoch_.nonce - nonce_offset);
    answer.set_is_witness(says.is_witness);
    answer.set_is_admitted(says.is_admitted);
    answer.set_is_unused(says.is_unused);
    hear(from, body);
  }
  void hear_peers(std::initializer_list<ServerIndex> servers, Says says) {
    for (const ServerIndex server : servers) hear_answer({0, server}, says);
  }
  void hear_founding(const wire::Founding& founding) {
    wire::Introduction body;
    *body.mutable_founding() = founding;
    hear({1, 0}, body);
  }
  void hear_operator(const wire::Founding& founding) {
    verify::FoundingAsked asked{{}, cluster_.client(0)};
    *asked.request.mutable_founding() = founding;
    part().on_request(1, asked);
  }
  wire::Introduction sent(std::size_t index) {
    wire::Introduction body;
    EXPECT_TRUE(body.ParseFromString(box_.output().sends.at(index).body));
    return body;
  }
  wire::QuarantineAnswer own_answer(bool has_ended = false) {
    wire::Introduction question;
    question.mutable_quarantine_question()->set_nonce(99);
    box_.output().sends.clear();
    hear({0, 1}, question, !holds(), has_ended);
    EXPECT_EQ(sent(0).quarantine_answer().nonce(), 99U);
    return sent(0).quarantine_answer();
  }

  Quarantine& part() { return quarantine_.value(); }
  bool holds() { return part().holds(); }
  bool reopens() { return box_.output().then == step::Then::kReopen; }
  wire::Quarantine status() {
    wire::StatusReply reply;
    part().add_status(reply);
    return reply.quarantine();
  }

  ordering::EpochConfig epoch_;
  ordering::StandingOrdering ordering_;
  std::optional<Quarantine> quarantine_;
};

// --- entering

TEST_F(QuarantineTest, HoldsAnEmptyStoreAndAsksAllOtherServers) {
  start();
  EXPECT_EQ(status().reason(), wire::QUARANTINE_EMPTY);
  EXPECT_EQ(status().token(), 0U);
  EXPECT_EQ(box_.output().sends.at(0).to.size(), 11U);
  EXPECT_FALSE(part().needs_replay_for(wire::SnapshotRequest()));
}

TEST_F(QuarantineTest, HoldsAStoreThatNoHostHasPrepared) {
  leave_life();
  start();
  ASSERT_FALSE(holds());
  part().open({});
  EXPECT_TRUE(holds());
}

TEST_F(QuarantineTest, HoldsAUsedStoreOnlyIfItIsDeclaredACopyAndRemembersThat) {
  start_as_founded();
  leave_life();
  start();
  EXPECT_FALSE(holds());
  start(/*is_restored=*/true);
  start();
  EXPECT_EQ(status().reason(), wire::QUARANTINE_RESTORED);
  EXPECT_TRUE(part().needs_replay_for(wire::SnapshotRequest()));
  EXPECT_EQ(part().needs_replay_for(wire::StatusRequest()), status().needs_readmission());
}

TEST_F(QuarantineTest, AfterALossOfItsSiteItSendsNothingAndOnlyANewTicketFreesIt) {
  for (const Memory loss : {Memory::kSiteHasLostState, Memory::kPeersHaveLostState}) {
    start_as_founded();
    cluster_.list(ticket());
    box_.send(box_.others(), wire::KIND_SHARE, wire::Share());
    box_.output().to_clients.emplace_back();
    finish_step(loss);
    EXPECT_TRUE(box_.output().sends.empty() && box_.output().to_clients.empty() && reopens());

    reopen();
    hear_peers({1, 2, 3}, kWitness);
    EXPECT_FALSE(reopens());
    EXPECT_TRUE(status().needs_readmission());
    EXPECT_EQ(status().reason(), loss == Memory::kSiteHasLostState ? wire::QUARANTINE_CONTRADICTED
                                                                   : wire::QUARANTINE_OUTVOTED);
    begin_next_epoch();
    reopen();
    EXPECT_TRUE(holds()) << "that link has the ticket from before the loss";
    cluster_.list(ticket());
    begin_next_epoch();
    EXPECT_EQ(reopen(), Confirmation::kGiven);
    EXPECT_FALSE(holds());
  }
}

// --- confirmation

TEST_F(QuarantineTest, PeersConfirmARunOnlyForItsProcessAndItsEpoch) {
  start_as_founded();
  EXPECT_EQ(start(), Confirmation::kNeeded);
  finish_step(Memory::kUnconfirmed);
  EXPECT_EQ(reopen(), Confirmation::kNeeded);
  finish_step(Memory::kConfirmed);
  EXPECT_EQ(reopen(), Confirmation::kGiven);
  begin_next_epoch();
  EXPECT_EQ(reopen(), Confirmation::kNeeded);
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, ALinkConfirmsTheListedRunInAllLaterEpochsButNoOtherRun) {
  start();
  cluster_.list(ticket());
  begin_next_epoch();
  EXPECT_EQ(reopen(), Confirmation::kGiven);
  cluster_.list(epochs::make_ticket(key_, 1, 1));
  begin_next_epoch();
  EXPECT_EQ(reopen(), Confirmation::kGiven);
  EXPECT_EQ(start(), Confirmation::kNeeded);
  EXPECT_FALSE(holds());
}

// --- leaving it to recover

TEST_F(QuarantineTest, OnlyAQuorumOfWitnessesInItsOwnSiteLetsItRecover) {
  start();
  hear_peers({1, 2, 2}, kWitness);
  hear_peers({3}, kAdmitted);
  for (ServerIndex server = 0; server < 4; ++server) hear_answer({1, server}, kWitness);
  for (int round = 0; round < 1000; ++round) part().on_timer(step::TimerClass::kQuarantine);
  EXPECT_FALSE(reopens());
  hear_peers({3}, kWitness);
  EXPECT_TRUE(reopens());
  EXPECT_EQ(reopen(), Confirmation::kByRecovery);
  EXPECT_FALSE(holds());
}

TEST_F(QuarantineTest, APeerCountsOnlyWithItsLastAnswerToThisRun) {
  start();
  hear_peers({1, 2}, kWitness);
  hear_answer({0, 3}, kWitness, /*nonce_offset=*/1);
  hear_peers({1}, {});
  hear_peers({3}, kWitness);
  EXPECT_FALSE(reopens());
}

TEST_F(QuarantineTest, TheStoreIsAdmittedOnlyWhenItsRecoveryHasBegun) {
  for (const bool has_begun : {false, true}) {
    start();
    hear_peers({1, 2, 3}, kWitness);
    reopen();
    finish_step(has_begun ? Memory::kServerHasLostState : Memory::kUnconfirmed);
    EXPECT_FALSE(own_answer().is_admitted());
    start();
    EXPECT_EQ(holds(), !has_begun);
  }
}

TEST_F(QuarantineTest, WitnessesOfOneEpochDoNotCountInTheNext) {
  start();
  hear_peers({1, 2, 3}, kWitness);
  begin_next_epoch();
  reopen();
  EXPECT_TRUE(holds());
}

// --- the founding

TEST_F(QuarantineTest, AFoundingAdmitsTheStoreAndConfirmsOnlyTheListedRun) {
  for (const bool restarts : {false, true}) {
    store_.pairs.clear();
    start();
    const wire::Founding list = proposed_founding();
    hear_operator(list);
    EXPECT_FALSE(reopens());
    if (restarts) start();
    hear_operator(signed_by_all(list));
    EXPECT_TRUE(reopens());
    EXPECT_EQ(reopen(), restarts ? Confirmation::kNeeded : Confirmation::kGiven);
    EXPECT_FALSE(holds());
  }
}

TEST_F(QuarantineTest, AServerThatHasSignedAsksForTheFoundingAndThenPassesItOn) {
  start();
  const wire::Founding complete = signed_by_all(proposed_founding());
  EXPECT_FALSE(sent(0).quarantine_question().wants_founding());
  hear_founding(complete);
  EXPECT_FALSE(reopens()) << "a store that has not signed is a copy from before the founding";
  hear_operator(proposed_founding());
  reopen();
  const wire::Introduction question = sent(0);
  EXPECT_TRUE(question.quarantine_question().wants_founding());
  hear_founding(proposed_founding());
  EXPECT_FALSE(reopens());
  hear_founding(complete);
  EXPECT_EQ(reopen(), Confirmation::kGiven);
  hear({2, 0}, question);
  EXPECT_EQ(sent(0).founding().SerializeAsString(), complete.SerializeAsString());
}

TEST_F(QuarantineTest, OnlyAnEmptyStoreWithoutBatchesAndLinksIsUnused) {
  leave_record(/*sequence=*/0);  // Release 0.5 records its view when it starts on an empty disk.
  wire::OwnLife life;
  life.set_fresh(true);
  leave_life(life);
  start();
  EXPECT_TRUE(own_answer().is_unused());
  leave_record(/*sequence=*/1);
  start();
  EXPECT_FALSE(own_answer().is_unused());
  store_.pairs.clear();
  start_as_founded();
  EXPECT_FALSE(own_answer().is_unused());
  start(/*is_restored=*/true);
  EXPECT_FALSE(own_answer().is_unused());
  store_.pairs.clear();
  begin_next_epoch();
  start();
  EXPECT_FALSE(own_answer().is_unused());
}

// --- what others are told

TEST_F(QuarantineTest, AwaitsAFoundingOnlyWhileNoServerHasAUsedStore) {
  start();
  hear_peers({1, 2, 3}, kUnused);
  EXPECT_TRUE(status().awaits_founding() && !status().needs_readmission());
  hear_answer({2, 0}, kAdmitted);
  EXPECT_TRUE(!status().awaits_founding() && status().needs_readmission());
  part().answer_probe(1, 2);
  EXPECT_FALSE(box_.output().to_clients.at(0).message.query_reply().awaits_founding());
}

TEST_F(QuarantineTest, NeedsReadmissionOnlyIfTheAdmittedPeersCannotBeAQuorum) {
  start();
  hear_peers({1, 2}, kAdmitted);
  hear_answer({1, 0}, {});
  EXPECT_FALSE(status().needs_readmission());
  hear_peers({3}, {});
  EXPECT_TRUE(status().needs_readmission());
}

TEST_F(QuarantineTest, IsAWitnessOnlyWhileItVotesAndItsEpochHasNotEnded) {
  start();
  EXPECT_FALSE(own_answer().is_witness() || own_answer().is_admitted());
  start_as_founded();
  EXPECT_TRUE(own_answer().is_witness());
  EXPECT_FALSE(own_answer(/*has_ended=*/true).is_witness());
  ordering_.votes = false;
  EXPECT_TRUE(!own_answer().is_witness() && own_answer().is_admitted());
  ordering_.votes = true;
  exchange_.value().vote({});
  EXPECT_FALSE(own_answer().is_witness());
}

}  // namespace
}  // namespace steward::replica
