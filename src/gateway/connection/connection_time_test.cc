// A connection in front of a store whose agreed time lags behind the gateway's clock.

#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "common/wall_clock.h"
#include "gateway/connection/connection.h"
#include "gateway/testing/idle_host.h"
#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"

namespace steward::gateway {
namespace {

class LaggingTime : public testing::Test {
 protected:
  static constexpr UnixMs kDeadline = 2000;  // of the key "s", long ago

  LaggingTime() {
    const auto request = kv::request_of_words({{"set", "s", "5", "px", "1000"}}, kDeadline - 1000);
    store_.apply(request.SerializeAsString());
  }

  void deliver(Connection& connection, const std::optional<Connection::Request>& request) {
    ASSERT_TRUE(request);
    connection.complete(request->update ? store_.apply(request->payload)
                                        : store_.query(request->payload));
  }

  // Agreed time passes the deadline when the connection has paused for `lag`.
  Bytes exchange(BytesView lines, Duration lag = 100ms) {
    connection_.receive(lines);
    while (connection_.has_backlog()) {
      const auto request = connection_.advance();
      if (!request) continue;
      paused_ += request->pause;
      if (paused_ >= lag) store_.advance_time({kDeadline + 1});
      deliver(connection_, request);
    }
    return std::exchange(connection_.output(), {});
  }

  kv::KvStore store_ = kv::new_store();
  Shared shared_{idle_host()};
  Connection connection_{shared_, "1.2.3.4:5", "6.7.8.9:10"};
  Duration paused_{0};
};

TEST_F(LaggingTime, ReadsMissTheKeyWithoutWaiting) {
  for (const Reads reads : {Reads::kLocal, Reads::kLinearizable}) {
    shared_.reads = reads;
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

// While a request of one connection is under way, another connection stores a later TIME.
class OvertakenTime : public LaggingTime {
 protected:
  OvertakenTime() {
    store_.apply_from({{}, {}, true}, kv::allowing_all_scripts().SerializeAsString());
  }

  // Moves the gateway's clock forward, and returns the command that stores its TIME in seconds.
  Bytes tell_later_time() {
    shared_.clock.read(shared_.clock.read(wall_clock()) + 2000);
    told_ = lines_of(exchange("TIME\n")).at(2);
    return "SET at " + told_ + "\n";
  }
  static std::vector<Bytes> lines_of(const Bytes& replies) {
    std::istringstream in(replies);
    return {std::istream_iterator<Bytes>(in), {}};
  }
  // The replies hold the stored time, and a TIME that is not earlier.
  void expect_no_earlier_time() {
    const Bytes replies = std::exchange(slow_.output(), {});
    std::vector<Bytes> times = lines_of(replies);
    std::erase_if(times, [this](const Bytes& line) { return line.size() != told_.size(); });
    ASSERT_EQ(times.size(), 2U) << replies;
    EXPECT_EQ(std::ranges::min(times), told_) << replies;
  }

  static constexpr BytesView kScript =
      "EVAL \"return {redis.call('get', 'at'), redis.call('time')}\" 0\n";
  Connection slow_{shared_, "1.2.3.4:6", "6.7.8.9:10"};
  Bytes told_;
};

TEST_F(OvertakenTime, NoRequestFindsAStoredTimeThatIsLaterThanItsOwn) {
  for (const BytesView lines :
       {kScript, BytesView("GET at\nTIME\n"), BytesView("MULTI\nTIME\nGET at\nEXEC\n")}) {
    slow_.receive(lines);
    auto request = slow_.advance();
    while (!request && slow_.has_backlog()) request = slow_.advance();
    EXPECT_EQ(exchange(tell_later_time()), "+OK\r\n");
    deliver(slow_, request);
    expect_no_earlier_time();
  }
}

TEST_F(OvertakenTime, AWriteDoesNotGetTheTimeOfAnEarlierCommandThatWaits) {
  slow_.receive(kScript);
  const auto script = slow_.advance();
  Connection waiting{shared_, "1.2.3.4:7", "6.7.8.9:10"};
  waiting.receive("INCR s\n");
  deliver(waiting, waiting.advance());
  waiting.receive(tell_later_time());
  store_.advance_time({kDeadline + 1});
  while (waiting.has_backlog()) deliver(waiting, waiting.advance());
  EXPECT_EQ(waiting.output(), ":1\r\n+OK\r\n");
  deliver(slow_, script);
  expect_no_earlier_time();
}

TEST_F(OvertakenTime, TimeBesideReadsIsNotOrdered) {
  slow_.receive("GET at\nTIME\n");
  EXPECT_FALSE(slow_.advance().value().update);
}

}  // namespace
}  // namespace steward::gateway
