#include <gtest/gtest.h>

#include <random>
#include <tuple>

#include "service/audit/testing/audited_service_case.h"

namespace steward::audit {
namespace {

// The oldest updates are forgotten, which changes no label of those that are held.
class ForgettingTest : public AuditedServiceTest {
 protected:
  static constexpr std::uint64_t kMemoryBytes = 64 << 10;

  std::size_t state_bytes() {
    saved_.save(*service_);
    return saved_.bytes();
  }

  const accountability::Graph& graph() const { return service_->graph().graph(); }

  SavedState saved_;
};

TEST_F(ForgettingTest, MemoryIsBoundedAndLabelsAreThoseOfAWholeGraph) {
  service_ = make_service(100, kMemoryBytes);
  const auto whole = make_service(100);
  std::mt19937_64 random(3);
  std::vector<std::pair<Node, Node>> nodes;  // of each update, in both
  User* users[] = {&eve_, &ann_, &bob_};
  for (int i = 0; i < 6000; ++i) {
    // Everybody writes what he has read, and makes and deletes keys.
    User& user = *users[random() % 3];
    const Bytes key = "k" + std::to_string(random() % 40);
    const bool deletes = random() % 8 == 0;
    const Bytes command = deletes             ? kv_request({{"DEL", key}})
                          : random() % 2 == 0 ? kv_request({{"SET", key, "1"}})
                                              : kv_request({{"APPEND", key, "1"}});
    Request request;
    request.set_service(command);
    const Node node = apply(user.key, request.SerializeAsString()).written().update();
    Response same;
    const Bytes update = "x" + std::to_string(i);
    ASSERT_TRUE(
        same.ParseFromString(whole->apply_from({user.key, update}, request.SerializeAsString())));
    nodes.emplace_back(node, same.written().update());
    if (i % 50 == 20) {
      mark(MARK_HONEST_BAD, node);
      Request order;
      order.mutable_order()->mutable_mark()->set_kind(MARK_HONEST_BAD);
      order.mutable_order()->mutable_mark()->set_update(same.written().update());
      (void)whole->apply_from({kOperator, "", true}, order.SerializeAsString());
    }
  }
  EXPECT_GT(graph().horizon(), 5000U);
  EXPECT_LT(state_bytes(), 3 * kMemoryBytes);
  std::uint64_t suspect = 0;
  for (const auto& [node, in_whole_graph] : nodes) {
    if (node < graph().horizon()) continue;
    const Label expected = whole->graph().labels().label(in_whole_graph);
    EXPECT_EQ(label(node), expected) << node;
    suspect += expected == Label::kSuspect ? 1 : 0;
  }
  EXPECT_GT(suspect, 0U);
}

TEST_F(ForgettingTest, WhatReachesTooFarBackIsSaidToBeSo) {
  service_ = make_service(100, kMemoryBytes);
  run(eve_, {"SET", "old", "1"});
  const Node old = last_;
  while (graph().horizon() == 0) run(ann_, {"SET", "new", "1"});
  run(ann_, {"SET", "other", "1"});
  const Node blind = last_;
  read(bob_, "old");
  run(bob_, {"SET", "copy", "1"});
  const Node copy = last_;
  read(bob_, "never written");
  run(bob_, {"SET", "nothing", "1"});
  const Node nothing = last_;
  EXPECT_NE(mark(MARK_CORRUPT_UPDATE, old).error().find("is forgotten"), Bytes::npos);
  Question question;
  question.set_explain(old);
  EXPECT_NE(ask(question).error().find("is forgotten"), Bytes::npos);
  EXPECT_FALSE(overview().unbounded());

  EXPECT_FALSE(mark_client(eve_.key, 0).has_error());
  EXPECT_TRUE(overview().unbounded());
  EXPECT_EQ(label(copy), Label::kSuspect);
  EXPECT_EQ(label(nothing), Label::kSuspect);  // it may have been deleted by her
  EXPECT_EQ(label(blind), Label::kExposed);    // nobody knows any more what Ann has seen
  EXPECT_NE(regenerate(VIEW_CLEAN).error().find("are forgotten"), Bytes::npos);
  // Somebody has looked at the state.
  Order forgive;
  forgive.set_forgive(true);
  EXPECT_FALSE(order(forgive).has_error());
  EXPECT_EQ(label(copy), Label::kNotAffected);
  EXPECT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_EQ(read(bob_, "old", VIEW_CLEAN), "1");
}

// Whatever was forgotten meanwhile, and although that was all by whom the mark accused.
TEST_F(ForgettingTest, WithdrawnIsTheSameAsNeverMarked) {
  const auto live = [this](bool is_marked) {
    service_ = make_service(100, kMemoryBytes);
    eve_.provenance = ann_.provenance = {};
    Order withdrawal;
    withdrawal.mutable_withdraw()->set_kind(MARK_CLIENT_FROM);
    withdrawal.mutable_withdraw()->set_client(eve_.key);
    Request odd;  // rests on what does not exist
    odd.set_service(kv_request({{"SET", "odd", "1"}}));
    odd.add_any_of()->add_all_of()->set_update(1 << 30);
    (void)apply(eve_.key, odd.SerializeAsString());
    for (int i = 0; i < 2000; ++i) {
      if (is_marked && i % 800 == 0) {
        EXPECT_FALSE(mark_client(eve_.key, 0).has_error());
      }
      if (is_marked && i % 800 == 799) {
        EXPECT_FALSE(order(withdrawal).has_error());
      }
      run(eve_, {"APPEND", "k" + std::to_string(i % 7), "1"});
    }
    if (is_marked) {
      EXPECT_TRUE(overview().unbounded());
      EXPECT_FALSE(order(withdrawal).has_error());
    }
    for (const char* key : {"odd", "never written", "k1"}) {
      read(ann_, key);
      run(ann_, {"SET", "copy", "1"});
    }
    std::vector<Label> labels;
    for (Node node = graph().horizon(); node < graph().end(); ++node) labels.push_back(label(node));
    const Bytes refusal = regenerate(VIEW_CLEAN).error();
    EXPECT_FALSE(regenerate(VIEW_CLEAN_AND_SUSPECT).has_error());
    return std::tuple(labels, refusal, regenerated().digest());
  };
  const auto never = live(false);
  EXPECT_GT(graph().horizon(), 1000U);
  EXPECT_EQ(label(graph().end() - 3), Label::kSuspect);
  EXPECT_EQ(label(graph().end() - 2), Label::kExposed);  // Ann has read "odd"
  EXPECT_EQ(live(true), never);
}

TEST_F(ForgettingTest, WhatWasLeftOutAndForgottenCannotComeBack) {
  service_ = make_service(100, kMemoryBytes);
  run(eve_, {"SET", "plan", "1"});
  const Node plan = last_;
  EXPECT_FALSE(mark(MARK_HONEST_BAD, plan).has_error());
  EXPECT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_FALSE(adopt(regenerated()).has_error());
  while (graph().horizon() <= plan) run(ann_, {"SET", "new", "1"});
  EXPECT_FALSE(regenerate(VIEW_CLEAN).has_error());
  EXPECT_FALSE(withdraw(MARK_HONEST_BAD, plan).has_error());
  for (const View view : {VIEW_CLEAN, VIEW_CLEAN_AND_SUSPECT}) {
    EXPECT_NE(regenerate(view).error().find("are forgotten"), Bytes::npos);
  }
}

}  // namespace
}  // namespace steward::audit
