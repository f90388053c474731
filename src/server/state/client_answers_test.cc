#include "server/state/client_answers.h"

#include <gtest/gtest.h>

#include "server/state/page_keys.h"
#include "server/state/testing/kv_state.h"

namespace steward::state {
namespace {

class HeldReads : public ::testing::Test {
 protected:
  HeldReads() { state_.set("key", Bytes(9000, 'v')); }

  wire::Query read_of_key(bool is_linearizable) const {
    wire::Query query;
    query.set_client(Bytes(testing::KvState::kOperator));
    query.set_payload(state_.request({"GET", "key"}, false));
    query.set_linearizable(is_linearizable);
    return query;
  }
  void end_epoch() {
    wire::ChangePage change;
    change.set_serial(1);
    change.set_ended_at(state_.execution.executed());
    state_.execution.pages().flush();
    state_.pages.apply({{0, change.SerializeAsString()}}, kChangePage);
    ASSERT_TRUE(state_.execution.pages().load());
    ASSERT_TRUE(state_.execution.has_ended());
  }
  void fire_timers(ClientAnswers& answers) {
    for (const step::TimerChange& change : std::exchange(box_.output().timers, {})) {
      answers.on_timer(change.timer - step::timer_id(step::TimerClass::kReads));
    }
  }
  std::vector<step::ToClient> take_answers() { return std::exchange(box_.output().to_clients, {}); }

  // One read waits for the batch that begins a restore, and another comes after that batch.
  std::size_t answers_during_restore(std::shared_ptr<const crypto::KeyDirectory> keys) {
    PageSet pages;
    Execution execution(state_.make_service(), pages, std::move(keys));
    ClientAnswers answers(execution, box_);
    wire::Query query = read_of_key(false);
    query.set_min_sequence(1);
    answers.read(1, query);
    wire::Update update;
    update.set_restores(true);
    update.set_payload(state_.steps().front().SerializeAsString());
    execution.execute(1, wire::make_batch({state_.next_item(update)}));
    EXPECT_TRUE(execution.is_restoring());
    answers.schedule_waiting();
    fire_timers(answers);
    answers.read(1, query);
    return take_answers().size();
  }

  testing::KvState state_{1};
  step::Outbox box_{{0, 0}, 1};
  ClientAnswers answers_{state_.execution, box_, /*epoch=*/7};
};

TEST_F(HeldReads, AQuorumReadWaitsForItsHorizonAndNamesTheEpoch) {
  answers_.read(1, read_of_key(true), 2);
  answers_.on_executed_batches(1);
  fire_timers(answers_);
  EXPECT_TRUE(take_answers().empty());
  answers_.on_executed_batches(2);
  fire_timers(answers_);
  const auto told = take_answers();
  ASSERT_EQ(told.size(), 1U);
  EXPECT_TRUE(told[0].message.query_reply().linearizable());
  EXPECT_EQ(told[0].message.query_reply().epoch(), 7U);
}

TEST_F(HeldReads, NoQuorumReadIsAnsweredAfterTheEndOfTheEpoch) {
  answers_.read(1, read_of_key(true), 1);
  ASSERT_NO_FATAL_FAILURE(end_epoch());
  answers_.on_executed_batches(1);
  fire_timers(answers_);
  EXPECT_TRUE(take_answers().empty()) << "The read came before the end.";
  answers_.read(1, read_of_key(true), 1);
  EXPECT_TRUE(take_answers().empty()) << "The read came after the end.";
  answers_.read(1, read_of_key(false));
  const auto told = take_answers();
  ASSERT_EQ(told.size(), 1U);
  EXPECT_FALSE(told[0].message.query_reply().linearizable());
}

TEST_F(HeldReads, ARestoreHoldsThemBackUnlessAnySiteHasExecutors) {
  EXPECT_EQ(answers_during_restore(testing::KvState::make_keys()), 0U);
  auto keys = std::make_shared<crypto::KeyDirectory>(*testing::KvState::make_keys());
  keys->sites.resize(2);
  keys->sites[1].executors = {"an executor of another site"};
  EXPECT_EQ(answers_during_restore(keys), 2U);
}

}  // namespace
}  // namespace steward::state
