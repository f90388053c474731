#include "cli/client/operator_client.h"

#include <memory>

#include "cli/client/presentable.h"
#include "cli/client/renumbered_status.h"
#include "client/connect/server_poll.h"
#include "crypto/key_files.h"
#include "process/chain_file.h"
#include "process/options.h"
#include "process/output.h"
#include "process/server_names.h"
#include "protocol/epochs/disabled_clients.h"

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
  // The command goes on, because it may only need the remaining servers.
  if (!own->version_status) process::remark("steward: {}\n", own->version_status.error().message);
  const Status usable = epochs::check_not_disabled(own->chain.current(), own->signer->public_key());
  if (!usable) return usable.error();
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

std::string labels_of(const OperatorOptions& options, const std::set<ServerId>& servers) {
  const auto own = own_client(options);
  return own ? process::labels_of((*own)->chain.current(), servers) : "unknown servers";
}

Status check_operator(const OperatorOptions& options) {
  const auto own = own_client(options);
  if (!own) return own.error();
  if ((*own)->keys().is_operator((*own)->signer->public_key())) return {};
  return bad_input("client '" + options.client + "' is not an operator: see --client");
}

Status check_operator_or_auditor(const OperatorOptions& options) {
  const auto own = own_client(options);
  if (!own) return own.error();
  if ((*own)->keys().may_inspect((*own)->signer->public_key())) return {};
  return bad_input("client '" + options.client +
                   "' is not an operator or an auditor: see --client");
}

Result<epochs::Chain> load_known_chain(const OperatorOptions& options) {
  const auto config = load_cluster_config(options.cluster);
  if (!config) return config.error();
  auto known = process::load_first_epoch(*config, options.keys);
  if (!known) return known;
  const auto folder = crypto::find_client_folder(options.keys, options.client);
  const process::ChainFiles files{options.cluster, folder ? *folder : options.keys};
  if (Status extended = files.extend(*known); !extended) return extended.error();
  return known;
}

Result<Heard> ask_servers(const OperatorOptions& options, const ClusterConfig& config,
                          const std::vector<ServerId>& servers, const wire::ClientMessage& request,
                          const std::function<bool(const wire::ClientMessage&)>& is_answer) {
  const auto own = own_client(options);
  if (!own) return own.error();
  std::vector<epochs::Member> members;
  members.reserve(servers.size());
  for (const ServerId id : servers)
    members.push_back(epochs::member_of(config, (*own)->keys(), id));
  connect::ServerPoll poll(*(*own)->signer, {.max_answer_bytes = limits::kMaxFrameBytes});
  if (Status opened = poll.keep_connected(members); !opened) return opened.error();
  const auto asked_at = connect::ServerPoll::Clock::now();
  poll.send(members, request, [&](const epochs::Member& from, wire::ClientMessage& message) {
    if (!is_answer(message)) return false;
    if (!message.has_status_reply()) return true;
    renumber_status((*own)->chain.epochs(), from.id, *message.mutable_status_reply());
    make_presentable(config, from.id, *message.mutable_status_reply());
    return true;
  });
  poll.wait(connect::ServerPoll::Clock::now() + options.timeout,
            [&poll] { return poll.has_heard_all(); });
  Heard heard;
  for (const epochs::Member& member : members) {
    const connect::ServerPoll::Peer& peer = poll.peer(member);
    if (peer.answer) {
      heard.answers[member.id] = *peer.answer;
      heard.round_trips[member.id] = {asked_at, peer.answered_at};
    } else {
      heard.failures[member.id] = presentable(peer.first_failure.value_or("it says nothing"));
    }
  }
  return heard;
}

}  // namespace steward::cli
