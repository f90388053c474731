// A connection in front of a store whose agreed time lags behind the gateway's clock.

#include <gtest/gtest.h>

#include <utility>

#include "gateway/connection.h"
#include "service/kv/kv_store.h"
#include "service/testing/new_store.h"

namespace steward::gateway {
namespace {

class LaggingTime : public testing::Test {
 protected:
  static constexpr UnixMs kDeadline = 2000;  // of the key "s", long ago

  LaggingTime() {
    kv::Request request;
    request.set_client_time_ms(kDeadline - 1000);
    kv::Command& command = *request.add_commands();
    for (const char* word : {"set", "s", "5", "px", "1000"}) command.add_args(word);
    store_.apply(request.SerializeAsString());
  }

  // Agreed time passes the deadline when the connection has paused for `lag`.
  Bytes exchange(BytesView lines, Duration lag = 100ms) {
    connection_.receive(lines);
    while (connection_.has_backlog()) {
      const auto request = connection_.advance();
      if (!request) continue;
      paused_ += request->pause;
      if (paused_ >= lag) store_.advance_time(kDeadline + 1);
      connection_.complete(request->update ? store_.apply(request->payload)
                                           : store_.query(request->payload));
    }
    return std::exchange(connection_.output(), {});
  }

  kv::KvStore store_ = kv::new_store();
  Shared shared_;
  Connection connection_{shared_, "1.2.3.4:5", "6.7.8.9:10"};
  Duration paused_{0};
};

TEST_F(LaggingTime, ReadsMissTheKeyWithoutWaiting) {
  for (const bool is_linearizable : {false, true}) {
    shared_.linearizable_reads = is_linearizable;
    EXPECT_EQ(exchange("GET s\nPTTL s\nKEYS *\n"), "$-1\r\n:-2\r\n*0\r\n");
  }
  EXPECT_EQ(paused_, 0ms);
}

TEST_F(LaggingTime, APipelineGoesOnInOrderAndExecutesNothingTwice) {
  EXPECT_EQ(exchange("INCR n\nGET s\nPING\nEXPIRE s 3600\nINCR n\nTTL s\n"),
            ":1\r\n$-1\r\n+PONG\r\n:0\r\n:2\r\n:-2\r\n");
  EXPECT_GE(paused_, 100ms);
}

TEST_F(LaggingTime, ATransactionIsRepeatedWhole) {
  EXPECT_EQ(exchange("MULTI\nINCR n\nINCR s\nEXEC\n"),
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:1\r\n:1\r\n");
}

TEST_F(LaggingTime, WatchWaitsSoThatItsTransactionCanSucceed) {
  EXPECT_EQ(exchange("WATCH s\nMULTI\nSET s x\nEXEC\n"), "+OK\r\n+OK\r\n+QUEUED\r\n*1\r\n+OK\r\n");
}

TEST_F(LaggingTime, WhatIsLeftFailsIfAgreedTimeNeverCatchesUp) {
  const Bytes replies = exchange("INCR n\nINCR s\nINCR n\n", 3600s);
  EXPECT_TRUE(replies.starts_with(":1\r\n-TRYAGAIN nothing was done")) << replies;
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "this gateway's clock is ahead", replies);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "status`\r\n-TRYAGAIN", replies);
  EXPECT_TRUE(exchange("MULTI\nINCR n\nINCR s\nEXEC\n", 3600s)
                  .starts_with("+OK\r\n+QUEUED\r\n+QUEUED\r\n-TRYAGAIN"));
  EXPECT_EQ(exchange("INCR n\n", 3600s), ":2\r\n");
}

}  // namespace
}  // namespace steward::gateway
