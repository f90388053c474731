// The updates that each client key has given this server, and that are not answered yet. Further
// ones of a key that has its share wait unverified, where they cost nobody anything: passed on,
// they would stand before those of others at the leader. A repeat is passed on, too, so it counts
// like any other. One answer ends all copies, and those of an executed update at once: so there is
// a rate for them besides. Reads no clock. Not thread-safe.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <utility>

#include "common/time.h"
#include "site/application.h"

namespace steward::runtime {

class OpenUpdates {
 public:
  using Time = std::chrono::steady_clock::time_point;
  struct Share {
    std::size_t updates = 0;
    std::size_t bytes = 0;
    int repeats = 1;  // in a lease
  };

  // Some are never answered: each counts for `lease` at most.
  OpenUpdates(Share share, Duration lease) : share_(share), lease_(lease) {}

  // When the next one of this key may follow, unless close() says so before.
  Time open(const site::UpdateKey& key, std::size_t bytes, Time now);
  // Likewise, if that has made room. `executed`: just now, so that one copy was no repeat.
  std::optional<Time> close(const site::UpdateKey& key, bool executed, Time now);

 private:
  struct Update {
    Time until;
    std::size_t bytes = 0;
  };
  struct Client {
    std::multimap<std::pair<std::uint64_t, std::uint64_t>, Update> updates;  // session, timestamp
    std::size_t bytes = 0;
    Time repeats_paid = Time::min();
  };

  bool is_full(const Client& client) const {
    return client.updates.size() >= share_.updates || client.bytes >= share_.bytes;
  }

  const Share share_;
  const Duration lease_;
  std::map<Bytes, Client> clients_;
};

}  // namespace steward::runtime
