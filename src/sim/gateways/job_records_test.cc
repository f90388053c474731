// A worker may have the only copy of the job that it has just taken, so a gateway does not refuse
// the transaction that records it. The real gateway runs here in virtual time, before one store.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gateway/connection/common.h"
#include "service/testing/each_part.h"
#include "service/testing/new_store.h"
#include "sim/gateways/socket.h"
#include "sim/gateways/virtual_host.h"

namespace steward::sim {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

// Updates can be held, and are then executed or failed when the test says so.
class HoldingBackend final : public connect::Backend {
 public:
  explicit HoldingBackend(gateway::Host& host) : host_(host) {}

  void submit(Bytes payload, bool packed, Callback done) override {
    take({std::move(payload), std::move(done), true, packed});
  }
  void submit_without_deadline(Bytes payload, bool packed, Callback done) override {
    take({std::move(payload), std::move(done), false, packed});
  }
  void query(Bytes payload, bool packed, Sequence /*least*/, Callback done) override {
    const auto read = [this](BytesView part) { return store_.query_from("gateway", part); };
    const Bytes result = kv::execute_each_part(payload, packed, read);
    host_.post(std::bind_front(done, connect::Answer{sequence_, result}));
  }
  void await_signal(wire::SignalWait /*wait*/, Callback /*done*/) override {}
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  void hold() { is_holding_ = true; }
  void release() {
    is_holding_ = false;
    for (Update& update : std::exchange(held_, {})) take(std::move(update));
  }
  void pass_deadlines() {
    for (Update& update : std::exchange(held_, {})) {
      if (update.has_deadline) {
        update.done(Error{ErrorCode::kUnknown, "no answer"});
      } else {
        held_.push_back(std::move(update));
      }
    }
  }

 private:
  struct Update {
    Bytes payload;
    Callback done;
    bool has_deadline;
    bool is_packed;
  };

  void take(Update update) {
    if (is_holding_) return held_.push_back(std::move(update));
    const auto apply = [this](BytesView part) { return store_.apply_from({"gateway", {}}, part); };
    const Bytes result = kv::execute_each_part(update.payload, update.is_packed, apply);
    host_.post(std::bind_front(update.done, connect::Answer{++sequence_, result}));
  }

  gateway::Host& host_;
  kv::KvStore store_ = kv::new_store();
  Sequence sequence_ = 0;
  bool is_holding_ = false;
  std::vector<Update> held_;
};

class JobRecords : public testing::Test {
 protected:
  struct User {
    std::shared_ptr<Socket> socket;
    Bytes replies;
  };
  static constexpr const char* kRecord = "MULTI\nSET taken x\nEXEC\n";
  static constexpr const char* kRecorded = "*1\r\n+OK\r\n";

  JobRecords() { gateway_->start(); }

  void pass(Duration time) { events_.run_until(events_.now() + time); }
  void send(User& user, const Bytes& input) {
    user.replies.clear();
    user.socket->send(input);
    pass(50ms);
  }
  User& connect(const Bytes& input) {
    User& user = users_.emplace_back();
    const Socket::Listener listener{[&user](BytesView bytes) { user.replies += bytes; }, [] {},
                                    [](BytesView) {}};
    user.socket = std::make_shared<Socket>(events_, host_, Socket::Path{1ms, 1 << 20}, listener);
    gateway_->admit(user.socket->gateway_end(), "user:" + std::to_string(users_.size()));
    send(user, input);
    return user;
  }

