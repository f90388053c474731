#include "gateway/login/password_checker.h"

#include <gtest/gtest.h>

#include <boost/asio/executor_work_guard.hpp>

#include "crypto/password_hash.h"
#include "gateway/socket/asio_host.h"
#include "service/access/access_rule.h"

namespace steward::gateway {
namespace {

class PasswordCheckerTest : public testing::Test {
 protected:
  using State = PasswordCheck::State;

  std::shared_ptr<const PasswordCheck> check(const Bytes& password, std::size_t host = 9) {
    return checker_->check({"ann", password, {hash_}, std::to_string(host)}, [this] { ++done_; });
  }
  void await(int calls) {
    const auto guard = boost::asio::make_work_guard(context_);
    while (done_ < calls) context_.run_one();
  }

  boost::asio::io_context context_;
  AsioHost host_{context_};
  std::shared_ptr<PasswordChecker> checker_ = std::make_shared<PasswordChecker>(host_);
  Bytes hash_ = *crypto::hash_password("right");
  int done_ = 0;
};

TEST_F(PasswordCheckerTest, EqualAttemptsShareACheckAndOnlySuccessIsRemembered) {
  const auto right = check("right");
  const auto wrong = check("wrong");
  EXPECT_EQ(check("right"), right);
  await(3);
  EXPECT_EQ(right->credential, kv::credential_of(hash_));
  EXPECT_EQ(wrong->credential, "");
  EXPECT_EQ(check("right")->state, State::kDone);
  EXPECT_EQ(check("wrong")->state, State::kRunning);
  hash_ = *crypto::hash_password("new");
  EXPECT_EQ(check("right")->state, State::kRunning);
}

TEST_F(PasswordCheckerTest, AFullQueueAdmitsOnlyRememberedPasswords) {
  check("right");
  await(1);
  for (std::size_t i = 0; i < PasswordChecker::kMostRunning; ++i) {
    const std::size_t host = i / PasswordChecker::kMostRunningForHost;
    ASSERT_EQ(check(std::to_string(i), host)->state, State::kRunning);
    if (host == 0) continue;
    ASSERT_EQ(check("more", 0)->state, State::kOverloaded);
  }
  EXPECT_EQ(check("more")->state, State::kOverloaded);
  EXPECT_EQ(check("right")->state, State::kDone);
}

}  // namespace
}  // namespace steward::gateway
