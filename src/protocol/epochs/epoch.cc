#include "protocol/epochs/epoch.h"

#include <algorithm>
#include <cctype>

#include "config/address.h"
#include "crypto/fingerprint.h"
#include "protocol/epochs/later_settings.h"

namespace steward::epochs {
namespace {

template <class Holds>
std::uint32_t count_sites(const ClusterConfig& config, const Holds& holds) {
  std::uint32_t sites = 0;
  for (SiteId site = 0; site < config.sites.size(); ++site) sites += holds(site) ? 1U : 0U;
  return sites;
}

std::int64_t count_among(const std::vector<Bytes>& keys, const std::set<Bytes>& members) {
  return std::ranges::count_if(keys,
                               [&members](const Bytes& key) { return members.contains(key); });
}

wire::ClientRole role_of(const crypto::KeyDirectory& keys, const Bytes& client) {
  if (keys.is_operator(client)) return wire::ROLE_OPERATOR;
  if (keys.is_auditor(client)) return wire::ROLE_AUDITOR;
  return keys.is_reader(client) ? wire::ROLE_READER : wire::ROLE_CLIENT;
}

}  // namespace

std::string Member::name() const { return crypto::server_name(site, key); }

std::string Member::label() const {
  return name() + " (" + to_string(id) + " at " + config::address_text(address) + ")";
}

Member member_of(const ClusterConfig& config, const crypto::KeyDirectory& keys, ServerId server) {
  const SiteConfig& site = config.sites.at(server.site);
  Member member{server, keys.sites.at(server.site).member(server.server),
                site.member(server.server), site.name};
  if (site.is_trusted_node(server.server)) member.role = Role::kTrustedNode;
  if (site.is_executor(server.server)) member.role = Role::kExecutor;
  return member;
}

std::vector<Member> Epoch::members() const {
  std::vector<Member> all;
  for (SiteId site = 0; site < config.sites.size(); ++site) {
    for (ServerIndex index = 0; index < config.sites[site].members(); ++index) {
      all.push_back(member({site, index}));
    }
  }
  return all;
}

std::optional<Member> Epoch::member_named(std::string_view name) const {
  const auto lower = [](unsigned char letter) { return std::tolower(letter); };
  std::optional<Member> found;
  for (Member& one : members()) {
    const std::string own = one.name();
    if (own == name) return std::move(one);  // The names of two sites may differ only in case.
    if (std::ranges::equal(own, name, {}, lower, lower)) found = std::move(one);
  }
  return found;
}

bool Epoch::is_quorum_of(SiteId site, const std::set<Bytes>& members) const {
  return count_among(keys->sites[site].servers, members) >= config.sites[site].quorums().quorum();
}

bool Epoch::is_quorum(const std::set<Bytes>& members) const {
  const auto holds = [&](SiteId site) { return is_quorum_of(site, members); };
  return count_sites(config, holds) >= config.quorums().quorum();
}

bool Epoch::is_quorum_with_state(const std::set<Bytes>& members) const {
  const auto holds = [&](SiteId site) {
    return is_quorum_of(site, members) && includes_correct_of(site, members);
  };
  return count_sites(config, holds) >= config.quorums().quorum();
}

bool Epoch::includes_correct_of(SiteId site, const std::set<Bytes>& members) const {
  const crypto::SiteKeys& of_site = keys->sites[site];
  const std::vector<Bytes>& holders =
      of_site.executors.empty() ? of_site.servers : of_site.executors;
  return count_among(holders, members) >= config.sites[site].holders().one_correct();
}

bool Epoch::includes_correct(const std::set<Bytes>& members) const {
  const auto holds = [&](SiteId site) { return includes_correct_of(site, members); };
  return count_sites(config, holds) >= config.quorums().one_correct();
}

wire::Configuration configuration_of(const ClusterConfig& config,
                                     const crypto::KeyDirectory& keys) {
  wire::Configuration out;
  out.set_cluster_file(signed_cluster_file(config, nullptr));
  for (const crypto::SiteKeys& site : keys.sites) {
    wire::KeysOfSite& entry = *out.add_sites();
    entry.set_scheme(site.site->scheme());
    entry.set_key(site.site->encoded());
    entry.mutable_servers()->Assign(site.servers.begin(), site.servers.end());
    entry.mutable_executors()->Assign(site.executors.begin(), site.executors.end());
  }
  for (std::size_t i = 0; i < keys.clients.size(); ++i) {
    wire::ListedClient& entry = *out.add_clients();
    entry.set_name(keys.client_name(i));
    entry.set_key(keys.clients[i]);
    entry.set_role(role_of(keys, keys.clients[i]));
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
