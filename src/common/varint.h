// Numbers with 7 bits to a byte, the lowest first.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace steward {

inline void append_number(Bytes& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7) out += static_cast<char>(number | 0x80);
  out += static_cast<char>(number);
}

// A number that is cut off has the bits that are there.
inline std::uint64_t take_number(BytesView& in) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const std::uint64_t byte = static_cast<std::uint8_t>(in.front());
    in.remove_prefix(1);
    number |= (byte & 0x7f) << shift;
    if (byte < 0x80) break;
  }
  return number;
}

}  // namespace steward
