// OfferCredit forgives the holder of a role the round trips that its offers of bodies need
// (docs/protocols/pace.md#offers). All times are real. It is not thread-safe.
#pragma once

#include <cstdint>

#include "common/time.h"
#include "server/ordering/pace/debt.h"

namespace steward::ordering {

// Returns the time that offers may cost a correct sender until its window holds so many bytes.
Duration time_for_offers(std::uint64_t bytes, Duration round_trip);

class OfferCredit {
 public:
  // Returns the part of `late` that is forgiven, which keeps the unpaid credit within `limit`.
  Duration forgive(Duration late, Duration limit);
  // The holder has been punctual for this time, which has not yet been passed to `debt`.
  void repay(Duration time, const Debt& debt);

 private:
  Duration unpaid_{0};
};

}  // namespace steward::ordering
