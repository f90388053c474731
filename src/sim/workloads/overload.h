// Overloads a cluster with large writes, and measures what that costs and how long it lasts. One
// light client in each site writes a few bytes once a second, and so shows when the overload is
// over.
#pragma once

#include <cstddef>
#include <cstdint>

#include "sim/world.h"

namespace steward::sim {

struct HeavyLoad {
  // They are dealt out to the sites in turn, and each has at most one write outstanding.
  // Workload::other_requests must leave room for them.
  std::uint32_t writers = 36;
  std::size_t value_bytes = 50'000;  // All values differ.
  // With 0, a writer begins its next write as soon as one ends. Otherwise writes fall due at this
  // total rate, and one is skipped if all writers of its site are busy.
  std::uint64_t offered_bits_per_s = 0;
  Duration duration = 60s;  // No write begins later.
  Duration deadline = 30s;  // A write fails after this time.
};

struct RecoveryWatch {
  Duration prompt = 2s;      // A light write that takes longer is slow.
  Duration calm = 10s;       // The cluster has recovered once none was slow for this long.
  Duration patience = 240s;  // The watch ends if a write is slow or open this long after the load.
};

// The writes and their bytes are those of the heavy writers.
struct OverloadReport {
  std::uint64_t sent_bytes = 0;  // A client's own repeats do not count.
  std::uint64_t acknowledged_bytes = 0;
  std::uint64_t failed_writes = 0;
  std::uint64_t skipped_writes = 0;
  double goodput_bytes_per_s = 0;  // It counts what was acknowledged before the load ended.
  std::uint64_t link_bytes = 0;    // All wide-area links were given this much during the watch.
  Duration watched{0};
  Duration longest_light_wait{0};
  // This long after the load, the last heavy write and the last slow light write had ended.
  Duration recovery{0};
  bool has_recovered = false;

  double link_bytes_per_acknowledged_byte() const;
  double link_bytes_per_sent_byte() const;
};

// Starts the heavy writers alone, and returns at once.
void start_heavy_load(World& world, const HeavyLoad& load);

// Runs the world from the start of the load to the end of the watch.
OverloadReport run_overload(World& world, const HeavyLoad& load, const RecoveryWatch& watch = {});

}  // namespace steward::sim
