#include "epochs/epoch.h"

namespace steward::epochs {
namespace {

// How many sites have as many of these members as `needed` asks of them.
template <class Needed>
std::uint32_t sites_with(const Epoch& epoch, const std::set<Bytes>& members, const Needed& needed) {
  std::uint32_t sites = 0;
  for (SiteId id = 0; id < epoch.config.sites.size(); ++id) {
    const SiteConfig& site = epoch.config.sites[id];
    std::uint32_t holders = 0;
    for (ServerIndex index = site.first_holder(); index < site.members(); ++index) {
      if (members.contains(epoch.keys->sites[id].member(index))) ++holders;
    }
    if (holders >= needed(site.holders())) ++sites;
  }
  return sites;
}

}  // namespace

std::vector<Member> Epoch::members() const {
  std::vector<Member> all;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    for (ServerIndex index = 0; index < config.sites[site].members(); ++index) {
      all.push_back(member({site, index}));
    }
  }
  return all;
}

Member Epoch::member(ServerId server) const {
  return {server, keys->sites.at(server.site).member(server.server),
          config.sites.at(server.site).member(server.server)};
}

bool Epoch::is_quorum(const std::set<Bytes>& members) const {
  const auto needed = [](const Quorums& holders) { return holders.quorum(); };
  return sites_with(*this, members, needed) >= config.quorums().quorum();
}

bool Epoch::includes_correct(const std::set<Bytes>& members) const {
  const auto needed = [](const Quorums& holders) { return holders.one_correct(); };
  return sites_with(*this, members, needed) >= config.quorums().one_correct();
}

wire::Configuration configuration_of(const ClusterConfig& config,
                                     const crypto::KeyDirectory& keys) {
  wire::Configuration out;
  out.set_cluster_file(to_toml(config));
  for (const crypto::SiteKeys& site : keys.sites) {
    wire::KeysOfSite& entry = *out.add_sites();
    entry.set_scheme(site.site->scheme());
    entry.set_key(site.site->encoded());
    entry.mutable_servers()->Assign(site.servers.begin(), site.servers.end());
    entry.mutable_executors()->Assign(site.executors.begin(), site.executors.end());
  }
  for (std::size_t i = 0; i < keys.clients.size(); ++i) {
    wire::ListedClient& entry = *out.add_clients();
    const bool has_name = i < keys.client_names.size();
    entry.set_name(has_name ? keys.client_names[i] : "client-" + std::to_string(i));
    entry.set_key(keys.clients[i]);
    entry.set_role(keys.is_operator(keys.clients[i]) ? wire::ROLE_OPERATOR : wire::ROLE_CLIENT);
  }
  out.set_operators_needed(keys.operators_needed);
  return out;
}

std::optional<SiteId> find_site(const ClusterConfig& config, const std::string& name) {
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    if (config.sites[site].name == name) return site;
  }
  return std::nullopt;
}

}  // namespace steward::epochs
