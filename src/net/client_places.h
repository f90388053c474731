// Decides which connections of clients a server keeps when there are too many
// (docs/protocols/clients.md#connections). It has no I/O and no clock, and is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/bytes.h"
#include "common/time.h"
#include "net/connection_room.h"
#include "wire/client.pb.h"

namespace steward::net {

class ClientPlaces {
 public:
  using Id = std::uint64_t;  // A later connection has a higher one.

  // A refused client tries again well within this time, so the report lasts as long as its cause.
  static constexpr Duration kReportedFor = 30s;
  static constexpr std::size_t kMostReported = 16;

  // This connection has no place any more, and the caller has to close it.
  struct Refused {
    Id id = 0;
    wire::ConnectionRefusal why;
  };

  explicit ClientPlaces(const ConnectionRoom& room) : room_(room) {}

  // The result is the new connection, or one that it displaces. Times are monotonic.
  [[nodiscard]] std::optional<Refused> add(Id id, const Bytes& key, bool is_operator, Duration now);
  // It ignores a connection that has no place.
  void remove(Id id);
  // Returns the connections that no longer fit.
  [[nodiscard]] std::vector<Refused> resize(const ConnectionRoom& room, Duration now);

  std::size_t size() const { return keys_.size(); }
  // Lists the keys that were lately refused, the largest first. `client` is the key itself.
  std::vector<wire::RefusedClients> lately_refused(Duration now) const;

 private:
  struct Refusals {
    wire::ConnectionRefusal last;
    Duration at{0};
    std::uint64_t times = 0;
  };

  std::size_t shared() const { return keys_.size() - reserved_.size(); }
  std::size_t shared_by(const Bytes& key) const;
  void share(Id id, const Bytes& key);
  Id newest_of_largest_key() const;
  Refused refuse(Id id, Duration now);

  ConnectionRoom room_;
  std::map<Id, Bytes> keys_;
  std::set<Id> reserved_;                            // These are in the room for operators.
  std::map<Bytes, std::set<Id>> shared_;             // These are all others, by key.
  std::set<std::pair<std::size_t, Bytes>> ranking_;  // It has the sizes of those sets.
  std::map<Bytes, Refusals> refusals_;               // The key directory bounds it.
};

}  // namespace steward::net
