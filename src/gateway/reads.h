// How a gateway answers reads (docs/redis.md#consistency).
#pragma once

#include <cstdint>

namespace steward::gateway {

enum class Reads : std::uint8_t {
  kLocal,               // A connection can still ask for linearizable ones.
  kLinearizable,        // A connection can accept local ones with READONLY.
  kAlwaysLinearizable,  // READONLY has no effect.
};

}  // namespace steward::gateway
