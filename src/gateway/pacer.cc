#include "gateway/pacer.h"

#include <algorithm>
#include <vector>

namespace steward::gateway {
namespace {

constexpr int kOwedForSlow = 3;
constexpr int kLeastOwed = -6;  // a slow answer or two are chance
constexpr int kMostOwed = 48;
constexpr int kMostBurstsInPause = 7;
constexpr int kTimesForOverdue = 4;
constexpr Duration kStuckAfter = 5s;  // not for heavy requests then, as in a site that is cut off
constexpr Duration kWaryFor = 3s;
constexpr Duration kJitter = 100us;
constexpr Duration kLongestWake = 250ms;

constexpr std::size_t kTimesKept = 31;
constexpr Duration kTimesHoldFor = 30s;
constexpr int kProbes = 4;
constexpr Duration kProbeInterval = 5s;

Duration median_of(std::vector<Duration> times) {
  const auto median = times.begin() + (std::ssize(times) - 1) / 2;
  std::nth_element(times.begin(), median, times.end());
  return *median;
}

}  // namespace

void Pacer::light_left(bool update, Duration now) {
  UnderWay& light = light_[update ? 1 : 0];
  ++light.count;
  light.overdue = now + kTimesForOverdue * (alone_[update ? 1 : 0].median + kJitter);
}

void Pacer::light_answered(bool update, Duration left, Duration now) {
  --light_[update ? 1 : 0].count;
  light_ended_ = now;
  Alone& alone = alone_[update ? 1 : 0];
  const bool stale = now - alone.noted > kTimesHoldFor;
  // The slower servers are still busy with a request when the faster ones have answered it.
  const bool quiet = heavy_ == 0 && left >= heavy_ended_ + std::min(burst_, kLongestWake);
  if (quiet) {
    if (stale) alone.times.clear();
    if (alone.times.size() == kTimesKept) alone.times.pop_front();
    alone.times.push_back(now - left);
    alone.noted = now;
    alone.median = median_of({alone.times.begin(), alone.times.end()});
    if (probes_ > 0) --probes_;
  }
  if (!alone.times.empty()) judge(alone, now - left, quiet, now);
  // Where pauses do not help, the cluster may have become slower for another reason.
  const bool doubtful = stale || alone.times.size() < kProbes || owed_ == kMostOwed;
  if (doubtful && heavy_ > 0 && heavy_ended_ > probed_ && now - probed_ > kProbeInterval) {
    probed_ = now;
    probes_ = kProbes;
  }
}

void Pacer::judge(const Alone& alone, Duration took, bool quiet, Duration now) {
  if (took <= alone.median * 3 / 2 + kJitter) {
    owed_ = std::max(owed_ - 1, kLeastOwed);
  } else if (!quiet) {
    owed_ = std::min(owed_ + kOwedForSlow, kMostOwed);
    if (owed_ > 0) harmed_ = now;
  }
}

void Pacer::heavy_left(Duration now) {
  ++heavy_;
  heavy_left_ = now;
}

void Pacer::heavy_ended(Duration left, Duration now) {
  --heavy_;
  heavy_ended_ = now;
  burst_ = now - left;
  const auto late = [now](const UnderWay& light) {
    return light.count > 0 && now > light.overdue && now < light.overdue + kStuckAfter;
  };
  if (std::ranges::any_of(light_, late)) {  // its answer may not come before there is a pause
    owed_ = std::max(owed_, 1);
    harmed_ = now;
  }
  pauses_ = owed_ > 0;
}

Duration Pacer::light_expected_until() const {
  Duration until = light_ended_ + kAnticipation;
  for (const UnderWay& light : light_) {
    if (light.count > 0) until = std::max(until, light.overdue + kStuckAfter);
  }
  return until;
}

Duration Pacer::holds_until(Duration now) const {
  if (now == heavy_left_) return now;
  // One that does not come back, as a write in a site that is cut off, is not waited for.
  const bool probing = probes_ > 0 && heavy_left_ <= probed_;
  Duration until = now;
  if (heavy_ > 0) {
    if (probing || owed_ > 0) until = heavy_left_ + kLongestPause;
  } else if (probing) {
    until = heavy_ended_ + kLongestPause;
  } else if (owed_ > 0 || pauses_) {
    until = heavy_ended_ + std::min(burst_ * (owed_ > 0 ? kMostBurstsInPause : 1), kLongestPause);
  }
  return std::min(until, light_expected_until());
}

bool Pacer::wary(Duration now) const {
  return now - harmed_ < kWaryFor && now < light_expected_until();
}

}  // namespace steward::gateway
