// Requests that travel as one update or query, or their results
// (docs/protocols/clients.md#client-side-batching):
// each part as append_framed writes it. Part of rules 5.
#pragma once

#include <vector>

#include "common/byte_reader.h"

namespace steward::wire {

inline constexpr std::size_t kMaxParts = 256;
inline constexpr std::size_t kEnoughResultBytes = 256 << 10;  // no further part begins then

inline Bytes pack_of(const std::vector<BytesView>& parts) {
  Bytes pack;
  for (const BytesView part : parts) append_framed(pack, part);
  return pack;
}

// None, if it is no pack.
inline std::vector<BytesView> parts_of(BytesView pack) {
  std::vector<BytesView> parts;
  for (ByteReader in(pack); !in.at_end();) {
    parts.push_back(in.framed());
    if (!in.ok() || parts.size() > kMaxParts) return {};
  }
  return parts;
}

}  // namespace steward::wire
