#include "process/monitoring.h"

#include <utility>

#include "process/monitor/server_report.h"

namespace steward::process {

void add_http_option(Verb verb, std::string& address) {
  verb.add_option("--http", address,
                  "Serve /metrics, /health and /ready at HOST:PORT, or at PORT on the\n"
                  "loopback. There is no password and no TLS (docs/operations.md)")
      .not_empty();
}

Result<std::unique_ptr<monitor::Endpoint>> open_endpoint(const std::string& address,
                                                         const ClusterConfig& config,
                                                         ServerId self) {
  if (address.empty()) return std::unique_ptr<monitor::Endpoint>();
  const SiteConfig& site = config.sites[self.site];
  return monitor::Endpoint::open(address, {STEWARD_VERSION, config.name, site.name,
                                           monitor::role_name(site, self.server), to_string(self)});
}

void publish_on(monitor::Pages& pages, const std::string& folder,
                runtime::ServerHostOptions& options) {
  const auto config = std::make_shared<const ClusterConfig>(options.config);
  options.on_stuck = [&pages](Duration lasted) { pages.report_stuck(lasted); };
  options.publish = [&pages, config, folder](wire::StatusReply status, metrics::Samples latencies) {
    auto report = [config, folder, status = std::move(status), latencies = std::move(latencies)] {
      monitor::Report made = monitor::server_report(*config, status, latencies);
      monitor::add_disk_space(folder, made.samples);
      return made;
    };
    pages.publish(std::move(report), monitor::Pages::Clock::now());
  };
}

}  // namespace steward::process
