#include "cli/status/clock_status.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "cli/status/reach.h"
#include "cli/status/server_lists.h"

namespace steward::cli {
namespace {

using Millis = std::chrono::milliseconds;
using TimeClaims = std::vector<std::pair<Millis, ServerId>>;

struct ConfirmedTime {
  Millis value;
  std::set<ServerId> witnesses;
};

Millis bounded_time(std::uint64_t claimed_ms) { return Millis(std::min(claimed_ms, kLatestTime)); }

// The highest value that at least `least` servers have reached, of which one must be correct.
std::optional<ConfirmedTime> confirm_time(const ClusterConfig& config, TimeClaims claims,
                                          std::size_t least = 1) {
  std::ranges::sort(claims, std::greater());
  std::set<ServerId> witnesses;
  for (const auto& [value, id] : claims) {
    witnesses.insert(id);
    if (witnesses.size() >= least && include_correct(config, witnesses)) {
      return ConfirmedTime{value, std::move(witnesses)};
    }
  }
  return std::nullopt;
}

// A server that is stuck sends an old reading.
bool has_current_clock(const ClusterConfig& config, ServerId id, const wire::StatusReply& status) {
  return config.sites[id.site].holds_state(id.server) && status.has_clock() &&
         status.stuck_us() == 0;
}

// A server has read its clock at some instant of its round trip, so its lead over our own steady
// clock lies in an interval. The median lies between the ends that a majority confirms.
std::map<ServerId, Millis> clock_offsets(const ClusterConfig& config, const Statuses& statuses,
                                         const RoundTrips& round_trips) {
  std::map<ServerId, std::pair<Millis, Millis>> leads;
  TimeClaims lower_ends;
  TimeClaims negated_upper_ends;
  for (const auto& [id, trip] : round_trips) {
    const auto status = statuses.find(id);
    if (status == statuses.end() || !has_current_clock(config, id, status->second)) continue;
    const Millis own = bounded_time(status->second.clock().own_ms());
    const Millis lower = own - std::chrono::ceil<Millis>(trip.answered_at.time_since_epoch());
    const Millis upper = own - std::chrono::floor<Millis>(trip.asked_at.time_since_epoch());
    leads[id] = {lower, upper};
    lower_ends.emplace_back(lower, id);
    negated_upper_ends.emplace_back(-upper, id);
  }
  const std::size_t majority = leads.size() / 2 + 1;
  const auto above = confirm_time(config, std::move(lower_ends), majority);
  const auto below = confirm_time(config, std::move(negated_upper_ends), majority);
  std::map<ServerId, Millis> offsets;
  if (!above || !below) return offsets;
  for (const auto& [id, lead] : leads) {
    const Millis ahead = std::max(lead.first + below->value, 0ms);
    const Millis behind = std::max(above->value - lead.second, 0ms);
    offsets[id] = ahead - behind;
  }
  return offsets;
}

std::string time_in_words(Millis time) {
  return time < 10s ? fmt::format("{} ms", time.count()) : words(time);
}

}  // namespace

Clocks judge_clocks(const epochs::Epoch& epoch, const Statuses& statuses,
                    const RoundTrips& round_trips) {
  Clocks clocks;
  clocks.offsets = clock_offsets(epoch.config, statuses, round_trips);
  std::set<ServerId> wrong;
  for (const auto& [id, offset] : clocks.offsets) {
    if (std::chrono::abs(offset) <= kMostClockOffset) continue;
    wrong.insert(id);
    clocks.problems.push_back(make_problem(
        "clock_wrong", {.servers = {id}}, epoch.member(id).label(),
        time_in_words(std::chrono::abs(offset)), offset > 0ms ? "ahead of" : "behind"));
  }
  TimeClaims times;
  TimeClaims lags;
  for (const auto& [id, status] : statuses) {
    if (!has_current_clock(epoch.config, id, status)) continue;
    times.emplace_back(bounded_time(status.clock().agreed_ms()), id);
    // Each server measures the lag by its own clock.
    if (!wrong.contains(id)) lags.emplace_back(bounded_time(status.clock().lag_ms()), id);
  }
  if (const auto time = confirm_time(epoch.config, std::move(times))) {
    clocks.agreed_ms = static_cast<UnixMs>(time->value.count());
  }
  const auto lag = confirm_time(epoch.config, std::move(lags));
  if (!lag) return clocks;
  clocks.lag = lag->value;
  if (lag->value > kMostTimeLag) {
    clocks.problems.push_back(make_problem("agreed_time_lags", {}, time_in_words(lag->value),
                                           list_witnesses(epoch, lag->witnesses)));
  }
  return clocks;
}

std::string describe_time_lag(const Clocks& clocks) {
  if (!clocks.lag) return "";
  if (*clocks.lag > 0ms)
    return fmt::format("Agreed time lags by {}.\n", time_in_words(*clocks.lag));
  return clocks.agreed_ms.value_or(0) > 0 ? "Agreed time does not lag.\n" : "";
}

}  // namespace steward::cli
