// A receipt is a Delivery that a trusted node has signed (docs/protocols/trusted-nodes.md).
#pragma once

#include <algorithm>

#include "common/ids.h"
#include "wire/trusted.pb.h"

namespace steward::wire {

// The highest sequence number that this receipt proves to be ordered.
inline Sequence ordered_up_to(const Delivery& receipt) {
  return std::max<Sequence>(receipt.sequence(), receipt.confirmed().sequence());
}

// Batches after the end of an epoch are not executed, and the next epoch uses their positions.
inline Sequence executed_up_to(const Delivery& receipt) {
  const Sequence ordered = ordered_up_to(receipt);
  return receipt.ended_at() == 0 ? ordered : std::min<Sequence>(ordered, receipt.ended_at());
}

}  // namespace steward::wire
