// How much room one connection's requests reserve for their results
// (docs/protocols/clients.md#limits-on-results-and-work). Too little costs another attempt, and too
// much delays other connections. Not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "service/exchange/load.h"
#include "wire/limits.h"

namespace steward::kv {

class Reservation {
 public:
  // Every query may have a result of this size. The number of queries bounds the sum of those.
  static constexpr std::size_t kShortQueryBytes = 16 << 10;

  // Returns the most that the result may have, and notes in `load` how much room that takes.
  std::uint32_t reserve(Load& load, std::size_t commands, bool is_ordered) {
    const std::size_t usual = kLeastBytes + commands * kCommandBytes + load.values * value_bytes_;
    const std::size_t free = is_ordered ? 0 : kShortQueryBytes;
    last_ = std::min(std::max({usual, needed_, free}), limits::kMaxResultBytes);
    // The room of a query is soon free again, so it is better to take too much than many attempts.
    growth_ = is_ordered ? 2 : 8;
    load.reserved = last_ > free ? last_ : 0;
    return static_cast<std::uint32_t>(last_);
  }

  // So many values of the size that is now expected fill about a megabyte.
  std::size_t values_at_once() const {
    return value_bytes_ > kLeastValueBytes ? (1 << 20) / value_bytes_ + 1 : SIZE_MAX;
  }

  // The last attempt stopped at a reply of about this size. Growth in any case ends the attempts.
  void was_too_small(std::size_t needed, bool made_progress) {
    needed_ = std::max(needed, made_progress ? last_ : growth_ * last_);
    value_bytes_ = std::max(value_bytes_, std::min(needed, limits::kMaxValueBytes + kLeastBytes));
  }

  void was_enough(std::size_t result_bytes, std::size_t values) {
    needed_ = 0;
    if (values == 0) return;
    value_bytes_ = std::max({result_bytes / values * 5 / 4, value_bytes_ / 2, kLeastValueBytes});
  }

 private:
  static constexpr std::size_t kLeastBytes = 256;
  static constexpr std::size_t kCommandBytes = 32;
  static constexpr std::size_t kLeastValueBytes = 512;

  std::size_t value_bytes_ = kLeastValueBytes;  // expected of each reply that may be long
  std::size_t needed_ = 0;                      // by the next attempt
  std::size_t last_ = 0;
  std::size_t growth_ = 2;  // It applies if the last attempt was too small for its first reply.
};

}  // namespace steward::kv