  // The cluster executes nothing more until release().
  User& take_job_before_an_outage() {
    User& worker = connect("RPUSH q job\nBLPOP q 0\n");
    EXPECT_THAT(worker.replies, EndsWith("job\r\n"));
    backend_.hold();
    return worker;
  }
  void expect_records_to_be_served(User& worker) {
    User& pooled = connect("PING\n");
    begin_to_stop();
    pass(3s);
    send(worker, "SADD taken job\n");
    EXPECT_EQ(worker.replies, ":1\r\n");
    send(pooled, kRecord);
    EXPECT_THAT(pooled.replies, EndsWith(kRecorded));
    EXPECT_THAT(connect(kRecord).replies, EndsWith(kRecorded));
    pass(2s);
    EXPECT_TRUE(has_stopped_);
  }
  User& hold_record_behind_a_subscription() {
    User& worker = take_job_before_an_outage();
    connect("SUBSCRIBE c\n");
    send(worker, kRecord);
    return worker;
  }
  // Together they exceed what the gateway may have under way, so the last one is still queued.
  User& queue_large_transactions(const Bytes& key) {
    Bytes transaction = "MULTI\n";
    for (int i = 0; i < 10; ++i) transaction += "SET " + key + " " + Bytes(50'000, 'x') + "\n";
    for (int i = 0; i < 10; ++i) connect(transaction + "EXEC\n");
    EXPECT_GT(gateway_->scheduler.waiting(), 0U);
    return users_.back();
  }

  void release() {
    backend_.release();
    pass(10s);
  }
  void pass_deadlines() {
    backend_.pass_deadlines();
    pass(50ms);
  }
  void begin_to_stop(Duration patience = 8s) {
    gateway_->stop(patience, [this] { has_stopped_ = true; });
  }
  // Afterwards the gateway reads no further commands.
  void stop(Duration patience = 60s) {
    begin_to_stop(patience);
    pass(gateway::OutstandingPops::kTimeToRecord);
    ASSERT_TRUE(gateway_->stopping);
  }

  EventQueue events_;
  VirtualHost host_{events_, {}, Random(1)};
  HoldingBackend backend_{host_};
  std::list<User> users_;
  bool has_stopped_ = false;
  std::shared_ptr<gateway::Common> gateway_ = std::make_shared<gateway::Common>(host_, backend_);
};

TEST_F(JobRecords, OutlastTheFailureOfAnEarlierSubscription) {
  const User& worker = hold_record_behind_a_subscription();
  EXPECT_EQ(gateway_->pops->size(), 0U);
  pass_deadlines();
  release();
  EXPECT_THAT(worker.replies, EndsWith(kRecorded));
}

TEST_F(JobRecords, LeaveAtTheirDeadlineIfAnEarlierSubscriptionHasNoAnswer) {
  const User& worker = hold_record_behind_a_subscription();
  pass(connect::kRequestDeadline + 3s);
  EXPECT_THAT(worker.replies, HasSubstr("-UNKNOWN "));
  release();
  EXPECT_EQ(connect("EXISTS taken\n").replies, ":1\r\n");
}

TEST_F(JobRecords, StayInTheQueueWhenAnOutageEndsTheOtherWrites) {
  take_job_before_an_outage();
  connect("SET early 1\n");
  const User& last = queue_large_transactions("taken");
  pass(10s);
  const User& late = queue_large_transactions("late");
  pass_deadlines();
  EXPECT_THAT(late.replies, HasSubstr("-CLUSTERDOWN "));
  release();
  EXPECT_THAT(last.replies, HasSubstr("*10\r\n+OK\r\n"));
}

TEST_F(JobRecords, HaveNoDeadlineAfterALongWaitBehindAnotherWrite) {
  User& worker = take_job_before_an_outage();
  send(worker, Bytes("SET k 1\n") + kRecord);
  pass(2 * gateway::OutstandingPops::kTimeToRecord);
  pass_deadlines();
  pass_deadlines();
  release();
  EXPECT_THAT(worker.replies, EndsWith(kRecorded));
}

TEST_F(JobRecords, ALaterTransactionOfTheSameWorkerHasADeadline) {
  User& worker = take_job_before_an_outage();
  send(worker, kRecord);
  release();
  backend_.hold();
  send(worker, kRecord);
  pass_deadlines();
  EXPECT_THAT(worker.replies, HasSubstr("-UNKNOWN "));
}

TEST_F(JobRecords, AStoppingGatewayReadsThemOnAnyConnectionAfterABlockingPop) {
  expect_records_to_be_served(connect("RPUSH q job\nBLPOP q 0\n"));
}

TEST_F(JobRecords, AStoppingGatewayReadsThemOnAnyConnectionAfterAPlainPop) {
  expect_records_to_be_served(connect("RPUSH q job\nLPOP q\n"));
}

TEST_F(JobRecords, AStoppingGatewayReadsThemAfterAPlainPopThatWasUnderWay) {
  User& worker = connect("RPUSH q job\n");
  backend_.hold();
  send(worker, "LPOP q\n");
  begin_to_stop();
  pass(100ms);
  backend_.release();
  pass(1s);
  EXPECT_THAT(worker.replies, EndsWith("job\r\n"));
  send(worker, kRecord);
  EXPECT_THAT(worker.replies, EndsWith(kRecorded));
  pass(5s);
  EXPECT_TRUE(has_stopped_);
}

TEST_F(JobRecords, AStoppingGatewayWaitsForNoneIfNoJobWasTaken) {
  connect("LPOP q\nSET k 1\n");
  begin_to_stop();
  pass(100ms);
  EXPECT_TRUE(has_stopped_);
}

TEST_F(JobRecords, AStoppingGatewayHandsOutNoFurtherJob) {
  User& worker = connect("RPUSH q 1 2 3\nBLPOP q 0\n");
  backend_.hold();
  const User& late = connect("BLPOP q 0\n");
  ASSERT_EQ(gateway_->pops->size(), 1U);
  begin_to_stop();
  backend_.release();
  for (const char* pop : {"BLPOP q 0\n", "RPOP q\n", "MULTI\nLPOP q\nEXEC\n"}) {
    send(worker, pop);
    EXPECT_THAT(worker.replies, HasSubstr("-CLUSTERDOWN the gateway is stopping"));
  }
  EXPECT_THAT(late.replies, HasSubstr("-CLUSTERDOWN the gateway is stopping"));
  send(worker, "LRANGE q 0 -1\n");
  EXPECT_EQ(worker.replies, "*2\r\n$1\r\n2\r\n$1\r\n3\r\n");
}

TEST_F(JobRecords, AStoppingGatewaySendsOneThatWaitsForASubscription) {
  const User& worker = hold_record_behind_a_subscription();
  stop();
  EXPECT_EQ(gateway_->pops->size(), 1U);
  release();
  EXPECT_THAT(worker.replies, EndsWith(kRecorded));
}

TEST_F(JobRecords, AStoppingGatewaySendsThoseInItsQueue) {
  take_job_before_an_outage();
  const User& last = queue_large_transactions("taken");
  stop();
  release();
  EXPECT_THAT(last.replies, HasSubstr("*10\r\n+OK\r\n"));
}

TEST_F(JobRecords, AStoppingGatewaySendsOneBehindAnotherWrite) {
  User& worker = take_job_before_an_outage();
  send(worker, Bytes("SET k 1\n") + kRecord);
  stop();
  release();
  EXPECT_THAT(worker.replies, EndsWith(kRecorded));
}

TEST_F(JobRecords, AStoppingGatewayRepeatsOneWithRoomForItsReply) {
  connect("SET long " + Bytes(5000, 'x') + "\n");
  User& worker = take_job_before_an_outage();
  send(worker, "MULTI\nSET taken x\nGET long\nEXEC\n");
  stop();
  release();
  EXPECT_THAT(worker.replies, HasSubstr("*2\r\n+OK\r\n"));
}

TEST_F(JobRecords, AStoppingGatewayRefusesThoseInItsQueueWhenItsTimeIsOver) {
  take_job_before_an_outage();
  const User& last = queue_large_transactions("taken");
  stop(1s);
  pass(2s);
  EXPECT_THAT(last.replies, HasSubstr("+QUEUED\r\n-CLUSTERDOWN "));
}

TEST_F(JobRecords, AStoppingGatewayRefusesOneBehindAnotherWriteWhenItsTimeIsOver) {
  User& worker = take_job_before_an_outage();
  send(worker, Bytes("SET k 1\n") + kRecord);
  stop(0s);
  pass(1s);
  EXPECT_THAT(worker.replies, HasSubstr("+QUEUED\r\n-CLUSTERDOWN "));
  EXPECT_EQ(gateway_->pops->size(), 0U);
}

}  // namespace
}  // namespace steward::sim
