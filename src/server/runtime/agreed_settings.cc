#include "server/runtime/agreed_settings.h"

#include <fmt/format.h>

namespace steward::runtime {
namespace {

std::string text(Duration duration) { return fmt::format("{}us", duration.count()); }

// The stores of earlier releases hold only the first number.
std::string batch_items(const OrderingConfig& ordering) {
  const std::uint32_t proposed = updates_per_proposal(ordering);
  if (proposed == ordering.max_batch_items) return std::to_string(proposed);
  return fmt::format("{} ({} in a proposal among the sites)", ordering.max_batch_items, proposed);
}

}  // namespace

Settings agreed_settings(const ClusterConfig& config) {
  const OrderingConfig& ordering = config.ordering;
  Settings lines = {
      {"epoch", std::to_string(config.epoch)},
      {"site_faults", std::to_string(config.site_faults)},
      {"accountability", config.accountability.enabled ? "true" : "false"},
      {"accountability_history", std::to_string(config.accountability.history)},
      {"checkpoint_interval", std::to_string(ordering.checkpoint_interval)},
      {"wide_window", std::to_string(ordering.wide_window)},
  };
  for (const SiteConfig& site : config.sites) {
    lines.emplace_back("site " + site.name,
                       fmt::format("{} with {} servers, {} faulty", to_string(site.protocol),
                                   site.servers.size(), site.faults));
    if (!site.has_executors()) continue;
    lines.back().second +=
        fmt::format(", and {} executors, {} faulty", site.executors.size(), site.executor_faults);
  }
  lines.emplace_back("wide", to_string(config.wide));
  if (config.wide == WideProtocol::kSteward) return lines;
  // The logical machine's: its time-outs are events, thus part of the state.
  const TimeoutConfig& timeouts = config.timeouts;
  lines.insert(lines.end(),
               {{"wide_checkpoint_interval", std::to_string(ordering.wide_checkpoint_interval)},
                {"max_batch_items", batch_items(ordering)},
                {"max_batch_bytes", std::to_string(ordering.max_batch_bytes)},
                {"link_queue_bytes", std::to_string(ordering.link_queue_bytes)},
                {"acknowledge", text(timeouts.acknowledge)},
                {"link", text(timeouts.link)},
                {"fair", text(timeouts.fair)},
                {"wide_view_change", text(wide_view_change(config))},
                {"wide_view_change_cap", text(timeouts.wide_view_change_cap)},
                {"refresh_interval", text(config.crypto.refresh_interval)}});
  return lines;
}

Settings more_agreed_settings(const ClusterConfig& config) {
  if (!config.accountability.enabled) return {};
  return {{"accountability_memory", std::to_string(config.accountability.memory_bytes) + "B"}};
}

Settings settings_to_compare(const ClusterConfig& config, const Bytes& cluster_id) {
  Settings settings = {{"name", config.name}, {"keys", to_hex(cluster_id).substr(0, 16)}};
  for (auto& setting : agreed_settings(config)) settings.push_back(std::move(setting));
  for (auto& setting : more_agreed_settings(config)) settings.push_back(std::move(setting));
  return settings;
}

}  // namespace steward::runtime
