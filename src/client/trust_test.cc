#include "client/trust.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "client/client.h"

namespace steward::client {
namespace {

// Servers 0 to 3 are a PBFT site, 4 to 6 a Paxos site, and 7 and 8 are single. One site may lie.
Trust mixed_sites() { return Trust({{4, {2, 3}}, {3, {1, 1}}, {1, {}}, {1, {}}}, {2, 3}); }

Answer read_at(Sequence sequence) { return {sequence, wire::OUTCOME_EXECUTED, "value"}; }

TEST(Trust, NoSiteIsBelievedAlone) {
  EXPECT_FALSE(mixed_sites().include_correct({0, 1, 2, 3}));
  EXPECT_FALSE(mixed_sites().include_correct({4, 5, 6}));
  EXPECT_TRUE(mixed_sites().include_correct({7, 8}));
}

TEST(Trust, AByzantineServerOfACorrectSiteDoesNotConfirmAByzantineSite) {
  EXPECT_FALSE(mixed_sites().include_correct({3, 4, 5, 6}));
  EXPECT_TRUE(mixed_sites().include_correct({2, 3, 4}));
}

TEST(Trust, AQuorumNeedsAQuorumInEachOfItsSites) {
  EXPECT_FALSE(mixed_sites().are_quorum({0, 1, 4, 7}));
  EXPECT_TRUE(mixed_sites().are_quorum({0, 1, 2, 4, 7}));
  EXPECT_FALSE(mixed_sites().are_majority({0, 1, 2, 4, 7}));
  EXPECT_TRUE(mixed_sites().are_majority({4, 5, 7, 8}));
}

TEST(Trust, TheFewestServersAreThoseOfTheFirstSites) {
  EXPECT_EQ(mixed_sites().fewest({8, 6, 5, 3, 1, 0}), (ServerList{0, 1, 5}));
  EXPECT_EQ(mixed_sites().fewest({0, 7, 8}), (ServerList{7, 8}));
}

TEST(Trust, AByzantineSiteCannotRaiseANumber) {
  EXPECT_EQ(believe_number({{0, 900}, {1, 900}, {2, 900}, {7, 5}, {8, 7}}, mixed_sites()), 7U);
  EXPECT_EQ(believe_number({{0, 900}, {1, 900}, {2, 900}}, mixed_sites()), 0U);
}

TEST(Trust, AByzantineSiteCannotMoveTheSequenceOfARead) {
  const auto sequence_with = [](Sequence claimed) {
    const Answers answers{{0, read_at(claimed)},
                          {1, read_at(claimed)},
                          {2, read_at(claimed)},
                          {7, read_at(10)},
                          {8, read_at(12)}};
    return believe_query(answers, mixed_sites(), 0).value_or(Answer()).sequence;
  };
  EXPECT_EQ(sequence_with(1), 10U);
  EXPECT_EQ(sequence_with(1'000'000), 12U);
}

// Four sites of four servers, and a client that is connected to all of them.
class AllSites : public testing::Test {
 protected:
  AllSites() {
    for (ServerIndex server = 0; server < 16; ++server) client_.connected(server, out_);
  }
  // The site that has got the update.
  ServerIndex submit(std::size_t bytes = 1) {
    client_.submit(Bytes(bytes, 'u'), 1, 600s, out_);
    client_.update_signed(out_.to_sign.back().request, {}, out_);
    return receiver() / 4;
  }
  ServerIndex receiver() const {
    return std::ranges::find_last_if(out_.sends, [](const Send& one) { return one.update != 0; })
        .front()
        .to.front();
  }

  Client client_{{.client = "key",
                  .trust = Trust(std::vector<SiteTrust>(4, {4, {2, 3}}), {2, 3}),
                  .origin = {}}};
  Output out_;
};

TEST_F(AllSites, ASiteWhoseServersLeaveWithUpdatesIsAvoidedForAWhile) {
  EXPECT_EQ(submit(), 0U);
  client_.disconnected(receiver(), out_);
  for (ServerIndex server = 0; server < 4; ++server) client_.connected(server, out_);
  EXPECT_EQ(submit(), 0U) << "One server may be faulty in a correct site.";
  client_.disconnected(receiver(), out_);
  EXPECT_NE(submit(), 0U);
  const auto forgives = std::ranges::find(out_.timers, 4s, &TimerChange::after);
  ASSERT_NE(forgives, out_.timers.end());
  client_.timer_fired(forgives->timer, out_);
  EXPECT_EQ(submit(), 0U);
}

TEST_F(AllSites, ASiteThatFailsAgainIsAvoidedForLonger) {
  static constexpr TimerId kForgiveTimer = ~TimerId{0};
  const auto fail_until_avoided = [this] {
    out_ = {};
    while (submit() == 0) {
      const ServerIndex server = receiver();
      client_.disconnected(server, out_);
      client_.connected(server, out_);
    }
    const auto period = std::ranges::find(out_.timers, kForgiveTimer, &TimerChange::timer)->after;
    client_.timer_fired(kForgiveTimer, out_);
    return period;
  };
  for (const Duration period : {4s, 8s, 16s, 32s, 64s, 128s, 256s, 256s}) {
    EXPECT_EQ(fail_until_avoided(), period);
  }
  client_.timer_fired(kForgiveTimer, out_);
  EXPECT_EQ(fail_until_avoided(), 4s);
}

TEST_F(AllSites, AfterAnOutageOneServerGetsACopy) {
  submit(100'000);
  for (ServerIndex server = 0; server < 16; ++server) client_.disconnected(server, out_);
  out_ = {};
  for (ServerIndex server = 0; server < 16; ++server) client_.connected(server, out_);
  EXPECT_EQ(std::ranges::count(out_.sends, 1U, &Send::update), 1);
}

}  // namespace
}  // namespace steward::client
