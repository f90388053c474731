#include "server/runtime/window_watch.h"

#include <algorithm>

#include "wire/link_load.h"
#include "wire/status_counters.h"
#include "wire/windows.h"

namespace steward::runtime {

void WindowWatch::look(const wire::StatusReply& status, Duration now) {
  looks_.push_back({now, wire::counter_of(status, wire::counters::kOrderedBytes),
                    wire::counter_of(status, wire::counters::kWindowHolds) != 0});
  if (looks_.size() > kIntervals + 1) looks_.pop_front();
}

// Busy processors and full links fill the window too. The former leave the rate below that for
// which the window is made, and the latter have a queue.
bool WindowWatch::is_outgrown(const wire::StatusReply& status, std::uint64_t bytes_per_s) const {
  const std::uint64_t stated = wire::BulkTimes(config_).rate() / 8;
  const std::size_t window = wire::leader_window_bytes(config_);
  const bool is_emulated = config_.topology.shape && stated != 0;
  if (is_emulated || window == wire::kMaxWindowScale * wire::kBaseWindowBytes) return false;
  std::uint64_t round_trip_us = 0;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const wire::PeerLoad load = wire::load_towards(status, site);
    if (wire::has_standing_queue(load)) return false;
    round_trip_us = std::max(round_trip_us, load.round_trip_us());
  }
  if (stated != 0 && bytes_per_s > stated + stated / 4) return true;
  return bytes_per_s * 3 * round_trip_us / 1'000'000 >= window;
}

void WindowWatch::fill(wire::StatusReply& status) const {
  if (config_.sites.size() == 1 || looks_.empty()) return;
  const Look& first = looks_.front();
  const Look& last = looks_.back();
  const std::uint64_t rate =
      wire::per_second(first.ordered_bytes, last.ordered_bytes, last.time - first.time);
  const auto held = static_cast<std::uint64_t>(std::count_if(
      looks_.begin() + 1, looks_.end(), [](const Look& one) { return one.window_holds; }));
  wire::add_counter(status, wire::counters::kOrderedPerSecond, rate);
  wire::add_counter(status, wire::counters::kWindowHeld, 100 * held / kIntervals);
  wire::add_counter(status, wire::counters::kWindowOutgrown, is_outgrown(status, rate) ? 1 : 0);
}

}  // namespace steward::runtime
