// The result of an ordered read with a nonce (docs/protocols/proofs.md). Clients compare all of it,
// so no server can move bytes between its two parts.
#pragma once

#include <optional>

#include "wire/pack.h"

namespace steward::wire {

struct ClaimedResult {
  BytesView claim;  // It is empty if the read cannot be proved.
  BytesView result;

  Bytes encode() const { return pack_of({claim, result}); }
  static std::optional<ClaimedResult> decode(BytesView encoded) {
    const std::vector<BytesView> parts = parts_of(encoded);
    if (parts.size() != 2) return std::nullopt;
    return ClaimedResult{parts[0], parts[1]};
  }
};

}  // namespace steward::wire
