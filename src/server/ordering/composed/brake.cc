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
constexpr Duration kToleratedLinkLag = 250ms;  // beyond a round trip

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

bool LinkLag::observe(const std::map<SiteId, site::blink::Link>& links) {
  bool is_any_behind = false;
  for (const auto& [to, link] : links) {
    const auto before = std::exchange(acknowledged_.at(to), link.acknowledged());
    if (before && *before < link.acknowledged() && lags(to, links)) is_any_behind = true;
  }
  return is_any_behind;
}

bool LinkLag::lags(SiteId to, const std::map<SiteId, site::blink::Link>& links) const {
  const LinkConfig& path = config_.topology.between(self_, to);
  const std::uint64_t rate = path.rate_bits_per_s / 8;
  const std::uint64_t fastest = fastest_link_bytes_per_s(config_, self_);
  // Braking does not help a link that may be slower than the braked load.
  if (fastest == 0 || rate <= fastest * 3 / 4) return false;
  const auto tolerated_ms =
      static_cast<std::uint64_t>((2 * path.latency + kToleratedLinkLag) / 1ms);
  const std::uint64_t tolerated = rate * tolerated_ms / 1000;
  std::size_t sites_ahead = 1;  // This site is one of them.
  for (const auto& [other, link] : links) {
    if (!link.silent() && link.queued_bytes() + tolerated < links.at(to).queued_bytes()) {
      ++sites_ahead;
    }
  }
  return sites_ahead > 1 && sites_ahead >= config_.quorums().quorum();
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
