#include "server/ordering/pace/timeline.h"

#include <algorithm>
#include <iterator>

namespace steward::ordering {
namespace {

// This bounds the number of points.
constexpr Duration kTimelineResolution = 1ms;

}  // namespace

void Timeline::add(Point point, Duration now) {
  if (!points_.empty() && point.value <= highest()) return;
  if (!points_.empty() && point.time < points_.back().time + kTimelineResolution) {
    points_.back().value = point.value;
    return;
  }
  points_.push_back(point);
  while (points_.size() > 1 && points_[1].time < now - kRemembered) points_.pop_front();
}

std::optional<Timeline::Point> Timeline::at(Duration time) const {
  const auto later = std::ranges::upper_bound(points_, time, {}, &Point::time);
  return later == points_.begin() ? std::nullopt : std::optional(*std::prev(later));
}

}  // namespace steward::ordering
