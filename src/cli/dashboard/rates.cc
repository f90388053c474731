#include "cli/dashboard/rates.h"

#include <algorithm>
#include <string>
#include <vector>

#include "server/runtime/counters.h"
#include "wire/status_counters.h"

namespace steward::cli::dashboard {
namespace {

// Servers answer at slightly different moments, which three intervals even out.
constexpr std::size_t kWindowReadings = 4;

// A counter starts again at 0 with its process.
std::uint64_t growth(std::uint64_t before, std::uint64_t after) {
  return after - std::min(before, after);
}

std::uint64_t client_update_counter(const wire::StatusReply& status, const char* suffix) {
  metrics::Metric counter = runtime::counters::kClientUpdate;
  const std::string key = std::string(counter.status_key).append(suffix);
  counter.status_key = key;
  return wire::counter_of(status, counter);
}

}  // namespace

void Rates::add(Duration time, const ClusterView& view, const Statuses& statuses) {
  window_.push_back(read(time, view, statuses));
  if (window_.size() > kWindowReadings) window_.pop_front();
  if (window_.size() == 1) return;
  measure_links();
  Sample& sample = history_.emplace_back();
  sample.time = time;
  sample.updates_per_s = throughput();
  if (const auto report = median_latency(std::nullopt)) sample.latency_ms = report->mean_ms;
  while (history_.front().time < time - kHistory) history_.pop_front();
}

void Rates::begin_epoch() {
  window_.clear();
  bits_per_s_.clear();
}

Rates::Reading Rates::read(Duration time, const ClusterView& view, const Statuses& statuses) {
  Reading reading{time, view.updates, view.has_quorum, {}, {}};
  for (const auto& [id, status] : statuses) {
    if (view.sites[id.site].servers[id.server].condition.level != Level::kBad) {
      reading.client_updates[id] = {client_update_counter(status, "_count"),
                                    client_update_counter(status, "_us")};
    }
    for (const wire::PeerStatus& peer : status.peers()) {
      const ServerId other{peer.site(), peer.server()};
      if (other.site == id.site || !statuses.contains(other)) continue;
      reading.traffic[{id, other}].sent = peer.bytes_out();
      reading.traffic[{other, id}].received = peer.bytes_in();
    }
  }
  return reading;
}

double Rates::window_s() const {
  return std::chrono::duration<double>(window_.back().time - window_.front().time).count();
}

// Without a quorum in sight, a growing count may only be that of a site which catches up.
std::optional<double> Rates::throughput() const {
  const Reading& first = window_.front();
  const Reading& last = window_.back();
  if (!first.updates || !last.updates || *last.updates < *first.updates) return std::nullopt;
  const std::uint64_t executed = *last.updates - *first.updates;
  if (executed > 0 && !(first.has_quorum && last.has_quorum)) return std::nullopt;
  return static_cast<double>(executed) / window_s();
}

std::optional<LatencyReport> Rates::latency(SiteId site) const { return median_latency(site); }

std::optional<LatencyReport> Rates::median_latency(std::optional<SiteId> site) const {
  if (window_.empty()) return std::nullopt;
  std::vector<LatencyReport> reports;
  for (const auto& [id, now] : window_.back().client_updates) {
    const auto before = window_.front().client_updates.find(id);
    if (before == window_.front().client_updates.end() || (site && id.site != *site)) continue;
    const auto count = static_cast<double>(growth(before->second.count, now.count));
    const auto sum_us = static_cast<double>(growth(before->second.sum_us, now.sum_us));
    if (count > 0) reports.push_back({id, sum_us / count / 1000});
  }
  if (reports.empty()) return std::nullopt;
  std::ranges::sort(reports, {}, &LatencyReport::mean_ms);
  return reports[(reports.size() - 1) / 2];
}

void Rates::measure_links() {
  bits_per_s_.clear();
  for (const auto& [servers, now] : window_.back().traffic) {
    const auto before = window_.front().traffic.find(servers);
    if (before == window_.front().traffic.end()) continue;
    const std::uint64_t bytes = std::min(growth(before->second.sent, now.sent),
                                         growth(before->second.received, now.received));
    bits_per_s_[{servers.first.site, servers.second.site}] +=
        8 * static_cast<double>(bytes) / window_s();
  }
}

double Rates::bits_per_s(SiteId from, SiteId to) const {
  const auto found = bits_per_s_.find({from, to});
  return found == bits_per_s_.end() ? 0 : found->second;
}

}  // namespace steward::cli::dashboard
