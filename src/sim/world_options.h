// These options and a cluster configuration determine a simulated run (sim/world.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/cluster/machine.h"
#include "sim/workloads/site_clients.h"

namespace steward::sim {

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): a run has only one.
struct WorldOptions {
  std::uint64_t seed = 1;
  Crypto crypto = Crypto::kIdeal;
  std::uint32_t rules = kNewestRules;  // The cluster begins with this cluster version.
  NewStateMachine service = {};        // If it is set, it replaces the key-value store.
  Workload workload;
  std::uint32_t bad_clients = 0;  // sim/attacks/bad_client.h describes them.
  Costs costs;
  DiskModel disk;
  // More servers or sites may be Byzantine than the cluster tolerates. Agreement may then break,
  // and the checker reports it.
  bool beyond_tolerance = false;
  Duration bad_client_pause = 20ms;  // A bad client waits this long between its turns.
  state::ClientTable::Limits table = {};
  bool skips_spare_votes = false;
  std::optional<replica::Admission::Limits> admission = {};
  bool throttles = false;
  bool closes_connections = false;  // Otherwise the peers of a crashed server only meet silence.
  std::size_t bad_client_bytes = 0;
  std::optional<Testbed> testbed = {};  // It replaces the links of the cluster file.
  std::uint32_t cores = 0;              // All servers share them. With 0, each has its own.
  std::uint32_t lease_users = 0;        // Each site has this many (sim/workloads/lease_users.h).
  bool has_burst_of_deadlines = false;
  bool has_message_users = false;  // sim/workloads/message_users.h describes them.
  bool has_tiny_log = false;
  bool has_collection_users = false;  // sim/workloads/collection_users.h describes them.
  bool has_bursts_of_garbage = false;
  bool has_history_users = false;  // They join those of collections (workloads/history_users.h).
  bool has_redis_writers = false;  // sim/gateways/redis_writer.h describes them.
  // If it is set, each gateway has a client of its own, and looks for another site after so long.
  // Further users then give up, resend and change gateways (sim/gateways/roving_user.h).
  std::optional<Duration> patience_of_gateways = {};
  WallClocks clocks = {};
  // The first stores and runs begin as a founding leaves them. Otherwise they wait for one.
  bool is_founded = true;
  // This function receives a readable line for each thing that happens, as it happens.
  std::function<void(Duration at, const std::string& what)> tell;
};

}  // namespace steward::sim
