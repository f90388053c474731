// A Timeline records when a growing number, such as a link sequence, reached each of its values in
// the last few seconds. It is not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "common/time.h"

namespace steward::ordering {

class Timeline {
 public:
  static constexpr Duration kRemembered = 5s;

  struct Point {
    Duration time{0};
    std::uint64_t value = 0;
  };

  // A value that is not higher than the last changes nothing. A time before the last one counts as
  // that one. The time may lie ahead of `now`.
  void add(Point point, Duration now);
  // Returns the last point up to this time, or nullopt if the timeline does not go back so far.
  std::optional<Point> at(Duration time) const;
  std::uint64_t highest() const { return points_.empty() ? 0 : points_.back().value; }

 private:
  std::deque<Point> points_;
};

}  // namespace steward::ordering
