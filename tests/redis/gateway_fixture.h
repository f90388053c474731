// A listening gateway with a KvStore behind it, and clients as people have them, for tests.
#pragma once

#include <gtest/gtest.h>
#include <hiredis/hiredis.h>

#include <array>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>

#include "gateway/socket/gateway.h"
#include "local_gateway.h"

namespace steward::test {

using Reply = std::unique_ptr<redisReply, void (*)(void*)>;

class GatewayTest : public testing::Test {
 protected:
  void SetUp() override {
    auto listening = gateway::Gateway::listen(context_, options(), backend_);
    ASSERT_TRUE(listening.ok()) << listening.error().message;
    gateway_ = std::move(listening).value();
    thread_ = std::thread([this] { context_.run(); });
  }
  void TearDown() override {
    context_.stop();
    if (thread_.joinable()) thread_.join();
  }

  virtual gateway::GatewayOptions options() {
    gateway::GatewayOptions options;
    options.max_connections = 100;
    return options;
  }

  std::string port() const { return std::to_string(gateway_->port()); }

  // What a command line prints, both streams; its exit status must be 0.
  static std::string shell(const std::string& line) {
    std::FILE* pipe = ::popen((line + " 2>&1").c_str(), "r");
    std::string text;
    std::array<char, 4096> buffer{};
    std::size_t size = 0;
    while ((size = std::fread(buffer.data(), 1, buffer.size(), pipe)) > 0) {
      text.append(buffer.data(), size);
    }
    EXPECT_EQ(::pclose(pipe), 0) << line << "\n" << text;
    return text;
  }
  std::string cli(const std::string& arguments) {
    return shell("redis-cli -p " + port() + " " + arguments);
  }
  std::unique_ptr<redisContext, void (*)(redisContext*)> connect() {
    return {redisConnect("127.0.0.1", gateway_->port()), redisFree};
  }
  static Reply ask(redisContext* client, std::initializer_list<std::string_view> words) {
    std::vector<const char*> texts;
    std::vector<std::size_t> sizes;
    for (const std::string_view word : words) {
      texts.push_back(word.data());
      sizes.push_back(word.size());
    }
    void* reply =
        redisCommandArgv(client, static_cast<int>(texts.size()), texts.data(), sizes.data());
    return {static_cast<redisReply*>(reply), freeReplyObject};
  }

  boost::asio::io_context context_;
  LocalBackend backend_{context_};
  std::unique_ptr<gateway::Gateway> gateway_;
  std::thread thread_;
};

}  // namespace steward::test
