#include "server/replica/epoch/store_admission.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "server/replica/epoch/epoch_store.h"
#include "server/replica/testing/admission_part_test.h"
#include "server/replica/testing/founded_store.h"

namespace steward::replica {
namespace {

class StoreAdmission : public testing::AdmissionPartTest {
 protected:
  using AdmissionPartTest::AdmissionPartTest;

  wire::QuarantineReason reason_at_start(bool is_restored = false) {
    begin_process(is_restored);
    prepare();
    return stored().quarantine.value().reason();
  }
  void note(wire::QuarantineReason reason) {
    wire::Quarantine record = stored().quarantine.value_or(wire::Quarantine());
    record.set_reason(reason);
    storage::WriteBatch batch;
    step::layout::put_quarantine(record, batch);
    write(batch);
  }
  void replace_peer() { ASSERT_TRUE(cluster_.bring_into_force(cluster_.with_replaced({0, 1}))); }
  void leave_amnesiac_life() {
    wire::OwnLife life;
    life.set_amnesiac(true);
    leave_life(life);
  }
};

// --- tokens and runs

TEST_F(StoreAdmission, AStoreKeepsItsTokenAndAProcessItsRun) {
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_EMPTY);
  const replica::Run first = memory_->run;
  EXPECT_EQ(stored().quarantine.value().token(), first.token);
  prepare();
  EXPECT_EQ(memory_->run.nonce, first.nonce);
  leave_life();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_EMPTY);
  EXPECT_EQ(memory_->run.token, first.token);
  EXPECT_NE(memory_->run.nonce, first.nonce);
}

TEST_F(StoreAdmission, AnotherTokenBeginsAnUnconfirmedRun) {
  memory_ = testing::skip_founding(store_);
  prepare();
  EXPECT_EQ(memory_->run.confirmed_in, 0U);
  store_.pairs.clear();
  prepare();
  EXPECT_FALSE(memory_->run.confirmed_in);
}

TEST_F(StoreAdmission, ACopyIsDeclaredOnceInEachProcessAndLosesItsTicket) {
  memory_ = testing::skip_founding(store_);
  cluster_.list(ticket());
  EXPECT_EQ(reason_at_start(/*is_restored=*/true), wire::QUARANTINE_RESTORED);
  const std::uint64_t token = memory_->run.token;
  prepare();
  EXPECT_EQ(memory_->run.token, token);
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_RESTORED);
  begin_next_epoch();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);
}

TEST_F(StoreAdmission, AnEmptyStoreThatIsDeclaredACopyIsStillEmpty) {
  EXPECT_EQ(reason_at_start(/*is_restored=*/true), wire::QUARANTINE_EMPTY);
  EXPECT_EQ(reason_at_start(/*is_restored=*/true), wire::QUARANTINE_EMPTY);
}

TEST_F(StoreAdmission, ADeclarationDoesNotLetPeersEndTheQuarantine) {
  for (const auto reason : {wire::QUARANTINE_CONTRADICTED, wire::QUARANTINE_OUTVOTED}) {
    note(reason);
    EXPECT_EQ(reason_at_start(/*is_restored=*/true), reason);
  }
}

// --- links with tickets

TEST_F(StoreAdmission, AListedTokenEndsEveryQuarantineEvenIfALaterLinkLacksIt) {
  prepare();
  for (const auto reason :
       {wire::QUARANTINE_EMPTY, wire::QUARANTINE_RESTORED, wire::QUARANTINE_CONTRADICTED,
        wire::QUARANTINE_OUTVOTED, wire::QUARANTINE_UNLISTED}) {
    note(reason);
    cluster_.list(ticket());
    begin_next_epoch();
    cluster_.list(epochs::make_ticket(key_, 1, 1));
    begin_next_epoch();
    EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE) << reason;
  }
}

TEST_F(StoreAdmission, OnlyALinkThatTheStoreCrossesAdmitsIt) {
  prepare();
  cluster_.list(ticket());
  begin_next_epoch();
  ASSERT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
  leave_amnesiac_life();
  cluster_.list(epochs::make_ticket(key_, 1, 1));
  begin_next_epoch();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);
}

TEST_F(StoreAdmission, AnEmptyStoreIsNotAdmittedByTheTicketOfTheLostOne) {
  prepare();
  cluster_.list(ticket());
  begin_next_epoch();
  store_.pairs.clear();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_EMPTY);
}

// No list has the store's token, as after a recovery.
TEST_F(StoreAdmission, AnUnlistedStoreStaysAdmittedOnlyWhileItsSiteKeepsItsVoters) {
  testing::skip_founding(store_);
  begin_next_epoch();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
  begin_next_epoch();
  replace_peer();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);
}

TEST_F(StoreAdmission, AStoreThatTheFoundingHasListedStaysAdmittedAmongOtherVoters) {
  memory_ = testing::skip_founding(store_);
  storage::WriteBatch batch;
  step::layout::put_founding(signed_by_all(proposed_founding()), batch);
  write(batch);
  for (int changes = 1; changes <= 2; ++changes) {
    replace_peer();
    EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE) << changes;
  }
}

