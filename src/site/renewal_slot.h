// Names one contribution to a key renewal. A slot is filled by the first message for it that is
// ordered, so a server queues at most one.
#pragma once

#include <compare>
#include <cstdint>

#include "common/ids.h"

namespace steward::site {

struct RenewalSlot {
  enum class Kind : std::uint8_t { kOrder, kNote, kOffer, kDeal, kComplaint, kDone };

  Kind kind = Kind::kOrder;
  ServerIndex from = 0;  // 0 for an operator's order
  // Of the deal that a complaint is about.
  std::uint64_t epoch = 0;
  ServerIndex dealer = 0;

  auto operator<=>(const RenewalSlot&) const = default;
};

}  // namespace steward::site
