// Where the processes of a cluster serve their metrics. An operator's machine keeps this choice
// beside the cluster file, together with the targets for Prometheus that follow from it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "process/command_line.h"
#include "protocol/epochs/epoch.h"

namespace steward::cli {

inline constexpr const char* kMetricsPlanFile = "steward-metrics.json";
inline constexpr const char* kTargetsFile = "steward-targets.json";

struct MetricsPlan {
  struct Gateway {
    std::string site;
    ServerConfig address;  // its host, and its port for Redis clients
  };

  std::uint32_t port_offset = 2640;              // from a process's own port to that of --http
  std::map<std::string, Gateway> gateways = {};  // whose hosts are known, by the name of the key

  // The value of --http. Without a host it is a port on the loopback. Empty if the port is too
  // high.
  std::string http_of(const ServerConfig& address) const;
  // Fails if a port for metrics is too high, or is the port of another process on that host.
  Status check(const ClusterConfig& config) const;

  std::string to_file() const;
  std::string targets(const epochs::Epoch& epoch) const;  // in the format of file_sd_configs
};

// Nullopt if the operator has not chosen metrics.
Result<std::optional<MetricsPlan>> load_metrics_plan(const std::string& cluster_file);
// Writes the plan and the targets beside the cluster file, and returns the path of the targets.
Result<std::string> save_metrics_plan(const std::string& cluster_file, const MetricsPlan& plan,
                                      const epochs::Epoch& epoch);

// Where the gateway of a site listens by default. `first_port` applies if the site names none.
std::uint16_t gateway_port_of(const ClusterConfig& config, SiteId site,
                              std::uint32_t first_port = 6379);

struct MetricsFlags {
  std::optional<std::uint16_t> port_offset;
  std::vector<std::string> gateway_hosts;  // SITE=HOST
};
std::vector<process::Option> add_metrics_options(process::Verb verb, MetricsFlags& flags);
Status check_metrics_host(const std::string& host);
Status apply_metrics_flags(const MetricsFlags& flags, const ClusterConfig& config,
                           MetricsPlan& plan, std::uint32_t first_gateway_port = 6379);

}  // namespace steward::cli
