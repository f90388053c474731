#include "sim/drawn_limits.h"

#include <algorithm>
#include <cstddef>

namespace steward::sim {
namespace {

constexpr std::uint64_t kFullLoad = 32;  // one run in so many
constexpr std::uint64_t kFullBulkLoad = 8;
constexpr Duration kShortestThought{10'000};
constexpr Duration kLongestThought{200'000};
constexpr Duration kShortestPatience{200'000};
constexpr Duration kLongestDensePatience{300'000};
constexpr Duration kShortestLightThought{60'000};
constexpr std::uint32_t kMostLightUsers = 2;
constexpr Duration kLongestWay{10'000};  // between servers of a site
constexpr Duration kNearestSites{1'000};
constexpr std::uint32_t kSmallestBatch = 512;   // bytes
constexpr std::uint32_t kShortestInterval = 4;  // sequences between checkpoints

// The time-outs of Steward are multiples of T1, which is three round trips and what the sites take
// meanwhile. Where sites are near, leader sites change several times in a run.
void draw_distance(ClusterConfig& config, Random& random) {
  Duration& wide = config.topology.wide.latency;
  wide = random.between(std::min(wide, kNearestSites), wide);
  const Duration shortest = 6 * longest_latency(config) + 16 * config.topology.local.latency + 20ms;
  config.timeouts.view_change = random.between(shortest, 2 * shortest);
}

}  // namespace

std::int64_t weight_of_update(const ClusterConfig& config) {
  std::size_t pairs = 0;
  for (const SiteConfig& site : config.sites) {
    const bool lies = site.protocol == LocalProtocol::kPbft;
    pairs += site.servers.size() * (lies ? site.servers.size() : 1) + site.executors.size();
  }
  return 1 + static_cast<std::int64_t>(pairs / 16);
}

WorldOptions with_drawn_load(const ClusterConfig& config, const RunOptions& options) {
  WorldOptions world = options.world;
  Random random(options.world.seed ^ 0x10adULL);
  const bool light = is_light(options.profile);
  if (light) world.workload.users = std::min(world.workload.users, kMostLightUsers);
  world.workload.users = 1 + static_cast<std::uint32_t>(random.below(world.workload.users));
  // Some runs as fast as it goes.
  const std::uint64_t one_in = options.profile == Profile::kBulk ? kFullBulkLoad : kFullLoad;
  if (random.below(one_in) == 0 && !light) return world;
  const Duration shortest = light ? kShortestLightThought : kShortestThought;
  world.workload.think = random.between(shortest, kLongestThought) * weight_of_update(config);
  return world;
}

ClusterConfig with_drawn_limits(ClusterConfig config, const RunOptions& options) {
  Random random(options.world.seed ^ 0x817d0ULL);
  OrderingConfig& ordering = config.ordering;
  const bool is_dense = options.profile == Profile::kDense;
  if (options.draws_in_range || (random.below(4) == 0 && !is_dense)) return config;
  const std::uint32_t interval = kShortestInterval << random.below(5);
  const std::uint32_t window = 1 + static_cast<std::uint32_t>(random.below(ordering.local_window));
  ordering.checkpoint_interval = std::min(ordering.checkpoint_interval, interval);
  ordering.local_window = window;
  // A full window takes batches that are full.
  ordering.max_batch_bytes = std::min(ordering.max_batch_bytes, kSmallestBatch << random.below(7));
  Duration& patience = config.timeouts.view_change;
  if (is_dense) patience = std::min(patience, kLongestDensePatience);
  patience = random.between(std::min(patience, kShortestPatience), patience);
  Duration& latency = config.topology.local.latency;
  latency = random.between(latency, std::max(latency, kLongestWay));
  if (config.wide == WideProtocol::kSteward) draw_distance(config, random);
  return config;
}

}  // namespace steward::sim
