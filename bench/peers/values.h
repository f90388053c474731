// The values that the load generator writes. Each has kValueBytes bytes, and each is new, so that
// compression gains what it would gain on an application's data. Not thread-safe.
#pragma once

#include <cstdint>
#include <random>

#include "common/bytes.h"

namespace steward::bench {

inline constexpr std::size_t kValueBytes = 200;

class Values {
 public:
  // A session of a web shop: fixed field names, a random UUID, numbers, a time and common words.
  Bytes json();
  // Bytes that cannot be compressed.
  Bytes random();

 private:
  std::uint64_t below(std::uint64_t end) { return generator_() % end; }

  std::mt19937_64 generator_{std::random_device{}()};
};

}  // namespace steward::bench
