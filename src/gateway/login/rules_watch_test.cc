#include "gateway/login/rules_watch.h"

#include <gtest/gtest.h>

#include "gateway/socket/asio_host.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {
namespace {

class RulesWatchTest : public testing::Test, public connect::Backend {
 protected:
  void SetUp() override { watch_->start(); }

  void submit(Bytes /*payload*/, bool /*packed*/, Callback /*done*/) override { ADD_FAILURE(); }
  void query(Bytes /*payload*/, bool /*packed*/, Sequence at, Callback done) override {
    asked_ = "query at " + std::to_string(at);
    done_ = std::move(done);
  }
  void await_signal(wire::SignalWait wait, Callback done) override {
    asked_ = "await " + std::to_string(wait.at_least);
    done_ = std::move(done);
  }
  bool is_wide() const override { return false; }
  std::vector<std::pair<std::string, std::string>> facts() const override { return {}; }

  // These return the next request.
  std::string answer(const Result<connect::Answer>& result) {
    asked_.clear();
    std::exchange(done_, nullptr)(result);
    context_.restart();
    context_.run();
    return asked_;
  }
  std::string fail() { return answer(Error{ErrorCode::kUnavailable, "no answer"}); }
  std::string signal(std::uint64_t value) {
    return answer(connect::Answer{7, wire::encode_signal(value)});
  }
  std::string tell_rules(std::uint64_t version) {
    kv::RuleSet rules;
    rules.set_version(version);
    kv::Response response;
    response.set_rules(rules.SerializeAsString());
    return answer(connect::Answer{9, response.SerializeAsString()});
  }

  boost::asio::io_context context_;
  AsioHost host_{context_};
  Sequence seen_ = 0;
  Permissions copy_;
  int changes_ = 0;
  std::string asked_;
  Callback done_;
  std::shared_ptr<RulesWatch> watch_ =
      std::make_shared<RulesWatch>(host_, *this, seen_, copy_, [this] { ++changes_; });
};

TEST_F(RulesWatchTest, AClusterWithoutRulesIsNeverQueried) {
  EXPECT_EQ(fail(), "await 0");
  EXPECT_FALSE(copy_.is_known);
  EXPECT_EQ(signal(0), "await 1");
  EXPECT_EQ(fail(), "await 1");
  EXPECT_TRUE(copy_.is_known && copy_.is_current);
  EXPECT_EQ(signal(0), "await 1");
  EXPECT_EQ(changes_, 1);
}

TEST_F(RulesWatchTest, ItReadsUntilItHasTheRulesThatWereSignalled) {
  EXPECT_EQ(signal(2), "query at 7");
  EXPECT_EQ(fail(), "await 0");
  EXPECT_EQ(signal(0), "query at 7");
  EXPECT_EQ(tell_rules(1), "await 0");
  EXPECT_EQ(signal(2), "query at 7");
  EXPECT_FALSE(copy_.is_known);
  EXPECT_EQ(tell_rules(3), "await 4");
  EXPECT_EQ(seen_, 9U);
  EXPECT_EQ(changes_, 1);
}

}  // namespace
}  // namespace steward::gateway
