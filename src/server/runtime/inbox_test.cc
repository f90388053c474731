#include "server/runtime/inbox.h"

#include <gtest/gtest.h>

#include <future>

#include "server/runtime/testing/fake_network.h"

namespace steward::runtime {
namespace {

// A test that fails hangs until its time limit.
class InboxTest : public testing::Test {
 protected:
  void open(Duration lease) {
    inbox_.emplace(replica::Admission::Limits{.open_updates = 1, .lease = lease}, pool_, loop_, 0);
    team_.start(network_);
  }
  void TearDown() override { team_.stop(); }

  // Passes a frame through both stages.
  std::future<void> receive(const Bytes& client) {
    const auto done = std::make_shared<std::promise<void>>();
    inbox_->post(Inbox::Stage::kVerify, {client}, [this, client, done] {
      inbox_->post(Inbox::Stage::kStep, {client}, [done] { done->set_value(); });
    });
    return done->get_future();
  }

  std::optional<Inbox> inbox_;
  FakeNetwork network_;
  ThreadTeam team_;
  ThreadTeam::Queue pool_{team_, 2};
  ProtocolLoop loop_{team_, [this](ProtocolLoop::TimerId) { inbox_->resume(); }};
};

TEST_F(InboxTest, AnAnswerWakesTheUpdatesThatWait) {
  open(3600s);
  inbox_->opened({"a", 1, 1}, 1);
  const std::future<void> waiting = receive("a");
  for (int i = 0; i < 100; ++i) receive("b").get();
  EXPECT_EQ(waiting.wait_for(0s), std::future_status::timeout);
  inbox_->answered({"a", 1, 1}, true);
  waiting.wait();
}

TEST_F(InboxTest, SoDoesTheEndOfEachLease) {
  open(5ms);
  for (std::uint64_t session = 1; session <= 3; ++session) {
    inbox_->opened({"a", session, 1}, 1);
    EXPECT_NO_THROW(receive("a").get());
  }
}

TEST_F(InboxTest, AFrameCountsUntilItsTicketIsDestroyed) {
  open(3600s);
  inbox_->opened({"a", 1, 1}, 1);
  inbox_->post(Inbox::Stage::kVerify, {"a"}, [ticket = inbox_->admit("a", 5)] {});
  EXPECT_NE(inbox_->admit("a", 7), nullptr);
  EXPECT_EQ(inbox_->bytes(), 5 + replica::Admission::kFrameOverhead);
}

}  // namespace
}  // namespace steward::runtime
