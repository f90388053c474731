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

}  // namespace steward::wire
