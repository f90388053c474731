// Publishes a gateway's metrics and readiness once a second, for --http and systemd. It runs on the
// thread of the gateway's io_context.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>

#include "client/connect/cluster_backend.h"
#include "client/connect/site_mover.h"
#include "gateway/socket/gateway.h"
#include "process/monitor/endpoint.h"
#include "process/supervisor.h"

namespace steward::cli {

class GatewayMonitor {
 public:
  // The arguments must exist for as long as the context runs, and so must this object.
  GatewayMonitor(boost::asio::io_context& context, const gateway::Gateway& gateway,
                 const connect::ClusterBackend& backend, const connect::SiteMover& mover,
                 process::Supervisor& supervisor)
      : gateway_(gateway),
        backend_(backend),
        mover_(mover),
        supervisor_(supervisor),
        timer_(context) {}

  // It opens no port if `address` is empty.
  Status start(const std::string& address, const ClusterConfig& config, SiteId site);
  // The gateway takes no more clients.
  void on_stop();

 private:
  void tick();
  void publish();

  const gateway::Gateway& gateway_;
  const connect::ClusterBackend& backend_;
  const connect::SiteMover& mover_;
  process::Supervisor& supervisor_;
  boost::asio::steady_timer timer_;
  monitor::Identity identity_;
  std::unique_ptr<monitor::Endpoint> endpoint_;
  bool is_stopping_ = false;
};

}  // namespace steward::cli
