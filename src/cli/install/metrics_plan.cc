#include "cli/install/metrics_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <set>

#include "cli/install/directory.h"
#include "config/address.h"
#include "crypto/key_file_io.h"
#include "crypto/key_files.h"
#include "process/monitor/server_report.h"

namespace steward::cli {
namespace {

constexpr const char* kMetricsPlanFormat = "steward metrics 1";

std::filesystem::path directory_of_file(const std::string& file) {
  const std::filesystem::path above = std::filesystem::path(file).parent_path();
  return above.empty() ? "." : above;
}

std::optional<MetricsPlan> parse_metrics_plan(std::istream& in) try {
  const auto file = nlohmann::json::parse(in);
  const auto offset = file.at("port_offset").get<std::int64_t>();
  if (file.at("format") != kMetricsPlanFormat || offset < 1 || offset > UINT16_MAX) {
    return std::nullopt;
  }
  MetricsPlan plan{static_cast<std::uint32_t>(offset)};
  for (const auto& [name, gateway] : file.at("gateways").items()) {
    const auto address = config::parse_endpoint(gateway.at("address").get<std::string>());
    if (!address) return std::nullopt;
    plan.gateways[name] = {gateway.at("site").get<std::string>(), *address};
  }
  return plan;
} catch (const std::exception&) {
  return std::nullopt;
}

}  // namespace

std::string MetricsPlan::http_of(const ServerConfig& address) const {
  const std::uint32_t port = address.port + port_offset;
  if (port > UINT16_MAX) return "";
  if (address.host.empty()) return std::to_string(port);
  return config::address_text({address.host, static_cast<std::uint16_t>(port)});
}

Status MetricsPlan::check(const ClusterConfig& config) const {
  std::vector<ServerConfig> addresses;
  for (const SiteConfig& site : config.sites) {
    for (ServerIndex i = 0; i < site.members(); ++i) addresses.push_back(site.member(i));
  }
  for (const auto& [name, gateway] : gateways) addresses.push_back(gateway.address);
  std::set<std::string> taken;
  for (const ServerConfig& address : addresses) taken.insert(config::address_text(address));
  for (const ServerConfig& address : addresses) {
    const std::string http = http_of(address);
    if (!http.empty() && !taken.contains(http)) continue;
    return bad_input(fmt::format("the metrics of {} would have port {}, which is {}",
                                 config::address_text(address), address.port + port_offset,
                                 http.empty() ? "too high" : "that of another process"));
  }
  return {};
}

std::string MetricsPlan::to_file() const {
  nlohmann::json listed = nlohmann::json::object();
  for (const auto& [name, gateway] : gateways) {
    listed[name] = {{"site", gateway.site}, {"address", config::address_text(gateway.address)}};
  }
  const nlohmann::json file = {
      {"format", kMetricsPlanFormat}, {"port_offset", port_offset}, {"gateways", listed}};
  return file.dump(2) + "\n";
}

std::string MetricsPlan::targets(const epochs::Epoch& epoch) const {
  nlohmann::json groups = nlohmann::json::array();
  const auto add = [&](const ServerConfig& address, std::map<std::string, std::string> labels) {
    const std::string http = http_of(address);
    labels["cluster"] = epoch.config.name;
    if (http.empty()) return;
    groups.push_back({{"targets", nlohmann::json::array({http})}, {"labels", labels}});
  };
  for (const epochs::Member& member : epoch.members()) {
    add(member.address,
        {{"site", member.site},
         {"role", monitor::role_name(epoch.config.sites[member.id.site], member.id.server)},
         {"server", to_string(member.id)},
         {"name", member.name()}});
  }
  for (const wire::ListedClient& client : epoch.listed.clients()) {
    const auto gateway = gateways.find(client.name());
    if (gateway == gateways.end() || client.role() == wire::ROLE_DISABLED) continue;
    add(gateway->second.address, {{"site", gateway->second.site}, {"role", "gateway"}});
  }
  return groups.dump(2) + "\n";
}

Result<std::optional<MetricsPlan>> load_metrics_plan(const std::string& cluster_file) {
  const std::filesystem::path path = directory_of_file(cluster_file) / kMetricsPlanFile;
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return std::optional<MetricsPlan>();
  std::ifstream file(path);
  if (auto plan = parse_metrics_plan(file)) return plan;
  return bad_input(
      path.string() +
      " is damaged or unreadable: remove it, and run `steward cluster targets --save`");
}

Result<std::string> save_metrics_plan(const std::string& cluster_file, const MetricsPlan& plan,
                                      const epochs::Epoch& epoch) {
  const std::filesystem::path path = directory_of_file(cluster_file);
  const auto directory = Directory::open(path);
  if (!directory) return directory.error();
  Status saved = directory->replace(kMetricsPlanFile, plan.to_file(), crypto::kPublicFileMode);
  if (saved) saved = directory->replace(kTargetsFile, plan.targets(epoch), crypto::kPublicFileMode);
  if (!saved) return saved.error();
  return (path / kTargetsFile).string();
}

std::uint16_t gateway_port_of(const ClusterConfig& config, SiteId site, std::uint32_t first_port) {
  const std::uint16_t own = config.sites[site].gateway_port;
  return own != 0 ? own : static_cast<std::uint16_t>(first_port + site);
}

std::vector<process::Option> add_metrics_options(process::Verb verb, MetricsFlags& flags) {
  return {verb.add_option("--metrics-offset", flags.port_offset,
                          "A process serves its metrics at its own port plus this number. The\n"
                          "default is 2640, so port 7000 gives 9640")
              .between(1, 65534),
          verb.add_option("--metrics-host", flags.gateway_hosts,
                          "The host of a site's gateway, as SITE=HOST. Prometheus can reach only\n"
                          "the gateways whose hosts you name")};
}

// The host becomes part of an env file, which systemd splits into options and a shell may read.
Status check_metrics_host(const std::string& host) {
  const auto is_plain = [](char c) { return c == ':' || crypto::is_key_name(std::string(1, c)); };
  auto reason = config::why_too_long(host);
  if (!reason) reason = config::why_malformed(host);
  if (!reason && (host.starts_with('-') || !std::ranges::all_of(host, is_plain))) {
    reason = fmt::format("'{}' is not a host name or address", host);
  }
  return reason ? bad_input("--metrics-host: " + *reason) : Status();
}

Status apply_metrics_flags(const MetricsFlags& flags, const ClusterConfig& config,
                           MetricsPlan& plan, std::uint32_t first_gateway_port) {
  if (flags.port_offset) plan.port_offset = *flags.port_offset;
  for (const std::string& text : flags.gateway_hosts) {
    const std::size_t equals = text.find('=');
    const auto site = epochs::find_site(config, text.substr(0, equals));
    if (equals == std::string::npos || !site) {
      return bad_input("--metrics-host " + text + ": write SITE=HOST, with the name of a site");
    }
    const std::string host = text.substr(equals + 1);
    if (Status plain = check_metrics_host(host); !plain) return plain;
    const std::string& name = config.sites[*site].name;
    plan.gateways["gateway-" + name] = {name,
                                        {host, gateway_port_of(config, *site, first_gateway_port)}};
  }
  return {};
}

}  // namespace steward::cli
