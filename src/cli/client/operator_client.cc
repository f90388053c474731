#include "cli/client/operator_client.h"

#include <boost/asio/io_context.hpp>
#include <memory>

#include "cli/client/presentable.h"
#include "net/client_channel.h"
#include "process/chain_file.h"
#include "process/options.h"

namespace steward::cli {

void add_operator_options(process::Verb verb, OperatorOptions& options) {
  process::add_cluster_option(verb, options.cluster);
  verb.add_option("--client", options.client, "Name of the client key to connect with")
      .envname("STEWARD_CLIENT")
      .show_default();
  process::add_keys_option(verb, options.keys,
                           [&options] { return process::installed_client_keys(options.client); });
  process::add_unlock_options(verb, options.unlock);
}

std::vector<ServerId> all_servers(const ClusterConfig& config) {
  std::vector<ServerId> servers;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    for (ServerIndex i = 0; i < config.sites[site].members(); ++i) servers.push_back({site, i});
  }
  return servers;
}

Result<std::shared_ptr<const process::OwnClient>> own_client(const OperatorOptions& options) {
  if (options.loaded) return options.loaded;
  auto own = process::load_client(options.cluster, options.keys, options.client,
                                  process::make_unlock(options.unlock));
  if (!own) return own.error();
  process::follow_cluster(*own);
  return options.loaded = std::make_shared<process::OwnClient>(std::move(*own));
}

Result<ClusterConfig> current_config(const OperatorOptions& options) {
  const auto own = own_client(options);
  if (!own) return own.error();
  return (*own)->config();
}

Result<ClusterConfig> config_as_named(const OperatorOptions& options) {
  auto named = process::peek_at_config(options.cluster);
  if (!named) return named;
  auto now = current_config(options);
  const auto is_same = [](const SiteConfig& one, const SiteConfig& other) {
    return one.name == other.name && one.members() == other.members();
  };
  if (!now || std::ranges::equal(named->sites, now->sites, is_same)) return now;
  return bad_input("the cluster's sites or servers have changed since " +
                   process::chain_path(options.cluster) +
                   " was written: check the numbers with `steward cluster show`, as a user who may "
                   "write that file, and run the command again");
}

Status check_operator(const OperatorOptions& options) {
  const auto own = own_client(options);
  if (!own) return own.error();
  if ((*own)->keys().is_operator((*own)->signer->public_key())) return {};
  return bad_input("client '" + options.client + "' is not an operator: see --client");
}

Result<Heard> ask_servers(const OperatorOptions& options, const ClusterConfig& config,
                          const std::vector<ServerId>& servers, const wire::ClientMessage& request,
                          const std::function<bool(const wire::ClientMessage&)>& is_answer) {
  const auto own = own_client(options);
  if (!own) return own.error();
  const crypto::SecretBytes seed = (*own)->signer->copy_secret_seed();

  boost::asio::io_context context;
  Heard heard;
  const auto stop_when_all_are_heard = [&] {
    if (heard.answers.size() + heard.failures.size() == servers.size()) context.stop();
  };
  std::map<ServerId, std::unique_ptr<net::ClientChannel>> channels;
  const auto frame = std::make_shared<const Bytes>(request.SerializeAsString());
  for (const ServerId id : servers) {
    const ServerConfig& address = config.sites[id.site].member(id.server);
    net::ClientChannelOptions channel_options;
    channel_options.host = address.host;
    channel_options.port = address.port;
    channel_options.server_key = (*own)->keys().sites[id.site].member(id.server);
    channel_options.seed = Bytes(seed.view());
    net::ClientChannelCallbacks callbacks;
    callbacks.on_up = [&, id] { (void)channels.at(id)->send(frame); };
    callbacks.on_frame = [&, id](const Bytes& bytes) {
      wire::ClientMessage message;
      if (!message.ParseFromString(bytes) || !is_answer(message)) return;
      if (message.has_status_reply()) make_presentable(config, id, *message.mutable_status_reply());
      heard.failures.erase(id);
      heard.answers.emplace(id, std::move(message));
      stop_when_all_are_heard();
    };
    callbacks.on_down = [&, id](const std::string& reason) {
      if (!heard.answers.contains(id)) heard.failures.emplace(id, presentable(reason));
      stop_when_all_are_heard();
    };
    auto channel = net::ClientChannel::open(context, channel_options, std::move(callbacks));
    if (!channel) return channel.error();
    channels[id] = std::move(*channel);
  }
  context.run_for(options.timeout);
  channels.clear();
  for (const ServerId id : servers) {
    if (!heard.answers.contains(id)) heard.failures.emplace(id, "it says nothing");
  }
  return heard;
}

}  // namespace steward::cli
