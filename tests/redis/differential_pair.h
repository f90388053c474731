// A redis-server and a store behind a gateway's connection, which have to answer alike.
#pragma once

#include <gtest/gtest.h>

#include <regex>
#include <string>
#include <vector>

#include "local_gateway.h"
#include "redis_server.h"

namespace steward::test {

using Words = std::vector<std::string>;

inline Bytes encode(const Words& words) {
  Bytes bytes = "*" + std::to_string(words.size()) + "\r\n";
  for (const std::string& word : words) {
    bytes += "$" + std::to_string(word.size()) + "\r\n" + word + "\r\n";
  }
  return bytes;
}

inline constexpr std::string_view kMark = "$8\r\n<marked>\r\n";

inline kv::KvStore store_with_scripts() {
  kv::KvStore store = kv::new_store();
  store.apply_from({{}, {}, true}, kv::allowing_all_scripts().SerializeAsString());
  return store;
}

// Both sides of the comparison.
class Pair {
 public:
  Pair() : redis_(server().socket_path()) { redis(encode({"flushall"})); }
  // Both ask for a password.
  Pair(const RedisServer& locked, std::optional<gateway::Access> access)
      : redis_(locked.socket_path()), local_(store_, std::move(access)) {}

  // One server for all tests of this program, with a clean database for each.
  static RedisServer& server() {
    static RedisServer instance;
    return instance;
  }

  // Redis' replies, which must not be to a transaction being queued.
  Bytes redis(BytesView bytes) {
    redis_.send(bytes);
    redis_.send(encode({"echo", "<marked>"}));
    Bytes replies = redis_.receive(0, kMark);
    if (replies.ends_with(kMark)) replies.resize(replies.size() - kMark.size());
    return replies;
  }
  Bytes ours(BytesView bytes) { return local_.exchange(bytes); }
  bool closing() const { return local_.closing(); }

  // What Redis says too much shows in the next comparison, or where both close.
  void expect_equal(BytesView bytes) {
    static const std::regex id_field("\r\nid\r\n:[0-9]+\r\n");
    const Bytes mine = ours(bytes);
    redis_.send(bytes);
    const Bytes theirs = closing() ? redis_.receive_all() : redis_.receive(mine.size(), "");
    ASSERT_EQ(std::regex_replace(mine, id_field, "\r\nid\r\n:7\r\n"),
              std::regex_replace(with_hello_of_7_0(theirs), id_field, "\r\nid\r\n:7\r\n"))
        << "for: " << bytes.substr(0, 2000);
  }

 private:
  RawClient redis_;
  kv::KvStore store_ = store_with_scripts();
  LocalConnection local_{store_};
};

}  // namespace steward::test
