// The keyed hash that gives each key its position. Pure and thread-safe.
#pragma once

#include <array>
#include <cstdint>

#include "common/bytes.h"

namespace steward::kv {

// All servers of a cluster have the same one, and clients should not know it.
using HashKey = std::array<std::uint8_t, 16>;

std::uint64_t hash_of(const HashKey& hash_key, BytesView key);

}  // namespace steward::kv
