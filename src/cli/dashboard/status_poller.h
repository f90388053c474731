// Asks all servers for their status again and again, over connections that it keeps open and
// restores. It holds at most one answer of each server. Not thread-safe.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "cli/client/witnesses.h"
#include "gateway/cluster_backend.h"
#include "net/client_channel.h"

namespace steward::cli::dashboard {

// Each server is in one of the two.
struct Poll {
  Statuses statuses;                         // presentable (presentable.h)
  std::map<ServerId, std::string> failures;  // why there is no status
};

class StatusPoller {
 public:
  using Clock = std::chrono::steady_clock;

  // Uses the cluster file and the keys of `client`. An answer counts for `timeout`.
  static Result<std::unique_ptr<StatusPoller>> open(const gateway::ClusterBackendOptions& client,
                                                    Duration timeout);

  // Returns when every server that can be reached has answered, or at the deadline. A slower server
  // is represented by its previous answer, so it cannot hold up the page.
  Poll poll(Clock::time_point deadline);

  // Serves the connections without asking.
  void wait_until(Clock::time_point time) { context_.run_until(time); }

 private:
  struct Server {
    std::unique_ptr<net::ClientChannel> channel;
    bool is_awaited = false;
    std::optional<wire::StatusReply> status;
    Clock::time_point answered_at;
    std::string failure;  // of its connection
  };

  StatusPoller(ClusterConfig config, Duration timeout);
  net::ClientChannelCallbacks callbacks_for(ServerId id);
  void ask(Server& server);
  void on_frame(ServerId id, const Bytes& frame);

  const ClusterConfig config_;
  const Duration timeout_;
  boost::asio::io_context context_;
  std::map<ServerId, Server> servers_;
};

}  // namespace steward::cli::dashboard
