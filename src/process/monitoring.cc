#include "process/monitoring.h"

#include <utility>

#include "config/address.h"
#include "process/monitor/server_report.h"
#include "wire/stuck_work.h"

namespace steward::process {
namespace {

monitor::Identity monitored_identity(const epochs::Seat& seat) {
  const ClusterConfig& cluster = seat.epoch->config;
  const epochs::Member self = seat.epoch->member(seat.id);
  return {.version = STEWARD_VERSION,
          .cluster = cluster.name,
          .site = self.site,
          .role = monitor::role_name(cluster.sites[self.id.site], self.id.server),
          .server = to_string(self.id),
          .name = self.name(),
          .address = config::address_text(self.address)};
}

}  // namespace

void add_http_option(Verb verb, std::string& address) {
  verb.add_option("--http", address,
                  "Serve /metrics, /health and /ready at HOST:PORT, or at PORT on the\n"
                  "loopback. There is no password and no TLS (docs/operations.md)")
      .not_empty();
}

Result<std::unique_ptr<monitor::Endpoint>> open_endpoint(const std::string& address,
                                                         const epochs::Seat& seat) {
  if (address.empty()) return std::unique_ptr<monitor::Endpoint>();
  return monitor::Endpoint::open(address, monitored_identity(seat));
}

void publish_on(monitor::Endpoint& endpoint, const epochs::Seat& seat,
                runtime::ServerHostOptions& options) {
  endpoint.set_identity(monitored_identity(seat));
  monitor::Pages& pages = endpoint.pages();
  options.on_stuck = [&pages](const auto& stuck) { report_stuck(stuck, pages); };
  options.publish = [&pages, own = seat.epoch, current = options.chain->epochs().back(),
                     folder = options.folder](wire::StatusReply status,
                                              metrics::Samples latencies) {
    auto report = [own, current, folder, status = std::move(status),
                   latencies = std::move(latencies)] {
      monitor::Report made = monitor::server_report(*own, status, latencies);
      monitor::add_epoch(*current, made.samples);
      monitor::add_disk_space(folder, made.samples);
      return made;
    };
    pages.publish(std::move(report), monitor::Pages::Clock::now());
  };
}

void report_stuck(const runtime::StuckWatch::Stuck& stuck, monitor::Pages& pages) {
  if (stuck.other == Duration(0)) return pages.report_stuck(stuck.step);
  pages.report_stuck(stuck.other, wire::to_string(stuck.kind));
}

}  // namespace steward::process
