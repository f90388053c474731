// How many connections a server accepts, and how its limit on open files lowers those numbers
// (docs/protocols/clients.md#connections).
#pragma once

#include <cstddef>

namespace steward::net {

// A server has this room for each site, because all sites' gateways may connect to it. It has the
// same room once more for other programs, and for gateways that overlap during a restart.
inline constexpr std::size_t kClientsPerSite = 1024;
inline constexpr std::size_t kOperatorConnections = 64;
inline constexpr std::size_t kPendingHandshakes = 256;
// Connections leave so many descriptors unused, or half of a smaller limit. That covers RocksDB's
// tables, the HTTP server, and the record files that appear between two counts.
inline constexpr std::size_t kSpareFiles = 256;

struct ConnectionRoom {
  std::size_t clients = 0;
  std::size_t operators = kOperatorConnections;  // These are reserved in addition.
  std::size_t handshakes = kPendingHandshakes;
  bool is_cut_by_files = false;  // The limit on open files has lowered `clients`.
};

inline ConnectionRoom full_room(std::size_t sites) { return {kClientsPerSite * (sites + 1)}; }

struct OpenFiles {
  std::size_t limit = 0;  // This is the soft limit.
  std::size_t open = 0;
};

// Counts the descriptors of this process, in a time that grows with their number. Without /proc, it
// assumes that half of the limit is in use.
OpenFiles count_open_files();

// Returns the part of `wanted` that fits beside the other files. `connections` of the open files
// already take up this room. A few connections of each kind are always allowed.
ConnectionRoom room_within(const ConnectionRoom& wanted, OpenFiles files, std::size_t connections);

}  // namespace steward::net
