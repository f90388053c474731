#include <gtest/gtest.h>

#include "client/client.h"
#include "client/timers.h"

namespace steward::client {
namespace {

class SignalWatchTest : public testing::Test {
 protected:
  SignalWatchTest() {
    for (ServerIndex server = 0; server < 4; ++server) client_.connected(server, out_);
  }

  static Options four_servers() {
    Options options;
    options.trust = Trust({SiteTrust{4, {2, 3}}});
    return options;
  }
  void await(std::uint64_t at_least) {
    out_ = {};
    client_.await_signal({wire::Signal::kMessages, at_least}, 1, out_);
  }
  void hear(ServerIndex server, std::uint64_t value) {
    wire::ClientMessage message;
    message.mutable_query_reply()->set_id(wire::SignalWait{wire::Signal::kMessages, 0}.id());
    message.mutable_query_reply()->set_sequence(10 * value);
    if (value > 0) message.mutable_query_reply()->set_result(wire::encode_signal(value));
    client_.received(server, message, out_);
  }
  std::uint64_t result() const { return wire::decode_signal(*out_.completions.at(0).result); }

  Client client_{four_servers()};
  Output out_;
};

TEST_F(SignalWatchTest, OneServerNeitherRaisesNorHoldsBackASignal) {
  await(5);
  hear(0, 1000);
  hear(1, 0);
  EXPECT_TRUE(out_.completions.empty());
  hear(2, 6);
  EXPECT_EQ(result(), 6U);
  EXPECT_EQ(out_.completions.at(0).sequence, 60U);
}

TEST_F(SignalWatchTest, ZeroNeedsAQuorum) {
  await(0);
  hear(0, 0);
  hear(1, 3);
  EXPECT_TRUE(out_.completions.empty());
  hear(2, 3);
  EXPECT_EQ(result(), 3U);
}

TEST_F(SignalWatchTest, ServersThatAnswerAtOnceAreAskedOnceInEachPeriod) {
  await(1);
  client_.timer_fired(kSignalTimer, out_);
  EXPECT_FALSE(out_.completions.at(0).result.ok());
  await(1);
  for (ServerIndex server = 0; server < 4; ++server) hear(server, 0);
  ASSERT_EQ(out_.sends.size(), 1U);
  EXPECT_EQ(out_.sends[0].to.size(), 4U);
  client_.disconnected(2, out_);
  client_.connected(2, out_);
  EXPECT_EQ(out_.sends.at(1).to, ServerList{2});
  client_.timer_fired(kSignalTimer, out_);
  EXPECT_EQ(result(), 0U);
}

}  // namespace
}  // namespace steward::client
