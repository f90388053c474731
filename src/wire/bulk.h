// What size costs in time (docs/protocols/clients.md#large-messages). Time-outs are made for small
// messages; whoever waits for bulk adds what is computed here.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "common/time.h"
#include "steward/cluster_config.h"

namespace steward::wire {

inline constexpr std::size_t kBulkBytes = 64 << 10;  // from here on a message is bulk

// Bounds on time and bytes are promised on links from this many bits a second
// (docs/fault-model.md#the-supported-range).
inline constexpr std::uint64_t kLeastSupportedRate = 2'000'000;

// Servers assume this rate if the cluster file states none. Too high a guess replaces correct
// leaders, whereas too low a one only gives faulty ones more time, and detours less room. With 50
// or 100 Mbit/s, three writers of 1 MB on links of 2 Mbit/s caused a view change, and with this
// rate they caused none. On links of 100 Mbit/s it cost under 1% of the goodput. Both figures are
// from `steward measure --overload` with `--stated-rate none`.
inline constexpr std::uint64_t kUnstatedRate = 10'000'000;

// Both rates are in the unit of LinkConfig, in which 0 means that the cluster file states none.
inline std::uint64_t rate_or_fallback(std::uint64_t stated) {
  return stated == 0 ? kUnstatedRate : stated;
}

class BulkTimes {
 public:
  explicit BulkTimes(const ClusterConfig& config) : sites_(config.sites.size()) {
    rate_ = config.topology.wide.rate_bits_per_s;
    for (const LinkOverride& one : config.topology.overrides) {
      const std::uint64_t rate = one.link.rate_bits_per_s;
      if (rate != 0 && (rate_ == 0 || rate < rate_)) rate_ = rate;
    }
  }

  // Of the slowest link between sites, in bits a second; 0: the cluster file does not say.
  std::uint64_t rate() const { return sites_ == 1 ? 0 : rate_; }

  // Until a busy server of the same site has received, checked and stored so much.
  static Duration within(std::size_t bytes) { return at(kWithinRate, bytes); }
  // The same of another site, where there is one.
  Duration across(std::size_t bytes) const {
    return within(bytes) + (sites_ == 1 ? Duration(0) : at(rate_or_fallback(rate_), bytes));
  }
  // Until so much is ordered if every site sends as much at once, on any link that is supported.
  Duration in_overload(std::size_t bytes) const {
    if (sites_ == 1) return within(bytes);
    const Duration alone = at(rate_ == 0 ? kLeastSupportedRate : rate_, bytes);
    return within(bytes) + static_cast<std::int64_t>(sites_) * alone;
  }

  // More than this gives no more time: a liar could say that ever more is coming.
  static constexpr std::size_t kMostBytes = 4 << 20;

 private:
  static constexpr std::uint64_t kWithinRate = 32'000'000;

  static Duration at(std::uint64_t bits_per_s, std::size_t bytes) {
    if (bytes < kBulkBytes) return Duration(0);
    return Duration(std::min(bytes, kMostBytes) * 8'000'000 / bits_per_s);
  }

  std::size_t sites_;
  std::uint64_t rate_ = 0;
};

// A leader holds no update back for longer (protocol/site/update_window.h).
inline Duration longest_hold(const ClusterConfig& config) { return config.timeouts.fair / 2; }

}  // namespace steward::wire
