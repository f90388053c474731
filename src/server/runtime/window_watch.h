// Measures whether the leader's window is what limits the cluster
// (docs/operations.md#links-between-sites). It has no clock, and is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "common/time.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::runtime {

class WindowWatch {
 public:
  static constexpr std::size_t kIntervals = 10;

  // `config` outlives this object.
  explicit WindowWatch(const ClusterConfig& config) : config_(config) {}

  // The owner calls this about once a second.
  void look(const wire::StatusReply& status, Duration now);
  // `status` must already list its peers.
  void fill(wire::StatusReply& status) const;

 private:
  struct Look {
    Duration time;
    std::uint64_t ordered_bytes;
    bool window_holds;
  };

  bool is_outgrown(const wire::StatusReply& status, std::uint64_t bytes_per_s) const;

  const ClusterConfig& config_;
  std::deque<Look> looks_;
};

}  // namespace steward::runtime
