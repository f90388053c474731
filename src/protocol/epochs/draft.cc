#include "protocol/epochs/draft.h"

#include <algorithm>
#include <utility>

#include "common/probe.h"
#include "protocol/epochs/later_settings.h"
#include "protocol/epochs/safety.h"
#include "wire/signing.h"

namespace steward::epochs {

Draft::Draft(const Epoch& now) : now_(now), config_(now.config), listed_(now.listed) {
  for (const crypto::SiteKeys& site : now.keys->sites) {
    members_.push_back({site.servers, site.executors});
  }
}

Draft::Place Draft::place_of(ServerId server) {
  SiteConfig& site = config_.sites.at(server.site);
  SiteMembers& keys = members_[server.site];
  if (!site.is_executor(server.server)) return {keys.servers, site.servers, server.server};
  return {keys.executors, site.executors, server.server - site.first_holder()};
}

void Draft::replace_server(ServerId server, Bytes key, ServerConfig address) {
  const Place place = place_of(server);
  place.keys.at(place.index) = std::move(key);
  place.addresses.at(place.index) = std::move(address);
}

void Draft::add_server(SiteId site, Bytes key, ServerConfig address) {
  members_.at(site).servers.push_back(std::move(key));
  config_.sites.at(site).servers.push_back(std::move(address));
}

void Draft::add_executor(SiteId site, Bytes key, ServerConfig address) {
  members_.at(site).executors.push_back(std::move(key));
  config_.sites.at(site).executors.push_back(std::move(address));
}

void Draft::move_server(ServerId server, ServerConfig address) {
  const Place place = place_of(server);
  place.addresses.at(place.index) = std::move(address);
}

void Draft::remove_server(ServerId server) {
  const Place place = place_of(server);
  place.keys.erase(place.keys.begin() + place.index);
  place.addresses.erase(place.addresses.begin() + place.index);
}

SiteId Draft::add_site(SiteConfig site) {
  config_.sites.push_back(std::move(site));
  members_.emplace_back();
  return static_cast<SiteId>(members_.size() - 1);
}

void Draft::remove_site(SiteId site) {
  config_.sites.erase(config_.sites.begin() + site);
  members_.erase(members_.begin() + site);
  std::vector<LinkOverride>& links = config_.topology.overrides;
  std::erase_if(links, [site](const auto& link) { return link.from == site || link.to == site; });
  for (LinkOverride& link : links) {
    if (link.from > site) --link.from;
    if (link.to > site) --link.to;
  }
}

void Draft::add_client(const std::string& name, const Bytes& key, wire::ClientRole role) {
  wire::ListedClient& client = *listed_.add_clients();
  client.set_name(name);
  client.set_key(key);
  client.set_role(role);
}

Status Draft::set_role(const std::string& name, wire::ClientRole role) {
  auto& clients = *listed_.mutable_clients();
  const auto client = std::ranges::find(clients, name, &wire::ListedClient::name);
  if (client == clients.end()) {
    return bad_input("there is no client '" + name + "': see `steward client list`");
  }
  client->set_role(role);
  return {};
}

const crypto::SiteKeys* Draft::unchanged_keys_of(SiteId site) const {
  const auto before = find_site(now_.config, config_.sites[site].name);
  if (!before) return nullptr;
  const crypto::SiteKeys& keys = now_.keys->sites[*before];
  const bool is_same = keys.servers == members_[site].servers &&
                       keys.site->threshold() == threshold_for(config_.sites[site]) &&
                       site_scheme(now_.config, *before) == site_scheme(config_, site);
  if (!is_same) return nullptr;
  const RenewedShares shares = shares_.contains(*before) ? shares_.at(*before) : RenewedShares();
  if (!why_key_must_change(now_, *before, config_.wide, absent_, shares)) return &keys;
  probe<"site gets a new key because of renewals">();
  return nullptr;
}

Result<wire::Configuration> Draft::finish(const MakeKey& make_key) const {
  if (Status valid = check_cluster_config(config_); !valid) return valid.error();
  crypto::KeyDirectory keys;
  for (SiteId site = 0; site < config_.sites.size(); ++site) {
    const SiteMembers& members = members_[site];
    const crypto::SiteKeys* same = unchanged_keys_of(site);
    auto key = same != nullptr ? same->site : make_key(config_, site, members.servers);
    if (!key) return key.error();
    keys.sites.push_back({members.servers, std::move(*key), {}, {}, members.executors});
  }
  wire::Configuration next = configuration_of(config_, keys);
  next.set_cluster_file(signed_cluster_file(config_, &now_.config));
  *next.mutable_clients() = listed_.clients();
  next.set_operators_needed(listed_.operators_needed());
  return next;
}

Bytes encode_change(const Chain& chain, std::uint64_t last_serial, const wire::Configuration* next,
                    const std::set<Bytes>& absent) {
  wire::Change change;
  change.set_epoch_id(chain.current().id());
  change.set_serial(last_serial + 1);
  if (next != nullptr) *change.mutable_next() = *next;
  change.mutable_absent()->Assign(absent.begin(), absent.end());
  return change.SerializeAsString();
}

wire::SignedChange sign_change(const Chain& chain, Bytes change, const crypto::Signer& signer) {
  wire::SignedChange out;
  wire::KeySignature& by = *out.add_signatures();
  by.set_key(signer.public_key());
  by.set_signature(signer.sign(wire::change_statement(chain.cluster_id(), change)));
  out.set_change(std::move(change));
  return out;
}

}  // namespace steward::epochs
