#include "server/runtime/client_connections.h"

#include <gtest/gtest.h>

#include <vector>

namespace steward::runtime {
namespace {

using ConnectionIds = std::vector<net::ClientConnectionId>;

TEST(ClientConnections, AReplyGoesOnlyToItsOwnProcess) {
  ClientConnections connections;
  const Bytes own(16, 'a');
  connections.on_open(1, "key", net::reply_tag_of(own));
  connections.on_open(2, "key", net::reply_tag_of(Bytes(16, 'b')));
  connections.on_open(3, "key", net::kNoReply);
  connections.on_open(4, "other key", net::reply_tag_of(own));
  EXPECT_EQ(connections.receivers("key", own), ConnectionIds{1});
  EXPECT_EQ(connections.receivers("key", Bytes(16, '\0')), ConnectionIds{});
  EXPECT_EQ(connections.receivers("key", ""), (ConnectionIds{1, 2}));
}

TEST(ClientConnections, AProcessGetsItsRepliesOnANewConnectionWhileTheOldOneLingers) {
  ClientConnections connections;
  const Bytes own(16, 'a');
  connections.on_open(1, "key", net::reply_tag_of(own));
  connections.on_open(2, "key", net::reply_tag_of(own));
  EXPECT_EQ(connections.receivers("key", own), (ConnectionIds{1, 2}));
  connections.on_closed(1);
  EXPECT_EQ(connections.receivers("key", own), ConnectionIds{2});
  connections.on_closed(2);
  EXPECT_EQ(connections.receivers("key", own), ConnectionIds{});
}

TEST(ClientConnections, AConnectionThatNamesNoOriginGetsEveryReplyOnce) {
  ClientConnections connections;
  connections.on_open(1, "key", net::kEveryReply);
  for (const Bytes& origin : {Bytes(16, 'a'), Bytes("-"), Bytes()}) {
    EXPECT_EQ(connections.receivers("key", origin), ConnectionIds{1});
  }
}

}  // namespace
}  // namespace steward::runtime
