// A linearizable KEYS can take several attempts and pieces, which travel in different ways. The
// real gateway runs here in virtual time, before servers that answer from as old a state as they
// may.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/connect/backend.h"
#include "common/bytes.h"
#include "common/ids.h"
#include "gateway/connection/common.h"
#include "gateway/host.h"
#include "service/request/kv.pb.h"
#include "service/store/kv_store.h"
#include "service/testing/new_store.h"
#include "service/testing/requests.h"
#include "sim/event_queue.h"
#include "sim/gateways/resp_reader.h"
#include "sim/gateways/socket.h"
#include "sim/gateways/virtual_host.h"
#include "sim/random.h"
#include "wire/signals.h"

namespace steward::sim {
namespace {

// A query that demands neither the latest state nor one as recent gets an empty one.
class LaggingBackend final : public connect::Backend {
 public:
  explicit LaggingBackend(gateway::Host& host) : host_(host) {}

  void submit(Bytes /*payload*/, bool /*packed*/, Callback /*done*/) override { ADD_FAILURE(); }
  void query_linearizable(Bytes payload, bool /*packed*/, Sequence /*least*/,
                          Callback done) override {
    answer("quorum", {sequence_, latest_.query_from("gateway", payload)}, done);
  }
  void query(Bytes payload, bool /*packed*/, Sequence least, Callback done) override {
    if (least < sequence_) return answer("stale", {least, empty_.query(payload)}, done);
    answer("recent", {sequence_, latest_.query_from("gateway", payload)}, done);
  }
  void await_signal(wire::SignalWait /*wait*/, Callback /*done*/) override {}
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  void write_through_another_gateway(const Bytes& key) {
    (void)latest_.apply(kv::request_of_words({{"SET", key, "v"}}).SerializeAsString());
    ++sequence_;
  }
  // It says how each request has travelled, in their order.
  const std::vector<std::string>& routes() const { return routes_; }

 private:
  void answer(std::string route, connect::Answer result, const Callback& done) {
    routes_.push_back(std::move(route));
    host_.post(std::bind_front(done, std::move(result)));
  }

  gateway::Host& host_;
  kv::KvStore latest_ = kv::new_store();
  kv::KvStore empty_ = kv::new_store();
  Sequence sequence_ = 0;
  std::vector<std::string> routes_;
};

class LinearizableKeys : public testing::Test {
 protected:
  std::multiset<Bytes> keys_like(const Bytes& pattern) {
    gateway_->start();
    gateway_->admit(socket_->gateway_end(), "user:1");
    socket_->send("CLIENT LINEARIZABLE ON\nKEYS " + pattern + "\n");
    events_.run_until(1s);
    EXPECT_EQ(replies_.next().value_or(kv::Value()).simple(), "OK");
    const kv::Value reply = replies_.next().value_or(kv::Value());
    EXPECT_EQ(reply.error(), "");
    std::multiset<Bytes> keys;
    for (const kv::Value& key : reply.array().values()) keys.insert(key.bulk());
    return keys;
  }

  EventQueue events_;
  VirtualHost host_{events_, {}, Random(1)};
  LaggingBackend backend_{host_};
  RespReader replies_;
  std::shared_ptr<Socket> socket_ = std::make_shared<Socket>(
      events_, host_, Socket::Path{1ms, 1 << 20},
      Socket::Listener{[this](BytesView bytes) { replies_.add(bytes); }, [] {}, [](BytesView) {}});
  std::shared_ptr<gateway::Common> gateway_ = std::make_shared<gateway::Common>(host_, backend_);
};

// The reply outgrows the first reservation, and the search outgrows the budget of one KEYS.
TEST_F(LinearizableKeys, LaterAttemptsAndPiecesSeeNoOlderState) {
  const Bytes prefix(1000, 'a');
  std::multiset<Bytes> expected;
  for (int i = 0; i < 1000; ++i) {
    backend_.write_through_another_gateway(prefix + std::to_string(i));
    if (i % 10 == 7) expected.insert(prefix + std::to_string(i));
  }
  const std::multiset<Bytes> found = keys_like(prefix + "*7");
  EXPECT_TRUE(found == expected) << found.size() << " keys";
  const std::vector<std::string>& routes = backend_.routes();
  ASSERT_GT(routes.size(), 3U);
  EXPECT_EQ(routes[0], "quorum");
  EXPECT_THAT(std::vector(routes.begin() + 1, routes.end()), testing::Each("recent"));
}

}  // namespace
}  // namespace steward::sim
