// The ids of a client's queries.
#pragma once

#include <cstdint>

#include "client/client.h"

namespace steward::client {

// After so many queries, a read is ordered.
inline constexpr std::uint32_t kQueryAttempts = 2;

// A query's id names its attempt too, so that an answer to the first is not taken for the second's.
constexpr std::uint64_t query_id(RequestId request, std::uint32_t attempt) {
  return request * kQueryAttempts + attempt;
}

}  // namespace steward::client
