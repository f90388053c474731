// A listening gateway and a redis-server with the same users, for tests with several connections.
#pragma once

#include <functional>
#include <future>
#include <regex>
#include <sstream>
#include <string>

#include "crypto/password_hash.h"
#include "gateway_fixture.h"
#include "redis_server.h"

namespace steward::test {

inline testing::AssertionResult has(const Bytes& text, BytesView part) {
  if (text.find(part) != Bytes::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << "'" << part << "' is not in: " << text.substr(0, 2000);
}

// One connection to each of the two.
struct Twin {
  void expect_same(const std::string& lines) {
    EXPECT_EQ(comparable(ours.say(lines)), comparable(with_hello_of_7_0(redis.say(lines))))
        << "for: " << lines;
  }
  // A message that the gateway sends too many shows in the next comparison.
  void expect_same_messages(const std::string& cause) {
    const Bytes expected = redis.say("");
    EXPECT_EQ(ours.receive(expected.size(), ""), expected) << "after: " << cause;
  }
  // It drops the values that differ from run to run.
  static Bytes comparable(const Bytes& replies) {
    static const std::regex varying(
        "\n(id|age-seconds|client-info)\r\n(?:([:,])|\\$\\d+\r\n)[^\r]*");
    return std::regex_replace(replies, varying, "\n$1$2");
  }

  RawClient ours;
  RawClient redis;
};

class TwinTest : public GatewayTest {
 protected:
  static constexpr BytesView kKeyName = "gateway";

  void SetUp() override {
    ASSERT_TRUE(redis_.running()) << "redis-server is needed and does not start";
    backend_.store().name_clients({{"", Bytes(kKeyName)}});
    backend_.store().apply_from({{}, {}, true}, kv::allowing_all_scripts().SerializeAsString());
    GatewayTest::SetUp();
  }

  RawClient client() const { return RawClient(gateway_->port()); }
  Twin twin() const { return {client(), RawClient(redis_.socket_path())}; }

  // It returns when the gateway has had the signals, and the answers to the reads that they cause.
  void on_gateway_thread(const std::function<void()>& change) {
    for (int step = 0; step < 4; ++step) {
      const auto done = std::make_shared<std::promise<void>>();
      const auto finished = done->get_future();
      boost::asio::post(context_, [&, done] {
        if (step == 0) change();
        backend_.signal();
        done->set_value();
      });
      finished.wait();
    }
  }

  void set_rule(BytesView name, const std::string& words) {
    kv::RulesOrder order;
    kv::RuleEdit& edit = *order.add_edits();
    edit.set_name(Bytes(name));
    edit.set_of_client(name == kKeyName);
    std::istringstream stream(words);
    for (std::string word; stream >> word;) {
      edit.add_words(word.starts_with('>') ? "#" + *crypto::hash_password(word.substr(1)) : word);
    }
    kv::Request request;
    request.set_rules_order(order.SerializeAsString());
    kv::Response response;
    on_gateway_thread([&] {
      response.ParseFromString(
          backend_.store().apply_from({{}, {}, true}, request.SerializeAsString()));
    });
    ASSERT_TRUE(response.has_rules()) << words;
  }

  void set_user_in_both(const std::string& name, const std::string& words) {
    set_rule(name, words);
    EXPECT_EQ(redis_admin_.say("ACL SETUSER " + name + " " + words), "+OK\r\n");
  }

 private:
  RedisServer redis_;
  RawClient redis_admin_{redis_.socket_path()};
};

}  // namespace steward::test
