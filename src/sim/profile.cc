#include "sim/profile.h"

#include <algorithm>

namespace steward::sim {

std::optional<Profile> profile_named(std::string_view name) {
  if (name == "dense") return Profile::kDense;
  if (name == "small") return Profile::kSmall;
  if (name == "bulk") return Profile::kBulk;
  return std::nullopt;
}

bool is_light(Profile profile) { return profile == Profile::kDense || profile == Profile::kSmall; }

Duration final_load(Profile profile, Duration longest) {
  if (!is_light(profile)) return longest;
  return std::min<Duration>(longest, profile == Profile::kDense ? 500ms : 1s);
}

}  // namespace steward::sim