TEST_F(StoreAdmission, AStoreThatAnEarlierLinkHasListedStaysAdmittedAmongOtherVoters) {
  prepare();
  cluster_.list(ticket());
  begin_next_epoch();
  prepare();
  cluster_.list(epochs::make_ticket(key_, 1, 1));
  replace_peer();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
}

// --- the first opening of a store that release 0.5 has left

class StoreOfVersion9 : public StoreAdmission {
 protected:
  StoreOfVersion9() : StoreAdmission(Rules(9)) {}

  void begin_old_epoch() { begin_next_epoch(Rules(9)); }
  void witness(std::uint32_t epoch, const Bytes& change_digest) {
    Bytes key = "P";
    append_u32(key, epoch);
    store_.pairs[key] = change_digest;
  }
  void witness_last_change() {
    witness(cluster_.now().number - 1, cluster_.now().link.end().change_digest());
  }
  // The old release has moved the store to the last epoch.
  void mark_epoch_as_entered() {
    Bytes number;
    append_u32(number, cluster_.now().number);
    storage::WriteBatch batch;
    put_links(cluster_.chain(), 0, batch);
    batch.puts.emplace_back("C", number);
    write(batch);
  }
};

TEST_F(StoreOfVersion9, IsAdmittedIfItHasVotedButItsRunIsNotConfirmed) {
  leave_life();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
  EXPECT_FALSE(memory_->run.confirmed_in);
  store_.pairs.clear();
  leave_record(1);
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE) << "the first releases kept no incarnation";
}

TEST_F(StoreOfVersion9, GoesIntoQuarantineIfItIsBlankOrFresh) {
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_EMPTY);
  store_.pairs.clear();
  wire::OwnLife life;
  life.set_fresh(true);
  leave_life(life);
  leave_record(1);
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_EMPTY);
}

TEST_F(StoreOfVersion9, GoesIntoQuarantineIfItsEmptySiteStillWaitedForTheOthers) {
  leave_life();
  wire::StartRecord record;
  record.set_old_reason(wire::OLD_START_EMPTY);
  storage::WriteBatch batch;
  step::layout::put_start(record, batch);
  write(batch);
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_EMPTY);
}

TEST_F(StoreOfVersion9, StaysInItsQuarantineWithItsLog) {
  for (const auto reason :
       {wire::QUARANTINE_EMPTY, wire::QUARANTINE_RESTORED, wire::QUARANTINE_CONTRADICTED}) {
    store_.pairs.clear();
    leave_life();
    leave_record(1);
    note(reason);
    store_.pairs["Q"] += "\x10\x01";  // This field said that epoch 1 frees the store.
    EXPECT_EQ(reason_at_start(), reason);
    EXPECT_EQ(stored().records.size(), 1U);
  }
}

TEST_F(StoreOfVersion9, ContinuesItsRecoveryButCannotTakeItIntoAnotherEpoch) {
  leave_amnesiac_life();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
  EXPECT_TRUE(stored().own_life.value().amnesiac());
  begin_next_epoch();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);
}

TEST_F(StoreOfVersion9, OfAJoiningServerIsAdmittedByItsNoteBeforeAndAfterTheSwitch) {
  begin_old_epoch();
  for (const bool has_switched : {false, true}) {
    store_.pairs.clear();
    witness_last_change();
    if (has_switched) mark_epoch_as_entered();
    EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE) << has_switched;
  }
}

TEST_F(StoreOfVersion9, CrossesALinkWithoutTicketsOnlyWithTheNoteOfALink) {
  begin_old_epoch();
  leave_life();
  const auto before = store_.pairs;
  witness(0, "a change that was withdrawn");
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);

  store_.pairs = before;
  witness_last_change();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
  begin_old_epoch();  // The server misses this change.
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
}

// Release 0.3 wrote no notes.
TEST_F(StoreOfVersion9, AlsoCrossesItWithTheFinalStateOfItsEpoch) {
  begin_old_epoch();
  const Sequence end = cluster_.now().initial_state().position();
  for (const Sequence position : {end - 1, end}) {
    store_.pairs.clear();
    leave_life();
    store_.pairs[step::layout::passed_key(position, 1)] = "page";
    EXPECT_EQ(reason_at_start() == wire::QUARANTINE_NONE, position == end);
  }
}

TEST_F(StoreOfVersion9, IsNotAdmittedByALaterLinkThatLacksItsTicket) {
  leave_life();
  begin_old_epoch();
  begin_next_epoch();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);
}

TEST_F(StoreOfVersion9, LeavesItsQuarantineOnlyByTheNoteOfALinkThatItCrosses) {
  begin_old_epoch();
  witness_last_change();
  mark_epoch_as_entered();
  note(wire::QUARANTINE_CONTRADICTED);
  begin_old_epoch();
  const auto before = store_.pairs;
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_UNLISTED);
  store_.pairs = before;
  witness_last_change();
  EXPECT_EQ(reason_at_start(), wire::QUARANTINE_NONE);
}

TEST_F(StoreOfVersion9, LosesItsNotesIfItIsDeclaredACopy) {
  leave_life();
  begin_old_epoch();
  witness_last_change();
  EXPECT_EQ(reason_at_start(/*is_restored=*/true), wire::QUARANTINE_UNLISTED);
}

}  // namespace
}  // namespace steward::replica
