#include "client/read_floor.h"

#include <gtest/gtest.h>

#include "client/client.h"
#include "wire/sessions.h"

namespace steward::client {
namespace {

// A new process at a Paxos site of three, which has asked its first read.
class FirstRead : public testing::Test {
 protected:
  void begin(ServerIndex connected) {
    for (ServerIndex server = 0; server < connected; ++server) client_.connected(server, out_);
    client_.query("read", 0, 1, 60s, out_);
  }

  void stands_at(ServerIndex server, Sequence sequence) {
    wire::ClientMessage message;
    message.mutable_query_reply()->set_id(out_.sends.front().message.query().id());
    message.mutable_query_reply()->set_sequence(sequence);
    client_.received(server, message, out_);
  }

  const wire::Query& last_query() const { return out_.sends.back().message.query(); }

  Client client_{{.client = "key",
                  .trust = Trust({SiteTrust{3, {1, 1}}}),
                  .origin = Bytes(wire::kOriginBytes, 'o')}};
  Output out_;
};

TEST_F(FirstRead, IsNotAnsweredByAServerThatLags) {
  begin(3);
  stands_at(2, 5);
  EXPECT_TRUE(wire::is_probe(last_query()));
  stands_at(0, 700);
  EXPECT_EQ(last_query().payload(), "read");
  EXPECT_EQ(last_query().min_sequence(), 700U);
}

TEST_F(FirstRead, GoesOnWithoutAQuorum) {
  begin(1);
  stands_at(0, 5);
  client_.timer_fired(out_.timers.back().timer, out_);
  EXPECT_EQ(last_query().payload(), "read");
  EXPECT_EQ(last_query().min_sequence(), 5U);
}

TEST(ReadFloor, IsNotRaisedByOneByzantineServer) {
  ReadFloor floor(Trust({SiteTrust{4, {2, 3}}}), true);
  floor.hear(0, 1'000'000);
  floor.settle();
  EXPECT_FALSE(floor.sequence().has_value());
  floor.hear(1, 7);
  floor.hear(2, 9);
  EXPECT_EQ(floor.sequence(), 9U);
}

}  // namespace
}  // namespace steward::client
