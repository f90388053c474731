// The sums of INCRBYFLOAT and HINCRBYFLOAT. Redis computes with `long double`, which differs
// between processors. These functions compute in software with the precision that the type has on
// x86-64.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/bytes.h"

namespace steward::kv {

inline constexpr std::size_t kLongestNumber = 400;
inline constexpr std::uint64_t kPricePerSum = 16'384;
inline constexpr BytesView kSumNotFinite = "ERR increment would produce NaN or Infinity";

bool is_float(BytesView text);
bool is_infinity(BytesView text);
// Both are floats. Returns nullopt if the sum exceeds the range of a double.
std::optional<Bytes> add_floats(BytesView first, BytesView second);

}  // namespace steward::kv
