// Decides which updates are heavy. A client repeats those later, and to one server at a time.
#pragma once

#include <algorithm>
#include <cstddef>

#include "client/trust.h"

namespace steward::client {

// Returns for how many periods of T0 an update may be under way, or 0 if it is light.
inline std::size_t patience_for(const Trust& trust, std::size_t bytes, std::size_t all_bytes) {
  constexpr std::size_t kLightBytes = 4 << 10;
  constexpr std::size_t kLightLoadBytes = 64 << 10;
  constexpr std::size_t kBytesInT0 = 512 << 10;  // A slow cluster is thought to order so much.
  // No load is light if its copies would cross to every other site. Executors are the exception,
  // because they hold the results, and single copies would reach them only after all trusted nodes.
  const auto has_executors = [](const SiteTrust& site) { return site.trusted_nodes > 0; };
  const bool may_ask_all =
      trust.sites().size() == 1 || std::ranges::any_of(trust.sites(), has_executors);
  if (bytes <= kLightBytes || (may_ask_all && all_bytes <= kLightLoadBytes)) return 0;
  return 1 + all_bytes / kBytesInT0;
}

}  // namespace steward::client
