#include "process/server_pools.h"

#include <fmt/core.h>

#include "common/pool_sizes.h"
#include "common/processors.h"

namespace steward::process {
namespace {

PoolSizes pools_of_server(std::size_t threads) {
  PoolSizes sizes = pool_sizes(usable_processors());
  if (threads > 0) sizes.verifying = threads;
  return sizes;
}

}  // namespace

void size_pools(std::size_t threads, runtime::ServerHostOptions& options) {
  options.verify_threads = pools_of_server(threads).verifying;
  // ThresholdSign needs results in the order of their jobs. It could otherwise publish a share that
  // was made with keys that a renewal has replaced.
  options.signing_threads = 1;
}

std::string describe_pools(std::size_t threads) {
  const PoolSizes sizes = pools_of_server(threads);
  return fmt::format(
      "usable processors: {0}; threads: {1} to verify servers, {1} to verify clients, {2} to "
      "compact",
      usable_processors(), sizes.verifying, sizes.compacting);
}

}  // namespace steward::process
