// The keys that one connection watches, with the versions that the cluster has given them.
// Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "common/bytes.h"
#include "service/request/kv.pb.h"

namespace steward::gateway {

class WatchedKeys {
 public:
  // Call it when a WATCH is sent. False means that these would be too many keys.
  [[nodiscard]] bool expect(const kv::Command& watch);
  // Takes the service's reply to it, and returns the one for the client.
  kv::Value take(const kv::Command& watch, const kv::Value& versions);
  // A WATCH was refused, so the next EXEC must not run.
  void fail() { has_failed_ = true; }

  bool empty() const { return versions_.empty(); }
  bool has_failed() const { return has_failed_; }
  std::size_t bytes() const { return bytes_; }  // that they add to a request
  void add_to(kv::Request& request) const;

 private:
  std::map<Bytes, std::uint64_t> versions_;  // 0 until the reply arrives
  std::size_t bytes_ = 0;
  bool has_failed_ = false;
};

}  // namespace steward::gateway
