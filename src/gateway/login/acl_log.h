// Counts the refusals that one gateway's clients have met, and keeps the latest for ACL LOG. One
// thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "gateway/host.h"
#include "service/access/access.pb.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

struct Session;

class AclLog {
 public:
  static constexpr std::size_t kMostEntries = 128;  // as in Redis

  explicit AclLog(const Host& host) : host_(host) {}

  void add(const kv::Refusal& refusal, BytesView user, const Session& session, bool in_transaction);
  // Adds what the servers have refused.
  void add_all(const kv::Request& request, const kv::Response& response, const Session& session);
  // ACL LOG RESET does not change it.
  std::uint64_t count(kv::Refusal::Reason reason) const {
    return counts_.at(static_cast<std::size_t>(reason));
  }

  // Runs ACL LOG.
  void run(const kv::Command& command, kv::Value& reply);

 private:
  struct Subject {
    std::string_view reason;
    std::string_view context;
    Bytes object;
    Bytes user;

    bool operator==(const Subject&) const = default;
  };
  struct Entry {
    Subject subject;
    std::string client;
    Instant time;
    std::int64_t count = 1;
  };

  const Host& host_;
  std::deque<Entry> entries_;  // The newest is first.
  std::array<std::uint64_t, kv::Refusal::Reason_ARRAYSIZE> counts_{};
};

}  // namespace steward::gateway
