#include "cli/dashboard/status_poller.h"

#include <algorithm>
#include <utility>

#include "cli/client/operator_client.h"
#include "cli/client/presentable.h"

namespace steward::cli::dashboard {
namespace {

// Several times the status of a correct server in the largest cluster. Parsing multiplies the size.
constexpr std::size_t kMaxStatusBytes = 1 << 20;
// Of requests that wait for a server which does not read.
constexpr std::size_t kMaxQueueBytes = 4096;

}  // namespace

StatusPoller::StatusPoller(ClusterConfig config, Duration timeout)
    : config_(std::move(config)), timeout_(timeout) {}

Result<std::unique_ptr<StatusPoller>> StatusPoller::open(
    const gateway::ClusterBackendOptions& client, Duration timeout) {
  auto poller = std::unique_ptr<StatusPoller>(new StatusPoller(client.config, timeout));
  for (const ServerId id : all_servers(client.config)) {
    const ServerConfig& address = client.config.sites[id.site].member(id.server);
    net::ClientChannelOptions options;
    options.host = address.host;
    options.port = address.port;
    options.server_key = client.directory->sites[id.site].member(id.server);
    options.seed = client.seed;
    options.max_queue_bytes = kMaxQueueBytes;
    auto channel = net::ClientChannel::open(poller->context_, options, poller->callbacks_for(id));
    if (!channel) return channel.error();
    poller->servers_[id].channel = std::move(*channel);
  }
  return poller;
}

net::ClientChannelCallbacks StatusPoller::callbacks_for(ServerId id) {
  net::ClientChannelCallbacks callbacks;
  callbacks.on_up = [this, id] {
    Server& server = servers_.at(id);
    server.failure.clear();
    ask(server);
  };
  callbacks.on_frame = [this, id](const Bytes& frame) { on_frame(id, frame); };
  callbacks.on_down = [this, id](const std::string& reason) {
    Server& server = servers_.at(id);
    server.is_awaited = false;
    server.status.reset();
    server.failure = presentable(reason);
  };
  return callbacks;
}

void StatusPoller::ask(Server& server) {
  wire::ClientMessage request;
  request.mutable_status_request()->set_id(1);
  server.channel->send(std::make_shared<const Bytes>(request.SerializeAsString()));
  server.is_awaited = server.failure.empty();
}

void StatusPoller::on_frame(ServerId id, const Bytes& frame) {
  Server& server = servers_.at(id);
  if (!server.is_awaited || frame.size() > kMaxStatusBytes) return;
  wire::ClientMessage message;
  if (!message.ParseFromString(frame) || !message.has_status_reply()) return;
  make_presentable(config_, id, *message.mutable_status_reply());
  server.status = message.status_reply();
  server.answered_at = Clock::now();
  server.is_awaited = false;
}

Poll StatusPoller::poll(Clock::time_point deadline) {
  for (auto& [id, server] : servers_) ask(server);
  const auto is_awaited = [](const auto& entry) { return entry.second.is_awaited; };
  while (std::ranges::any_of(servers_, is_awaited) && context_.run_one_until(deadline) > 0) {
  }
  Poll result;
  for (const auto& [id, server] : servers_) {
    if (server.status && Clock::now() - server.answered_at <= timeout_) {
      result.statuses[id] = *server.status;
    } else {
      result.failures[id] = server.failure.empty() ? "it says nothing" : server.failure;
    }
  }
  return result;
}

}  // namespace steward::cli::dashboard
