// The updates that each client key has given this server, and that are not answered yet. Further
// ones of a key that has its share wait unverified, where they cost nobody anything: passed on,
// they would stand before those of others at the leader. Reads no clock. Not thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <utility>

#include "common/time.h"
#include "site/application.h"

namespace steward::runtime {

class OpenUpdates {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Some are never answered: each counts for `lease` at most.
  OpenUpdates(std::size_t share, Duration lease) : share_(share), lease_(lease) {}

  // When the next one of this key may follow, unless close() says so before.
  Time open(const site::UpdateKey& key, Time now) {
    auto& open = open_[key.client];
    open.emplace(std::pair(key.session, key.timestamp), now + lease_);
    if (open.size() > share_)
      std::erase_if(open, [now](const auto& one) { return one.second <= now; });
    return open.size() < share_ ? now : now + lease_;
  }

  // True if that has made room.
  bool close(const site::UpdateKey& key) {
    auto& open = open_[key.client];
    return open.erase({key.session, key.timestamp}) > 0 && open.size() + 1 == share_;
  }

 private:
  const std::size_t share_;
  const Duration lease_;
  std::map<Bytes, std::map<std::pair<std::uint64_t, std::uint64_t>, Time>> open_;
};

}  // namespace steward::runtime
