// BulkWriters build a state of many keys and megabytes, and go on changing it, beside the users of
// each site and for as long as those ask. The checker compares their results like any others. One
// thread uses it, and it does not move.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "sim/world.h"

namespace steward::sim {

class BulkWriters {
 public:
  static constexpr std::size_t kValueBytes = 1 << 10;
  static constexpr std::size_t kUpdateBytes = 64 * kValueBytes;
  static constexpr std::uint64_t kKeys = 16 << 10;    // They are then overwritten in turn.
  static constexpr std::uint32_t kBurstUpdates = 96;  // of all sites together
  static constexpr std::size_t kBurstUpdateBytes = 128 << 10;

  // `world` must not run after this object is gone.
  explicit BulkWriters(World& world) : world_(world) {}

  // Each writer waits for `pause` between an answer and its next update.
  void start(Duration pause);
  // Submits the burst at once. Workload::other_requests must leave room for it.
  void burst_after(Duration time);
  // From the first call on, the writers send only a fixed number of further updates.
  void limit_volume();

 private:
  void write(SiteId site);
  Bytes next_payload(std::size_t values, std::size_t value_bytes, std::uint64_t keys);

  World& world_;
  Duration pause_{0};
  std::uint64_t written_ = 0;           // keys
  std::optional<std::uint64_t> limit_;  // `written_` ends here.
};

}  // namespace steward::sim
