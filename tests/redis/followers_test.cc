// Tests how a gateway and the library follow the message log when answers are late. Everything runs
// on the test's thread.

#include <gtest/gtest.h>

#include <thread>

#include "gateway/subscriptions/fan_out.h"
#include "library/watches.h"
#include "local_gateway.h"

namespace steward::test {
namespace {

// Holds back the first read until the test calls `first_read`.
struct SlowFirstRead final : connect::Backend {
  explicit SlowFirstRead(connect::Backend& backend) : inner(backend) {}

  void submit(Bytes payload, bool packed, Callback done) override {
    inner.submit(std::move(payload), packed, std::move(done));
  }
  void query(Bytes payload, bool packed, Sequence least, Callback done) override {
    if (first_read) return inner.query(std::move(payload), packed, least, std::move(done));
    first_read = [=, this] { inner.query(payload, packed, least, done); };
  }
  void await_signal(wire::SignalWait wait, Callback done) override {
    inner.await_signal(wait, std::move(done));
  }
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  connect::Backend& inner;
  std::function<void()> first_read;
};

class LateFollowers : public testing::Test {
 protected:
  void settle() {
    context_.restart();
    context_.poll();
  }
  void set(const Bytes& key) {
    EXPECT_EQ(LocalConnection(backend_.store()).exchange("SET " + key + " 1\n"), "+OK\r\n");
    backend_.signal();
    settle();
  }
  // The watch appends each changed key to `keys`. Returns the position at which it begins.
  std::uint64_t watch(Watches& watches, Bytes& keys, std::optional<std::uint64_t> from = {}) {
    watches.add(
        "", [&keys](const Result<KeyChange>& change) { keys += change.value().key; }, from,
        [this](const Result<std::shared_ptr<WatchState>>& state) {
          begins_at_ = state.value()->position();
        });
    settle();
    return begins_at_;
  }

  boost::asio::io_context context_;
  gateway::AsioHost host_{context_};
  LocalBackend backend_{context_};
  Sequence seen_ = 0;
  std::uint64_t begins_at_ = 0;
};

TEST_F(LateFollowers, ANewWatchDoesNotWaitForOneThatResumes) {
  audit::Provenance provenance;
  Bytes original;
  Bytes resumed;
  Bytes fresh;
  Watches earlier(host_, backend_, seen_, provenance);
  const std::uint64_t position = watch(earlier, original);
  set("a");

  SlowFirstRead slow(backend_);
  Watches watches(host_, slow, seen_, provenance);
  watch(watches, resumed, position);
  ASSERT_TRUE(slow.first_read);
  watch(watches, fresh);
  set("b");
  EXPECT_EQ(fresh, "b");
  EXPECT_EQ(resumed, "");

  slow.first_read();
  settle();
  set("c");
  EXPECT_EQ(fresh, "bc");
  EXPECT_EQ(resumed, "abc");
}

// A stall of the machine lengthens both sides of the comparison.
TEST_F(LateFollowers, TheSubscriberTimeoutCountsFromTheArrivalOfAConfirmation) {
  gateway::Shared shared(host_);
  shared.fan_out = std::make_shared<gateway::FanOut>(backend_, seen_, shared);
  gateway::Connection connection(shared, "test:1", "test:2");
  connection.set_wake([] {});
  backend_.withhold_answers(true, false);
  connection.receive("SUBSCRIBE c\n");
  EXPECT_FALSE(connection.advance());
  settle();
  std::this_thread::sleep_for(20ms);

  const auto before_arrival = std::chrono::steady_clock::now();
  backend_.withhold_answers(false, false);
  settle();
  std::this_thread::sleep_for(1ms);
  const Duration age = shared.fan_out->unconfirmed_for();
  EXPECT_LE(age, std::chrono::steady_clock::now() - before_arrival);

  EXPECT_FALSE(connection.subscriber().has_ended());
  shared.subscribers.timeout = age;
  shared.fan_out->check_confirmation();
  EXPECT_TRUE(connection.subscriber().has_ended());
}

}  // namespace
}  // namespace steward::test
