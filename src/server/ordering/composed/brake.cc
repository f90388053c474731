#include "server/ordering/composed/brake.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "common/probe.h"

namespace steward::ordering {
namespace {

constexpr Duration kMeasuredTime = 1s;
constexpr Duration kBrakeCycle = 4 * kMeasuredTime;
constexpr Duration kBrakeTick = 20ms;

}  // namespace

std::uint64_t fastest_link_bytes_per_s(const ClusterConfig& config, SiteId from) {
  std::uint64_t fastest = 0;
  for (SiteId to = 0; to < config.sites.size(); ++to) {
    if (to == from) continue;
    const std::uint64_t rate = config.topology.between(from, to).rate_bits_per_s / 8;
    if (rate == 0) return 0;
    fastest = std::max(fastest, rate);
  }
  return fastest;
}

void Brake::on_ordered(const std::vector<std::size_t>& update_bytes) {
  if (!began_) return;
  std::uint64_t bytes = std::accumulate(update_bytes.begin(), update_bytes.end(), std::size_t{0});
  // A burst that fills the window can exceed what the links carry in that second.
  if (box_.now() - *began_ < kMeasuredTime) {
    const std::uint64_t measured =
        link_bytes_per_s_ == 0 ? bytes : std::min(bytes, link_bytes_per_s_ - measured_bytes_);
    measured_bytes_ += measured;
    bytes -= measured;
  }
  braked_bytes_ += bytes;
}

void Brake::finish_step(bool is_needed) {
  if (began_ && box_.now() - *began_ >= kBrakeCycle) began_.reset();
  if (!began_ && is_needed) {
    probe<"leader site slows its clients for a site that catches up">();
    began_ = box_.now();
    measured_before_ = std::exchange(measured_bytes_, 0);
    braked_bytes_ = 0;
  }
  if (!began_) {
    measured_bytes_ = 0;
    return window_.brake(false, false);
  }
  const double seconds = to_ms(box_.now() - *began_ - kMeasuredTime) / to_ms(kMeasuredTime);
  // A single second may fall into a pause of the load.
  const std::uint64_t measured = std::max(measured_bytes_, measured_before_ / 2);
  const double allowed = static_cast<double>(measured) * seconds * 2 / 3;
  window_.brake(true, seconds > 0 && static_cast<double>(braked_bytes_) > allowed);
  timer_.start(kBrakeTick);
}

}  // namespace steward::ordering
