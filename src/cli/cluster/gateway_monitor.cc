#include "cli/cluster/gateway_monitor.h"

#include <utility>

#include "client/connect/counters.h"
#include "process/monitor/counters.h"
#include "wire/founding_advice.h"

namespace steward::cli {

Status GatewayMonitor::start(const std::string& address, const ClusterConfig& config, SiteId site) {
  if (address.empty()) {
    if (supervisor_.is_present()) tick();
    return {};
  }
  identity_ = {STEWARD_VERSION, config.name, config.sites[site].name, "gateway"};
  auto endpoint = monitor::Endpoint::open(address, identity_);
  if (!endpoint) return endpoint.error();
  endpoint_ = *std::move(endpoint);
  tick();
  return {};
}

void GatewayMonitor::on_stop() {
  is_stopping_ = true;
  publish();
}

void GatewayMonitor::tick() {
  publish();
  timer_.expires_after(1s);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (!error) tick();
  });
}

void GatewayMonitor::publish() {
  monitor::Report report;
  report.samples.add(monitor::counters::kEpoch, backend_.epoch_number());
  gateway_.measure(report.samples);
  backend_.measure(report.samples);
  report.samples.add_flag(connect::counters::kAway, mover_.is_away());
  if (mover_.is_stalled() && gateway_.reads() != gateway::Reads::kLocal) {
    report.why_not_ready = "reaches no site that orders updates";
  }
  if (!backend_.has_enough_servers()) report.why_not_ready = "is connected to too few servers";
  if (backend_.awaits_founding()) {
    report.why_not_ready = "waits for the founding of its cluster: " + wire::advise_founding();
  }
  if (const Status& key = backend_.key_status(); !key) {
    report.why_not_ready = "is refused, because " + key.error().message;
  }
  if (is_stopping_) report.why_not_ready = "is stopping";
  supervisor_.pages().publish(
      [why = report.why_not_ready] {
        return monitor::Report{{}, why};
      },
      monitor::Pages::Clock::now());
  if (!endpoint_) return;
  if (!mover_.is_away()) identity_.site = backend_.site_name();
  endpoint_->set_identity(identity_);
  endpoint_->pages().publish([report = std::move(report)] { return report; },
                             monitor::Pages::Clock::now());
}

}  // namespace steward::cli
