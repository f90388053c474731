// A client of a site with trusted nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>

#include "client/client.h"
#include "client/cluster_options.h"
#include "client/timers.h"

namespace steward::client {
namespace {

// To the client, the executors are 0 to 2, and the trusted nodes are 3 to 5.
class TrustedSiteClient : public ::testing::Test {
 protected:
  TrustedSiteClient() {
    for (ServerIndex server = 0; server < 6; ++server) client_.connected(server, out_);
  }

  static ClusterConfig config() {
    ClusterConfig config;
    SiteConfig& site = config.sites.emplace_back();
    site.protocol = LocalProtocol::kTrusted;
    site.servers.resize(3);
    site.executors.resize(3);
    site.faults = site.executor_faults = 1;
    return config;
  }
  // A receipt is as long as the number that it proves.
  static Options options() {
    Options options = options_for(config(), 0);
    options.client = "key";
    options.read_receipt = [](ServerIndex, const Bytes& receipt) { return receipt.size(); };
    return options;
  }

  void submit() {
    client_.submit("write", 1, 60s, out_);
    ASSERT_TRUE(update_.ParseFromString(out_.to_sign.at(0).update));
    client_.update_signed(out_.to_sign[0].request, {}, out_);
  }
  void reply(ServerIndex from, wire::Outcome outcome = wire::OUTCOME_EXECUTED) {
    wire::ClientMessage message;
    wire::Reply& reply = *message.mutable_reply();
    reply.set_client("key");
    reply.set_session(update_.session());
    reply.set_timestamp(update_.timestamp());
    reply.set_outcome(outcome);
    if (outcome != wire::OUTCOME_EXECUTED) reply.set_executed_by(0);
    client_.received(from, message, out_);
  }
  void read(Sequence min_sequence = 0) { client_.query("read", min_sequence, 1, 60s, out_); }
  void answer(ServerIndex from, const Bytes& result, Sequence sequence, std::size_t proven = 50) {
    wire::ClientMessage message;
    wire::QueryReply& reply = *message.mutable_query_reply();
    reply.set_id(out_.sends.back().message.query().id());
    reply.set_result(result);
    reply.set_sequence(sequence);
    reply.set_receipt(Bytes(proven, 'r'));
    client_.received(from, message, out_);
  }
  void time_out() { client_.timer_fired(timer_of(1, TimerKind::kRetry), out_); }
  void disagree_for_a_round() {
    answer(0, "true", 5);
    answer(1, "a lie", 5);
    time_out();
  }
  ServerList receivers() const { return out_.sends.back().to; }
  std::ptrdiff_t inquiries() const {
    return std::ranges::count_if(out_.sends,
                                 [](const Send& one) { return one.message.has_inquiry(); });
  }

