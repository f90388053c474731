// A write does not overtake another connection's earlier change of subscriptions.

#include <atomic>
#include <deque>

#include "twin_fixture.h"

namespace steward::test {
namespace {

// Executes a registration only when it is told to, and all other requests at once.
struct LateRegistrations final : connect::Backend {
  explicit LateRegistrations(connect::Backend& backend) : inner(backend) {}

  void submit(Bytes payload, bool packed, Callback done) override {
    kv::Request request;
    if (request.ParseFromString(payload) && request.has_messages() && holds) {
      held.emplace_back(std::move(payload), std::move(done));
    } else {
      if (std::exchange(spends_budget, false)) postpone_held();
      inner.submit(std::move(payload), packed, std::move(done));
    }
  }
  void postpone_held() {
    kv::Response response;
    response.set_stop(kv::STOP_BUDGET_SPENT);
    for (auto& [payload, done] : std::exchange(held, {}))
      done(connect::Answer{0, response.SerializeAsString()});
  }
  void query(Bytes payload, bool packed, Sequence least, Callback done) override {
    inner.query(std::move(payload), packed, least, std::move(done));
  }
  void await_signal(wire::SignalWait wait, Callback done) override {
    inner.await_signal(wait, std::move(done));
  }
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  connect::Backend& inner;
  std::atomic<bool> holds = true;
  bool spends_budget = false;  // The next write makes the held registration wait for a new batch.
  std::deque<std::pair<Bytes, Callback>> held;
};

class WriteOrder : public TwinTest {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(TwinTest::SetUp());
    open_gateway(connect::kRequestDeadline);
  }
  void open_gateway(Duration deadline) {
    gateway::GatewayOptions chosen = options();
    chosen.request_deadline = deadline;
    on_gateway_thread([&] { second_ = gateway::Gateway::listen(context_, chosen, late_).value(); });
    for (auto* one : {&listener_, &writer_}) {
      *one = std::make_unique<RawClient>(second_->port());
      (*one)->say("PING");
    }
  }
  // The gateway finds both inputs at the same look.
  void send_both(const Bytes& change, const Bytes& write) {
    on_gateway_thread([] {});
    on_gateway_thread([&] {
      listener_->send(change + "\n");
      writer_->send(write + "\n");
    });
    RawClient(second_->port()).say("PING");
  }
  void execute_registration() {
    on_gateway_thread([this] {
      for (auto& [payload, done] : std::exchange(late_.held, {}))
        backend_.submit(payload, false, done);
    });
  }
  void fail_registration() {
    on_gateway_thread([this] {
      for (auto& [payload, done] : std::exchange(late_.held, {}))
        done(Error{ErrorCode::kUnknown, "no answer"});
    });
  }
  Bytes reply_after_all_registrations() {
    late_.holds = false;
    execute_registration();
    Bytes reply = writer_->say("");
    late_.holds = true;
    return reply;
  }

  LateRegistrations late_{backend_};
  std::unique_ptr<gateway::Gateway> second_;
  std::unique_ptr<RawClient> listener_;
  std::unique_ptr<RawClient> writer_;
};

TEST_F(WriteOrder, APublishFollowsEachKindOfChange) {
  for (const Bytes prefix : {"", "P"}) {
    send_both(prefix + "SUBSCRIBE c", "PUBLISH c x");
    EXPECT_EQ(reply_after_all_registrations(), ":1\r\n");
    send_both(prefix + "UNSUBSCRIBE c", "PUBLISH c x");
    EXPECT_EQ(reply_after_all_registrations(), ":0\r\n");
  }
}

TEST_F(WriteOrder, AWriteFollowsAPipelineBehindAnUnconfirmedChangeButNoLaterChange) {
  send_both("SUBSCRIBE first", "");
  Bytes pipeline;
  for (int i = 0; i < 100; ++i) pipeline += "SUBSCRIBE " + std::to_string(i) + "\n";
  send_both(pipeline, "PUBLISH 99 x");
  execute_registration();
  send_both("SUBSCRIBE later", "");
  execute_registration();
  EXPECT_EQ(writer_->say(""), ":1\r\n");
}

TEST_F(WriteOrder, AWriteFollowsAChangeThatNeedsSeveralRegistrations) {
  Bytes line = "SUBSCRIBE";
  for (int i = 0; i < 3000; ++i) line += " " + std::to_string(i);
  late_.holds = false;
  listener_->say(line);
  late_.holds = true;
  send_both("UNSUBSCRIBE", "PUBLISH 999 x\nPUBLISH 2999 x");
  execute_registration();
  EXPECT_EQ(reply_after_all_registrations(), ":0\r\n:0\r\n");
}

TEST_F(WriteOrder, ReadsDoNotWaitEvenIfTheyAreOrdered) {
  send_both("SUBSCRIBE c", "SET k 1");
  EXPECT_EQ(RawClient(second_->port()).say("GET k\nCONFIG SET steward-read linearizable"),
            "$-1\r\n+OK\r\n");
  EXPECT_EQ(RawClient(second_->port()).say("GET k"), "$-1\r\n");
}

TEST_F(WriteOrder, TheSubscriptionOfABlockingPopHoldsNoWrite) {
  send_both("BLPOP q 0", "");
  EXPECT_EQ(writer_->say("SET k 1"), "+OK\r\n");
}

TEST_F(WriteOrder, EarlierWritesLeaveTheBudgetToAPostponedRegistration) {
  send_both("SUBSCRIBE first", "SET k 1\nMULTI\nSET k 2\nEXEC");
  send_both("SUBSCRIBE second", "");
  on_gateway_thread([this] { late_.spends_budget = true; });
  execute_registration();
  while (client().say("EXISTS k") == ":0\r\n") continue;
  EXPECT_EQ(client().say("GET k"), "$1\r\n1\r\n");
  EXPECT_TRUE(has(reply_after_all_registrations(), "*1\r\n+OK\r\n"));
}

TEST_F(WriteOrder, AHeldWriteFailsWithTheChange) {
  send_both("SUBSCRIBE c", "INCR n");
  fail_registration();
  EXPECT_TRUE(has(writer_->say(""), "-CLUSTERDOWN "));
  EXPECT_EQ(writer_->say("INCR n"), ":1\r\n");
}

TEST_F(WriteOrder, AWriteThatIsRefusedAtItsDeadlineIsNeverSent) {
  open_gateway(1ms);
  send_both("SUBSCRIBE c", "INCR n");
  EXPECT_TRUE(has(writer_->say(""), "-CLUSTERDOWN "));
  EXPECT_EQ(reply_after_all_registrations(), "");
  EXPECT_EQ(writer_->say("INCR n"), ":1\r\n");
}

TEST_F(WriteOrder, AStoppingGatewayRefusesAHeldWrite) {
  send_both("SUBSCRIBE c", "INCR n");
  on_gateway_thread([this] { second_->stop(60s, [] {}); });
  execute_registration();
  EXPECT_TRUE(has(writer_->receive_all(), "-CLUSTERDOWN the gateway is stopping"));
  EXPECT_EQ(client().say("EXISTS n"), ":0\r\n");
}

}  // namespace
}  // namespace steward::test
