#include <gtest/gtest.h>

#include <random>

#include "service/audit/testing/audited_service_case.h"
#include "wire/limits.h"

namespace steward::audit {
namespace {

class SharesTest : public AuditedServiceTest {
 protected:
  static constexpr std::uint64_t kMemoryBytes = 2 << 20;

  SharesTest() { service_ = make(); }

  static std::unique_ptr<AuditedService> make(Rules rules = Rules::newest()) {
    return make_service(1000, kMemoryBytes, rules);
  }

  // Several times what the history holds.
  void flood(User& user, int updates = 200) {
    for (int i = 0; i < updates; ++i)
      ASSERT_EQ(run(user, {"SET", "large", Bytes(10'000, 'x')}), "OK");
  }

  void use_up_names() {
    for (std::size_t i = 0; i < limits::kMaxUsersPerClient + 5; ++i) {
      eve_.name = "user" + std::to_string(i);
      run(eve_, {"SET", "k", "1"});
    }
  }

  void restart() {
    saved_.save(*service_);
    service_ = make();
    ASSERT_TRUE(saved_.load_into(*service_));
  }

  Node intrude() {
    run(ann_, {"SET", "plan", "stay"});
    run(eve_, {"SET", "before", "honest"});
    run(eve_, {"SET", "plan", "go"});
    const Node first = last_;
    read(bob_, "plan");
    run(bob_, {"SET", "copy", "go"});
    for (int i = 0; i < 5; ++i) {
      flood(eve_);
      run(ann_, {"INCR", "count"});
    }
    return first;
  }

  void expect_repair() {
    // The second time from the base that the first has left.
    for (int time = 0; time < 2; ++time) {
      ASSERT_EQ(regenerate(VIEW_CLEAN).error(), "");
      ASSERT_EQ(adopt(regenerated()).error(), "");
      EXPECT_EQ(read(ann_, "plan"), "stay");
      EXPECT_EQ(read(ann_, "before"), "honest");
      EXPECT_EQ(read(ann_, "copy"), "nil");
      EXPECT_EQ(read(ann_, "count"), "5");
    }
    EXPECT_EQ(service_->account()->clients_out_of_history, 0U);
  }

  SavedState saved_;
};

TEST_F(SharesTest, AFloodDoesNotHideItsBeginning) {
  flood(bob_);  // a busy gateway had the reserve
  const Node first = intrude();
  EXPECT_GT(service_->base(), first);
  EXPECT_EQ(service_->account()->clients_out_of_history, 1U);
  EXPECT_EQ(service_->account()->updates_before_history, service_->base());
  SavedState pages;
  pages.save(*service_);
  EXPECT_LT(pages.bytes(), kMemoryBytes / 3);
  EXPECT_EQ(mark_client(eve_.key, first).answer().overview().no_clean_state(), "");
  expect_repair();
}

TEST_F(SharesTest, NorThatOfOneUserOfAGateway) {
  eve_ = {ann_.key, {}, "eve"};
  mark_client(eve_.key + "eve", intrude());
  expect_repair();
}

TEST_F(SharesTest, NorOfAUserOfTheOnlyBusyGateway) {
  for (const auto& [honest, intruder] : {std::pair("", "eve"), {"app", "eve"}, {"app", ""}}) {
    service_ = make();
    saved_ = SavedState();
    ann_ = bob_ = {ann_.key, {}, honest};
    eve_ = {ann_.key, {}, intruder};
    run(eve_, {"SET", "long ago", "1"});
    bob_.name = "bob";  // he reads taint, which would expose all that Ann counts under one name
    flood(ann_);
    EXPECT_EQ(mark(MARK_CORRUPT_UPDATE, intrude()).answer().overview().no_clean_state(), "");
    ASSERT_EQ(regenerate(VIEW_CLEAN).error(), "");
    restart();
    EXPECT_TRUE(regenerated().from_reserve());
    expect_repair();
    EXPECT_EQ(read(ann_, "large").size(), 10'000U);
    regenerate(VIEW_CLEAN);
    EXPECT_FALSE(regenerated().from_reserve());
  }
}

TEST_F(SharesTest, NobodyIsAdvisedToDropWhatWasHonestBefore) {
  flood(eve_);
  const Node first = intrude();
  const Bytes said = mark_client(eve_.key, first).answer().overview().no_clean_state();
  EXPECT_NE(said.find("would have to be left out"), Bytes::npos);
  EXPECT_EQ(said.find("corrupt:"), Bytes::npos);
  EXPECT_GT(service_->account()->updates_before_history, first);
}

TEST_F(SharesTest, NorOfManyNamesAndSmallUpdates) {
  const Node first = intrude();
  for (int i = 0; i < 5000; ++i) {
    eve_.name = std::to_string(i / 1200);
    run(eve_, {"SET", "small", "1"});
  }
  mark_client(eve_.key, first);
  ASSERT_EQ(regenerate(VIEW_CLEAN).error(), "");
  (void)overview();
  EXPECT_EQ(regenerated().excluded(), 6002U);
  EXPECT_EQ(read(ann_, "plan", VIEW_CLEAN), "stay");
}

TEST_F(SharesTest, OlderRulesHaveNoReserve) {
  service_ = make(Rules(2));
  EXPECT_EQ(mark_client(eve_.key, intrude()).answer().overview().no_clean_state(), "");
  EXPECT_NE(regenerate(VIEW_CLEAN).error().find("would have to be left out"), Bytes::npos);
}

TEST_F(SharesTest, WhatIsNotKeptIsNeverLostInSilence) {
  const Node first = intrude();
  const Bytes said = mark(MARK_HONEST_BAD, first).answer().overview().no_clean_state();
  EXPECT_NE(said.find("drop all its 998 updates"), Bytes::npos) << said;
  EXPECT_EQ(regenerate(VIEW_CLEAN).error(), "ERR " + said);
  flood(ann_);  // others do push it out
  EXPECT_NE(mark_client(eve_.key, first).answer().overview().no_clean_state(), "");
  EXPECT_TRUE(regenerate(VIEW_CLEAN).has_error());
}

// Floods of changing clients, until the graph has forgotten much.
TEST_F(SharesTest, PagesFollowFromTheOrderAlone) {
  auto restarted = make();
  const auto lagging = make();
  SavedState pages;
  SavedState others;
  const auto both = [&](const Bytes& key, const Request& request) {
    const Bytes payload = request.SerializeAsString();
    const Bytes result = service_->apply_from({key, payload, key == kOperator}, payload);
    EXPECT_EQ(restarted->apply_from({key, payload, key == kOperator}, payload), result);
  };
  std::mt19937_64 random(7);
  int adopted = 0;
  for (int round = 0; round < 60; ++round) {
    const Bytes heavy(32, static_cast<char>('A' + round / 10));
    Request request;
    request.set_user(std::to_string(round / 3));
    for (int i = 0; i < 500; ++i) {
      const bool own = random() % (round < 20 ? 8 : 100) != 0;
      const Bytes key = (own ? heavy : ann_.key) + std::to_string(random() % 9);
      request.set_service(kv_request({{"SET", key, Bytes(random() % 900, 'x')}}));
      both(own ? heavy : ann_.key, request);
    }
    if (round % 20 == 4 && round > 20) {
      request.mutable_order()->mutable_mark()->set_kind(MARK_CLIENT_FROM);
      request.mutable_order()->mutable_mark()->set_client(heavy);
      both(kOperator, request);
      request.mutable_order()->set_regenerate(VIEW_CLEAN);
      both(kOperator, request);
    }
    const PageChanges differences = pages.save(*service_);
    others.save(*restarted);
    ASSERT_TRUE(pages == others) << round;
    restarted = make();
    ASSERT_TRUE(others.load_into(*restarted));
    ASSERT_TRUE((round > 0 && pages.load_changes_into(*lagging, differences)) ||
                pages.load_into(*lagging));
    EXPECT_EQ(lagging->account()->updates_before_history,
              service_->account()->updates_before_history);
    if (overview().regenerated().empty()) continue;
    Adoption& adoption = *request.mutable_order()->mutable_adopt();
    adoption.set_view(VIEW_CLEAN);
    adoption.set_upto(regenerated().upto());
    adoption.set_digest(regenerated().digest());
    both(kOperator, request);
    EXPECT_EQ(read(bob_, heavy + "1"), "nil");
    ++adopted;
  }
  EXPECT_GT(adopted, 0);
  EXPECT_GT(overview().first(), 0U);
}

TEST_F(SharesTest, TheReserveDoesNotHoldUpForgetting) {
  for (int i = 0; i < 30'000; ++i) ASSERT_EQ(run(eve_, {"SET", "k", "1"}), "OK");
  EXPECT_GT(overview().first(), 7000U);
  EXPECT_NE(mark_client(eve_.key, 0).answer().overview().no_clean_state(), "");
}

TEST_F(SharesTest, AUserWhoIsNotToldApartCannotBeMarked) {
  EXPECT_FALSE(mark_client(eve_.key + "expected", 0).has_error());
  EXPECT_TRUE(mark_client(eve_.key + "no name", 0).has_error());
  restart();
  use_up_names();
  restart();
  EXPECT_FALSE(mark_client(eve_.key + "expected", 0).has_error());
  EXPECT_EQ(service_->account()->clients_out_of_names, 1U);
  EXPECT_NE(mark_client(eve_.key + eve_.name, 0).error().find("not told apart"), Bytes::npos);
  EXPECT_EQ(service_->take_order(), "mark client:" + to_hex(eve_.key) + "/user1004@0 (refused)");
  EXPECT_EQ(mark_client(eve_.key + "user7", 0).answer().overview().corrupt(), 1U);
  EXPECT_FALSE(mark_client(ann_.key + "anybody", 0).has_error());
  eve_.name = "expected";
  run(eve_, {"SET", "k", "1"});
  EXPECT_EQ(label(last_), Label::kCorrupt);
}

TEST_F(SharesTest, AMarkOfOlderRulesKeepsNoName) {
  service_ = make(Rules(2));
  use_up_names();
  EXPECT_FALSE(mark_client(eve_.key + eve_.name, 0).has_error());
  follow_rules(*service_, Rules::newest(), Rules(2));
  run(eve_, {"SET", "k", "2"});
  EXPECT_NE(mark_client(eve_.key + eve_.name, 0).error().find("not told apart"), Bytes::npos);
}

TEST_F(SharesTest, AMarkOnAKeyConcernsANameThatWasKept) {
  mark_client(eve_.key, 0);
  eve_.name = "eve";
  Order back;
  *back.mutable_withdraw() = mark_client(eve_.key + "eve", 0).answer().overview().marks(1);
  ASSERT_FALSE(order(back).has_error());
  run(eve_, {"SET", "k", "1"});
  EXPECT_EQ(label(last_), Label::kCorrupt);
}

}  // namespace
}  // namespace steward::audit
