#include "net/asker.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "net/test_cluster.h"

namespace steward::net {
namespace {

// Server 0.1 has been removed, and asks server 0.0.
class AskerTest : public ::testing::Test {
 protected:
  static constexpr ServerId kAsked{0, 0};
  static constexpr ServerId kRemoved{0, 1};

  LinksOptions after_removal() const {
    TestCluster now = before_;
    now.directory.sites[0].servers[1] = public_key_of_seed(Bytes(kSeedBytes, 'N')).value();
    return now.options(kAsked);
  }
  void admit_as_guest() { server_.links().admit_guests({before_.directory.sites[0].servers[1]}); }
  void ask() {
    asker_.ask(before_.directory.sites[0].servers[0], before_.config.sites[0].servers[0],
               "question");
  }
  void answer(const Bytes& frame) {
    server_.links().send_client(*server_.clients().begin(), frame);
  }
  bool runs_until(const std::function<bool()>& condition) {
    return eventually([&] {
      context_.restart();
      context_.poll();
      return condition();
    });
  }
  bool has_heard(std::size_t questions) {
    return runs_until([&] { return server_.client_frames().size() == questions; });
  }

  const TestCluster before_{{2}};
  TestServer server_{after_removal()};
  boost::asio::io_context context_;
  std::vector<Bytes> answers_;
  int failures_ = 0;
  Asker asker_{context_,
               {TestCluster::seed(kRemoved), true,
                [this](const Bytes&, Bytes frame) { answers_.push_back(std::move(frame)); },
                [this](const Bytes&, const std::string&) { ++failures_; }}};
};

TEST_F(AskerTest, AKeyIsRefusedUntilItIsAdmittedAsAGuest) {
  ask();
  ASSERT_TRUE(runs_until([this] { return failures_ == 1; }));
  EXPECT_TRUE(server_.client_frames().empty());
  admit_as_guest();
  ask();
  EXPECT_TRUE(has_heard(1));
}

TEST_F(AskerTest, AGuestTakesOneAnswerForEachQuestion) {
  constexpr std::size_t kQuestions = 20;
  admit_as_guest();
  for (std::size_t i = 0; i < kQuestions; ++i) ask();
  ASSERT_TRUE(has_heard(kQuestions));
  for (std::size_t i = 0; i < 2 * kQuestions; ++i) answer("answer");
  ASSERT_TRUE(runs_until([this] { return answers_.size() >= kQuestions; }));
  server_.links().close_client(*server_.clients().begin());
  ASSERT_TRUE(runs_until([this] { return failures_ == 1; }));
  EXPECT_EQ(answers_.size(), kQuestions);
}

TEST_F(AskerTest, AGuestCannotOpenThePeerLinkThatItOnceHad) {
  admit_as_guest();
  TestServer removed(before_.options(kRemoved));
  ASSERT_TRUE(eventually([&] {
    removed.send(kAsked, "vote");
    return removed.links().stats().refused_connections >= 3;  // These are calls for its successor.
  }));
  EXPECT_FALSE(server_.peer(kRemoved).connected);
  EXPECT_TRUE(server_.frames_from(kRemoved).empty());
  EXPECT_TRUE(server_.client_frames().empty());
}

}  // namespace
}  // namespace steward::net
