// Resends recognises a write that a client library sends again on a new connection, after it has
// given up on the first (docs/protocols/windows.md#resends). It decides only, and the caller
// answers the connections. Times count from any fixed instant. It is not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "common/time.h"
#include "crypto/sha256.h"
#include "service/request/checked_command.h"

namespace steward::gateway {

// Whether a second execution leaves the same behind as the first, and has the same reply.
bool only_overwrites(const kv::CheckedCommand& command);

class Resends {
 public:
  using Id = std::uint64_t;  // of a connection
  using HasLeft = std::function<bool(Id)>;

  static constexpr Duration kRememberedFor = 10s;  // after the outcome

  struct Claim {
    bool must_wait = false;  // Otherwise the original may have been executed.
    // An earlier resend has waited, and its client has left too. It waits no more.
    std::optional<Id> displaced = {};
  };

  explicit Resends(HasLeft has_left) : has_left_(std::move(has_left)) {}

  bool empty() const { return writes_.empty(); }
  // This write is under way, and its client may give up on it.
  void add(Id sender, const crypto::Digest& digest);
  // It returns nullopt unless this is a resend. Each original has at most one.
  std::optional<Claim> claim(Id sender, const crypto::Digest& digest);
  // The sender's write has ended. It returns the connection that has waited for that, if any.
  std::optional<Id> end(Id sender, bool may_be_executed, Duration now);
  void expire(Duration now);

 private:
  struct Write {
    Id sender = 0;
    std::optional<Id> waiter = {};
    std::optional<Duration> ended_at = {};
  };
  using Writes = std::multimap<crypto::Digest, Write>;

  const HasLeft has_left_;
  Writes writes_;
  std::map<Id, Writes::iterator> under_way_;
};

}  // namespace steward::gateway
