// The highest value of each shared counter that any user has been told. Counters only grow, so a
// linearizable read must find at least the floors of the moment at which it began. Sequence numbers
// would not do, because an answer may name an older state that has the same values.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

namespace steward::sim {

class CounterFloors {
 public:
  static constexpr std::size_t kCounters = 8;

  void note(std::size_t counter, std::int64_t value) {
    floors_.at(counter) = std::max(floors_.at(counter), value);
  }
  std::int64_t of(std::size_t counter) const { return floors_.at(counter); }

 private:
  std::array<std::int64_t, kCounters> floors_{};
};

}  // namespace steward::sim
