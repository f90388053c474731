#include "process/own_client.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/connect/server_poll.h"
#include "crypto/key_files.h"
#include "net/client_channel.h"
#include "process/options.h"
#include "protocol/epochs/disabled_clients.h"

namespace steward::process {
namespace {

constexpr Duration kGuestTimeout = 2s;

Status check_listed(const OwnClient& client, const std::string& name) {
  const Bytes key = client.signer->public_key();
  if (client.keys().is_client(key)) return {};
  if (Status usable = epochs::check_not_disabled(client.chain.current(), key); !usable)
    return usable;
  return Error{ErrorCode::kUnavailable, "no server that answers knows client '" + name +
                                            "': see `steward client list`, or copy a newer " +
                                            chain_path(client.files.cluster_file) +
                                            " from an operator's machine"};
}

// A server that refuses a disabled key still gives it the links that prove this, if it comes as a
// guest. Returns whether the chain has grown.
bool ask_refusing_members(const connect::ServerPoll& poll, OwnClient& client) {
  std::vector<epochs::Member> refusing = client.chain.current().members();
  std::erase_if(refusing, [&poll](const epochs::Member& member) {
    return !net::is_refusal(poll.peer(member).failure.value_or(""));
  });
  if (refusing.empty()) return false;
  connect::ServerPoll guest(*client.signer, {.is_guest = true});
  bool has_grown = false;
  for (const auto& [member, reply] : guest.ask(refusing, client.chain.request(), kGuestTimeout)) {
    has_grown = client.chain.take(reply) || has_grown;
  }
  return has_grown;
}

// A few servers must not be able to make every command advise a stop of the cluster.
Status check_versions(const connect::ServerPoll& poll, const epochs::Epoch& epoch) {
  std::set<Bytes> usable;
  std::string mismatch;
  for (const epochs::Member& member : epoch.members()) {
    const std::string failure = poll.peer(member).failure.value_or("");
    if (!net::is_other_version(failure)) {
      usable.insert(member.key);
    } else if (mismatch.empty()) {
      mismatch = "server " + member.label() + " refuses this command: " + failure;
    }
  }
  if (mismatch.empty() || epoch.is_quorum(usable)) return {};
  return Error{ErrorCode::kUnavailable, mismatch};
}

}  // namespace

Result<OwnClient> load_client(const std::string& cluster_file, const std::string& keys,
                              const std::string& name, const crypto::Unlock& unlock) {
  const auto config = load_cluster_config(cluster_file);
  if (!config) return config.error();
  auto chain = load_first_epoch(*config, keys);
  if (!chain) return chain.error();
  const auto folder = crypto::find_client_folder(keys, name);
  if (!folder) return folder.error();
  const epochs::Epoch& first = *chain->epochs().front();
  auto key = crypto::load_client_key(*folder, {first.config.name, *first.keys}, unlock);
  if (!key) return key.error();
  if (key->name != name) {
    return bad_input(crypto::client_key_path(*folder) + " is the key of client '" + key->name +
                     "', not of '" + name + "': see --client");
  }
  OwnClient client{{cluster_file, *folder}, std::move(*chain), std::move(key->signer)};
  if (Status extended = client.files.extend(client.chain); !extended) return extended.error();
  if (!check_listed(client, name)) follow_cluster(client);
  if (Status listed = check_listed(client, name); !listed) return listed.error();
  return client;
}

void follow_cluster(OwnClient& client) {
  const Bytes key = client.signer->public_key();
  for (bool has_grown = true; has_grown && !epochs::disabled_since(client.chain, key);) {
    connect::ServerPoll poll(*client.signer);
    poll.follow(client.chain);
    client.version_status = check_versions(poll, client.chain.current());
    has_grown = ask_refusing_members(poll, client);
  }
  (void)client.files.save(client.chain);
}

Result<ClientSite> find_client_site(const epochs::Chain& chain, const std::string& name_or_number) {
  ClusterConfig all = chain.epochs().front()->config;
  for (const epochs::EpochPtr& epoch : chain.epochs()) {
    for (const SiteConfig& site : epoch->config.sites) {
      const auto known = epochs::find_site(all, site.name);
      (known ? all.sites[*known] : all.sites.emplace_back()) = site;
    }
  }
  const auto number = whole_number(name_or_number);
  const Result<SiteId> site = number && *number <= UINT32_MAX ? static_cast<SiteId>(*number)
                                                              : site_named(all, name_or_number);
  if (!site) return site.error();
  if (Status known = check_site(all, *site); !known) return known.error();
  const SiteConfig& listed = all.sites[*site];
  return ClientSite{listed, epochs::find_site(chain.current().config, listed.name).value_or(0)};
}

}  // namespace steward::process
