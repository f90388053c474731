// The sizes of the pools of threads that follow the number of processors
// (docs/architecture.md#threads). Pools that only wait for a disk have fixed limits instead.
#pragma once

#include <algorithm>
#include <cstddef>

namespace steward {

struct PoolSizes {
  std::size_t verifying = 0;    // for each of a server's two queues that verify signatures
  std::size_t compacting = 0;   // for RocksDB's flushes and compactions together
  std::size_t simulations = 0;  // processes of `steward sim --seeds`

  bool operator==(const PoolSizes&) const = default;
};

// No pool is empty, so work that is stuck in one never stops another. A server's pools have
// ceilings because all their results pass through its single protocol thread.
constexpr PoolSizes pool_sizes(std::size_t processors) {
  return {.verifying = std::clamp<std::size_t>(processors / 2, 1, 8),
          .compacting = std::clamp<std::size_t>(processors / 4, 2, 4),
          .simulations = std::clamp<std::size_t>(processors / 2, 1, 16)};
}

}  // namespace steward
