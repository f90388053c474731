#include "client/connect/server_poll.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <system_error>

#include "net/test_cluster.h"

namespace steward::connect {
namespace {

constexpr Duration kLongWait = 20s;

// Server 0.0 runs, and server 0.1 runs only if a test starts it.
class ServerPollTest : public ::testing::Test {
 protected:
  static wire::ClientMessage question() {
    wire::ClientMessage message;
    message.mutable_status_request()->set_id(1);
    return message;
  }
  static wire::ClientMessage status(std::uint32_t epoch, std::size_t padding = 0) {
    wire::ClientMessage message;
    message.mutable_status_reply()->set_epoch(epoch);
    message.mutable_status_reply()->set_site_key_scheme(Bytes(padding, 'x'));
    return message;
  }
  static void reply(net::TestServer& server, const wire::ClientMessage& message) {
    server.links().send_client(*server.clients().rbegin(), message.SerializeAsString());
  }

  void open(const PollOptions& options, const ServerPoll::Members& kept) {
    poll_.emplace(*crypto::Ed25519Signer::from_seed(cluster_.client_seed).value(), options);
    ASSERT_TRUE(poll_->keep_connected(kept).ok());
  }
  void send(const ServerPoll::Members& members) {
    poll_->send(members, question(), [](const epochs::Member&, const wire::ClientMessage& message) {
      return message.has_status_reply();
    });
  }
  bool serves_until(const std::function<bool()>& condition) {
    return net::eventually([&] {
      poll_->wait(ServerPoll::Clock::now(), [] { return true; });
      return condition();
    });
  }
  bool is_asked(const net::TestServer& server, std::size_t times) {
    return serves_until([&] { return server.client_frames().size() == times; });
  }
  bool hears_all() {
    return serves_until([this] { return poll_->has_heard_all(); });
  }
  std::uint32_t epoch_of(const epochs::Member& member) const {
    return poll_->peer(member).answer.value_or(status(0)).status_reply().epoch();
  }
  // The first server answers on another thread, because ask() blocks.
  ServerPoll::Answers ask_both(std::uint32_t round) {
    [[maybe_unused]] const auto answering = std::async(std::launch::async, [this, round] {
      if (net::eventually([&] { return server_.client_frames().size() == round; })) {
        reply(server_, status(round));
      }
    });
    return poll_->ask({first_, second_}, question(), kLongWait);
  }

  const net::TestCluster cluster_{{2}};
  const epochs::Member first_ = epochs::member_of(cluster_.config, cluster_.directory, {0, 0});
  const epochs::Member second_ = epochs::member_of(cluster_.config, cluster_.directory, {0, 1});
  net::TestServer server_{cluster_.options({0, 0})};
  std::optional<ServerPoll> poll_;
};

TEST_F(ServerPollTest, AskReturnsTheAnswersOfThoseThatRunAndReusesItsConnection) {
  open({}, {});
  for (std::uint32_t round = 1; round <= 3; ++round) {
    const ServerPoll::Answers answers = ask_both(round);
    ASSERT_EQ(answers.size(), 1U);
    EXPECT_EQ(answers.at(first_.key).status_reply().epoch(), round);
  }
  EXPECT_EQ(server_.clients().size(), 1U);
  EXPECT_EQ(server_.clients_closed(), 0);
}

TEST_F(ServerPollTest, TheLinksForAnEarlierRequestAreNoAnswer) {
  open({}, {});
  [[maybe_unused]] const auto answering = std::async(std::launch::async, [this] {
    if (!net::eventually([this] { return !server_.client_frames().empty(); })) return;
    for (const std::uint32_t first_link : {0U, 1U}) {
      wire::ClientMessage message;
      message.mutable_epoch_reply()->set_first_link(first_link);
      message.mutable_epoch_reply()->add_links();
      reply(server_, message);
    }
  });
  wire::EpochRequest request;
  request.set_epoch(1);
  const auto replies = poll_->ask({first_}, request, kLongWait);
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies.at(first_.key).first_link(), 1U);
}

TEST_F(ServerPollTest, ASilentServerHasNeitherAnswerNorFailureAndAnAbsentOneHasItsReason) {
  open({}, {first_, second_});
  send({first_, second_});
  ASSERT_TRUE(is_asked(server_, 1));
  ASSERT_TRUE(serves_until([this] { return poll_->peer(second_).failure.has_value(); }));
  EXPECT_EQ(poll_->peer(second_).first_failure,
            std::make_error_code(std::errc::connection_refused).message());
  EXPECT_FALSE(poll_->peer(first_).answer || poll_->peer(first_).first_failure);
  EXPECT_FALSE(poll_->has_heard_all() || poll_->has_heard_reachable());
  reply(server_, status(1));
  EXPECT_TRUE(hears_all());
  EXPECT_TRUE(poll_->has_heard_reachable());
}

TEST_F(ServerPollTest, OnlyTheFirstAnswerThatFitsTheFilterAndTheLimitCounts) {
  open({.max_answer_bytes = 100}, {first_});
  send({first_});
  ASSERT_TRUE(is_asked(server_, 1));
  for (const auto& message : {question(), status(1, 100), status(2), status(3)}) {
    reply(server_, message);
  }
  ASSERT_TRUE(hears_all());
  server_.links().close_client(*server_.clients().begin());
  ASSERT_TRUE(serves_until([this] { return poll_->peer(first_).first_failure.has_value(); }));
  EXPECT_EQ(epoch_of(first_), 2U);
  send({first_});
  EXPECT_FALSE(poll_->peer(first_).answer);
}

TEST_F(ServerPollTest, AKeptServerThatStartsLateGetsOnlyTheOpenQuestion) {
  open({}, {second_});
  for (int i = 0; i < 3; ++i) send({second_});
  ASSERT_TRUE(hears_all());
  net::TestServer late(cluster_.options({0, 1}));
  ASSERT_TRUE(is_asked(late, 1));
  EXPECT_TRUE(poll_->has_heard_all());
  EXPECT_FALSE(poll_->has_heard_reachable());
  reply(late, status(4));
  ASSERT_TRUE(serves_until([this] { return epoch_of(second_) == 4; }));
  EXPECT_EQ(late.client_frames().size(), 1U);
}

TEST_F(ServerPollTest, TheLastAnswerOutlivesItsQuestionButNotItsConnection) {
  open({.keeps_last_answer = true}, {first_});
  send({first_});
  ASSERT_TRUE(is_asked(server_, 1));
  reply(server_, status(1));
  ASSERT_TRUE(hears_all());
  send({first_});
  ASSERT_TRUE(is_asked(server_, 2));
  EXPECT_EQ(epoch_of(first_), 1U);
  reply(server_, status(2));
  ASSERT_TRUE(hears_all());
  EXPECT_EQ(epoch_of(first_), 2U);
  EXPECT_EQ(server_.clients_closed(), 0);
  server_.links().close_client(*server_.clients().begin());
  ASSERT_TRUE(is_asked(server_, 3));
  EXPECT_FALSE(poll_->peer(first_).answer);
}

TEST_F(ServerPollTest, AServersKeyAsksAsAGuest) {
  const auto key = crypto::Ed25519Signer::from_seed(net::TestCluster::seed({0, 1}));
  server_.links().admit_guests({second_.key});
  poll_.emplace(*key.value(), PollOptions{.is_guest = true});
  send({first_});
  ASSERT_TRUE(is_asked(server_, 1));
  EXPECT_TRUE(server_.client_keys().contains(second_.key));
}

}  // namespace
}  // namespace steward::connect
