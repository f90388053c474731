// A profile decides what a seed spends its time on (docs/verification.md#profiles).
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/time.h"

namespace steward::sim {

enum class Profile : std::uint8_t {
  kAny,    // The seed may draw anything.
  kDense,  // One family of faults strikes often, and no optional mechanism is in use.
  kSmall,  // All faults and mechanisms meet a light load of small values.
  kBulk,   // The seed may draw anything, and often draws large amounts of data.
};

std::optional<Profile> profile_named(std::string_view name);

// Light runs have at most two users in each site, who pause between their requests.
bool is_light(Profile profile);

// Returns how long the load lasts after a quorum has been healed.
Duration final_load(Profile profile, Duration longest);

}  // namespace steward::sim
