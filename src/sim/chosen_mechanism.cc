// Defines `is_chosen` of swarm.h, through which every draw of a mechanism passes.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "crypto/sha256.h"
#include "sim/swarm.h"

namespace steward::sim {
namespace {

// supported_range_test.cc fails if this list lacks a draw.
constexpr auto kDrawsThatChangeSettings = std::to_array<std::string_view>({
    "a queue may starve for only one budget",
    "a site returns to a large state",
    "accountability",
    "another wide window",
    "few updates in a proposal",
    "frames between sites are compressed",
    "key shares are renewed",
    "little patience with a censor",
    "little room for awaited results",
    "sessions expire",
    "short wide checkpoint intervals",
    "small limits of admission",
    "small links",
    "the unoptimised form",
});

}  // namespace

bool is_chosen(DrawnRun& run, const RunOptions& options, const std::string& mechanism,
               std::uint64_t one_in, Random& random) {
  random = Random(options.world.seed ^ read_u64(crypto::sha256(mechanism).view(), 0));
  const bool is_forced = std::ranges::count(options.forced_draws, mechanism) > 0;
  if (random.below(one_in) != 0 && !is_forced) return false;
  if (options.draws_in_range && std::ranges::count(kDrawsThatChangeSettings, mechanism) > 0) {
    return false;
  }
  run.mechanisms.push_back(mechanism);
  return true;
}

}  // namespace steward::sim
