// The open connections of each client key. It is thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <set>

#include "common/bytes.h"
#include "net/links.h"

namespace steward::runtime {

class ClientConnections {
 public:
  void on_open(net::ClientConnectionId connection, const Bytes& key) {
    const std::lock_guard lock(mutex_);
    keys_.emplace(connection, key);
    by_key_[key].insert(connection);
  }

  void on_closed(net::ClientConnectionId connection) {
    const std::lock_guard lock(mutex_);
    const auto key = keys_.find(connection);
    if (key == keys_.end()) return;
    const auto connections = by_key_.find(key->second);
    connections->second.erase(connection);
    if (connections->second.empty()) by_key_.erase(connections);
    keys_.erase(key);
  }

  void send_to_all(const Bytes& key, const Bytes& frame, net::Links& links) const {
    const std::lock_guard lock(mutex_);
    const auto connections = by_key_.find(key);
    if (connections == by_key_.end()) return;
    for (const auto connection : connections->second) links.send_client(connection, frame);
  }

 private:
  mutable std::mutex mutex_;  // It guards what follows.
  std::map<Bytes, std::set<net::ClientConnectionId>> by_key_;
  std::map<net::ClientConnectionId, Bytes> keys_;
};

}  // namespace steward::runtime
