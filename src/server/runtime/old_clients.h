// Finds the connected clients of releases 0.1 and 0.2, which cannot follow a change of the
// configuration. A later gateway or library asks for the epoch first on each connection, and a
// command sends a request that is neither a read nor an update. It is thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "common/bytes.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "net/links.h"

namespace steward::runtime {

class OldClients {
 public:
  // An idle old client sends nothing. A current one has asked long before this time has passed.
  static constexpr Duration kLongestSilence = 5s;
  static constexpr std::size_t kMostNames = 64;

  explicit OldClients(std::shared_ptr<const crypto::KeyDirectory> keys);

  // Times are monotonic. Connections of keys that belong to no client are ignored.
  void on_open(net::ClientConnectionId connection, const Bytes& key, Duration now);
  void on_frame(net::ClientConnectionId connection, BytesView frame);
  void on_closed(net::ClientConnectionId connection);

  // If there are too many, these are the first in the alphabet, so that servers name the same.
  std::set<std::string> names(Duration now) const;

 private:
  struct Suspect {
    std::string name;
    Duration old_from{0};  // It counts as old from this time on.
  };

  const std::shared_ptr<const crypto::KeyDirectory> keys_;
  mutable std::mutex mutex_;  // guards what follows
  std::map<net::ClientConnectionId, Suspect> suspects_;
};

}  // namespace steward::runtime
