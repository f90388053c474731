// Says which messages of a link a SiteData carries.
#pragma once

#include <cstdint>
#include <utility>

#include "wire/site.pb.h"

namespace steward::site {

// Returns the first and the last link sequence, or {0, 0} if it holds only acknowledgements.
inline std::pair<std::uint64_t, std::uint64_t> link_range(const wire::SiteData& data) {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
  for (const wire::Leaf& leaf : data.leaves()) {
    if (leaf.type() == wire::LEAF_ACK) continue;
    // A skip voids all before it, so it may be drawn whatever is missing.
    if (first == 0) first = leaf.type() == wire::LEAF_SKIP ? 1 : leaf.link_sequence();
    last = leaf.link_sequence();
  }
  return {first, last};
}

}  // namespace steward::site