  Client client_{options()};
  Output out_;
  wire::Update update_;
};

TEST_F(TrustedSiteClient, NumbersTheExecutorsFirst) {
  EXPECT_EQ(servers_for(config(), 0),
            (std::vector<ServerId>{{0, 3}, {0, 4}, {0, 5}, {0, 0}, {0, 1}, {0, 2}}));
}

TEST_F(TrustedSiteClient, AnUpdateGoesToANodeAndOnlyExecutorsAnswerIt) {
  submit();
  ASSERT_EQ(receivers().size(), 1U);
  EXPECT_GE(receivers()[0], 3U);
  for (const ServerIndex from : {3U, 4U, 5U, 0U}) reply(from);
  EXPECT_TRUE(out_.completions.empty());
  reply(2);
  EXPECT_EQ(out_.completions.size(), 1U);
}

TEST_F(TrustedSiteClient, EveryoneIsAskedAboutALateUpdate) {
  submit();
  time_out();
  EXPECT_EQ(inquiries(), 6);
}

TEST_F(TrustedSiteClient, AnUpdateThatOnlyExecutorsHaveGoesToTheFirstNodeThatReturns) {
  for (const ServerIndex node : {3U, 4U, 5U}) client_.disconnected(node, out_);
  submit();
  client_.connected(4, out_);
  EXPECT_EQ(receivers(), ServerList{4});
}

TEST_F(TrustedSiteClient, ARefusalOfANodeMakesItAskTheExecutors) {
  submit();
  const ServerIndex node = receivers().at(0);
  reply(0, wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(out_.sends.size(), 1U);
  reply(node, wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(inquiries(), 4);
  EXPECT_EQ(out_.to_sign.size(), 1U);
  reply(1, wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(out_.to_sign.size(), 2U);
}

TEST_F(TrustedSiteClient, GivesUpWhenOnlyOneCorrectExecutorAnsweredBeforeTheSessionExpired) {
  submit();
  reply(0);
  reply(0, wire::OUTCOME_SESSION_EXPIRED);
  reply(1, wire::OUTCOME_SESSION_EXPIRED);
  EXPECT_EQ(out_.to_sign.size(), 1U);
  time_out();
  EXPECT_TRUE(out_.completions.empty()) << "The third executor may confirm the result.";
  time_out();
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(out_.completions[0].result.error().code, ErrorCode::kUnknown);
}

TEST_F(TrustedSiteClient, AnOrderedReadWaitsEverLongerForASlowExecutor) {
  client_.order_read("read", 1, 60s, out_);
  for (const int periods : {1, 2, 4}) {
    const SignRequest attempt = std::exchange(out_.to_sign, {}).at(0);
    ASSERT_TRUE(update_.ParseFromString(attempt.update));
    client_.update_signed(attempt.request, {}, out_);
    reply(0);
    reply(1, wire::OUTCOME_RESULT_GONE);
    for (int i = 0; i < periods; ++i) {
      reply(0, wire::OUTCOME_RESULT_GONE);
      EXPECT_TRUE(out_.to_sign.empty()) << periods;
      time_out();
    }
    reply(0, wire::OUTCOME_RESULT_GONE);
    ASSERT_EQ(out_.to_sign.size(), 1U) << periods;
  }
}

TEST_F(TrustedSiteClient, AReadNeedsTwoExecutorsAndCountsAsTheNewerOfTheirStates) {
  read();
  EXPECT_EQ(receivers(), (ServerList{0, 1, 2}));
  answer(3, "x", 7);
  answer(0, "x", 7);
  EXPECT_TRUE(out_.completions.empty());
  answer(1, "x", 2);
  EXPECT_EQ(out_.completions.at(0).sequence, 7U);
}

TEST_F(TrustedSiteClient, AnOlderStateDoesNotCount) {
  read(7);
  answer(0, "old", 6);
  answer(1, "old", 7);
  EXPECT_TRUE(out_.completions.empty());
}

TEST_F(TrustedSiteClient, AnExecutorCannotInventASequenceNumber) {
  read();
  answer(0, "x", 1000, 7);
  answer(1, "x", 7, 7);
  EXPECT_TRUE(out_.completions.empty());
  answer(2, "x", 6, 6);
  EXPECT_EQ(out_.completions.at(0).sequence, 7U);
}

TEST_F(TrustedSiteClient, AReadIsOrderedIfTheExecutorsKeepDisagreeing) {
  read();
  disagree_for_a_round();
  disagree_for_a_round();
  EXPECT_EQ(out_.to_sign.size(), 1U);
}

TEST_F(TrustedSiteClient, AReadWaitsForALaggingExecutorWhileNoNodeCouldOrderIt) {
  for (const ServerIndex node : {3U, 4U, 5U}) client_.disconnected(node, out_);
  read();
  for (int round = 0; round < 5; ++round) disagree_for_a_round();
  EXPECT_TRUE(out_.to_sign.empty());
  answer(0, "true", 5);
  answer(1, "a lie", 5);
  EXPECT_EQ(out_.timers.back().after, options().query_timeout);
  answer(2, "true", 5);
  ASSERT_EQ(out_.completions.size(), 1U);
  EXPECT_EQ(*out_.completions[0].result, "true");
}

}  // namespace
}  // namespace steward::client
