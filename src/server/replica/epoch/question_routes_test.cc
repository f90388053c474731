#include "server/replica/epoch/question_routes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "wire/limits.h"

namespace steward::replica {
namespace {

using epochs::Role;
using Route = QuestionRoutes::Route;

// A key begins with the name of its site.
const std::vector<epochs::Member> kMembers = {{{0, 0}, "a node 0", {}, "a", Role::kTrustedNode},
                                              {{0, 1}, "a node 1", {}, "a", Role::kTrustedNode},
                                              {{0, 2}, "a executor", {}, "a", Role::kExecutor},
                                              {{1, 0}, "b node 0", {}, "b", Role::kTrustedNode},
                                              {{1, 1}, "b node 1", {}, "b", Role::kTrustedNode},
                                              {{1, 2}, "b executor", {}, "b", Role::kExecutor},
                                              {{2, 0}, "c server", {}, "c", Role::kServer}};

const epochs::Member& member(const Bytes& key) {
  return *std::ranges::find(kMembers, key, &epochs::Member::key);
}

template <class Message>
Message along(const Route& route) {
  Message message;
  message.mutable_route()->Assign(route.begin(), route.end());
  return message;
}

struct Party {
  explicit Party(const Bytes& key, const OrderingConfig& ordering = {})
      : box(member(key).id, 2), routes(member(key), ordering, box) {
    routes.set_members(kMembers);
  }
  std::optional<QuestionRoutes::Asker> hear(const Bytes& from, const Route& route) {
    return routes.take(1, {along<wire::EpochRequest>(route), from});
  }

  step::Outbox box;
  QuestionRoutes routes;
};

const Route kAcross = {"a executor", "a node 0", "b node 0", "b executor"};

TEST(QuestionRoutes, UnansweredQuestionsTakeEveryPairOfRelaysAndAnsweredOnesKeepTheirs) {
  Party asker("a executor");
  const auto ask = [&asker] {
    asker.routes.ask(member("b executor"), {});
    const step::Question& sent = asker.box.output().questions.back();
    EXPECT_EQ(sent.member, sent.request.route(1));
    return Route(sent.request.route().begin(), sent.request.route().end());
  };
  EXPECT_EQ((std::set{ask(), ask(), ask(), ask()}).size(), 4U);
  const Route last = ask();
  EXPECT_EQ(asker.routes.take(last[1], along<wire::EpochReply>(last)), "b executor");
  EXPECT_EQ(ask(), last);
}

TEST(QuestionRoutes, OnlyItsOwnTrustedNodeSpeaksForAnExecutor) {
  Party server("c server");
  EXPECT_EQ(server.hear("a node 1", {"a executor", "a node 1", "c server"}).value().key,
            "a executor");
  EXPECT_FALSE(server.hear("b node 0", {"a executor", "b node 0", "c server"}));
  EXPECT_FALSE(server.hear("b node 0", {"a executor", "a node 1", "c server"}));
  EXPECT_FALSE(server.hear("a node 1", {"a node 0", "a node 1", "c server"}));
  EXPECT_FALSE(server.hear("a node 1", {"nobody", "a node 1", "c server"}));
  EXPECT_FALSE(server.routes.take("b node 0",
                                  along<wire::EpochReply>({"c server", "b node 0", "a executor"})));
  EXPECT_FALSE(server.routes.take("b node 0",
                                  along<wire::EpochReply>({"c server", "a node 0", "a executor"})));
  EXPECT_TRUE(server.box.output().questions.empty());
}

TEST(QuestionRoutes, ANodePassesOneAnswerForEachQuestion) {
  Party node("b node 0");
  const auto answers_passed = [&node] {
    EXPECT_FALSE(node.routes.take("b executor", along<wire::EpochReply>(kAcross)));
    return node.box.output().to_clients.size();
  };
  EXPECT_EQ(answers_passed(), 0U);
  EXPECT_FALSE(node.hear("a node 0", kAcross));
  EXPECT_EQ(node.box.output().questions.at(0).member, "b executor");
  EXPECT_EQ(answers_passed(), 1U);
  EXPECT_EQ(answers_passed(), 1U);
}

TEST(QuestionRoutes, ANodeBoundsWhatItsExecutorSendsToOtherSites) {
  OrderingConfig ordering;
  ordering.transfer_rate_bits_per_s = 8 << 10;
  Party node("a node 0", ordering);
  for (int i = 0; i < 10'000; ++i) (void)node.hear("a executor", kAcross);
  const std::size_t passed = node.box.output().questions.size();
  EXPECT_LT(passed, 1'000U);
  node.routes.on_timer();
  (void)node.hear("a executor", kAcross);
  EXPECT_EQ(node.box.output().questions.size(), passed + 1);

  const Route back(kAcross.rbegin(), kAcross.rend());
  auto large = along<wire::EpochReply>(back);
  large.mutable_part()->set_list(std::string(4 << 10, 'x'));
  for (int i = 0; i < 2; ++i) {
    (void)node.hear("b node 0", back);
    (void)node.routes.take("a executor", large);
  }
  EXPECT_EQ(node.box.output().to_clients.size(), 1U);
}

TEST(QuestionRoutes, AnswersOtherThanPartsAreSmallAndPayForNoQuestion) {
  Party node("a node 0");
  auto reply = along<wire::EpochReply>(kAcross);
  reply.set_cluster_file(std::string(500, 'x'));
  for (int i = 0; i < 10'000; ++i) {
    (void)node.hear("a executor", kAcross);
    (void)node.routes.take("b node 0", reply);
  }
  EXPECT_LT(node.box.output().questions.size(), 1'000U);

  Party source("b executor");
  reply.add_links();
  reply.mutable_page()->set_serial(1);
  source.routes.answer(source.hear("b node 0", kAcross).value(), reply);
  const wire::EpochReply& sent = source.box.output().to_clients.at(0).message.epoch_reply();
  EXPECT_TRUE(sent.links().empty() && !sent.has_page());
}

TEST(QuestionRoutes, AnotherSiteCannotAskAnExecutorWithoutBound) {
  Party node("a node 0");
  for (int i = 0; i < 10'000; ++i)
    (void)node.hear("c server", {"c server", "a node 0", "a executor"});
  EXPECT_LT(node.box.output().questions.size(), 1'000U);
}

TEST(QuestionRoutes, ANodeSendsNoFrameThatIsTooLargeForAGuest) {
  Party node("a node 0");
  auto request = along<wire::EpochRequest>(kAcross);
  request.mutable_part()->set_ranges(
      Bytes(limits::kMaxGuestFrameBytes - request.ByteSizeLong() - 8, 'x'));
  (void)node.routes.take(1, {request, "a executor"});
  EXPECT_TRUE(node.box.output().questions.empty());
}

// An unsafe change can list such an executor.
TEST(QuestionRoutes, AnExecutorWithoutTrustedNodesIsNotAsked) {
  Party server("c server");
  server.routes.set_members({member("c server"), member("a executor")});
  server.routes.ask(member("a executor"), {});
  EXPECT_TRUE(server.box.output().questions.empty());
}

}  // namespace
}  // namespace steward::replica
