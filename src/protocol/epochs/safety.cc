#include "protocol/epochs/safety.h"

#include <algorithm>
#include <string>

#include "config/rules.h"
#include "crypto/ed25519.h"
#include "crypto/key_files.h"
#include "protocol/epochs/chain_size.h"
#include "protocol/epochs/later_settings.h"

namespace steward::epochs {
namespace {

Status check_settings(const ClusterConfig& now, const ClusterConfig& next) {
  const auto fixed = [](const std::string& key) {
    return bad_input("the setting '" + key +
                     "' cannot change in a running cluster: restore a snapshot into a new one");
  };
  if (next.name != now.name) return fixed("name");
  if (next.epoch != now.epoch) return fixed("epoch");
  const auto violation = config::find_risky_setting(next);
  if (violation && !config::find_risky_setting(now)) {
    return bad_input("key '" + violation->key + "': " + violation->reason);
  }
  return {};
}

Status check_accountability(const AccountabilityConfig& now, const AccountabilityConfig& next) {
  const bool resizes = next.history != now.history || next.memory_bytes != now.memory_bytes;
  if (!resizes || !now.enabled || !next.enabled) return {};
  return bad_input(
      "'accountability_history' and 'accountability_memory' cannot change while the graph is kept: "
      "stop it, which erases it, and start it with the new sizes");
}

Status check_keys_differ(const Epoch& next) {
  std::vector<Bytes> keys;
  for (const Member& member : next.members()) keys.push_back(member.key);
  for (const wire::ListedClient& client : next.listed.clients()) keys.push_back(client.key());
  const auto is_malformed = [](const Bytes& key) {
    return key.size() != crypto::kEd25519PublicKeyBytes;
  };
  if (std::ranges::any_of(keys, is_malformed)) return bad_input("a key does not have 32 bytes");
  if (std::set<Bytes>(keys.begin(), keys.end()).size() == keys.size()) return {};
  return bad_input("two servers or clients would have the same key: make a new one");
}

Status check_members(const Chain& chain, const Epoch& next) {
  const Epoch& now = chain.current();
  const std::set<Bytes> known = chain.all_members();
  for (const Member& member : next.members()) {
    const auto before = now.keys->find_server(member.key);
    if (!before && known.contains(member.key)) {
      return bad_input("the key of a removed server cannot return: make a new one");
    }
    if (before && now.member(*before).site != member.site) {
      return bad_input("server " + now.member(*before).label() + " cannot move to another site");
    }
    if (before && now.member(*before).role != member.role) {
      return bad_input("server " + now.member(*before).label() +
                       " cannot become or cease to be a trusted node or an executor: add a new "
                       "site, and remove this one");
    }
  }
  for (const wire::ListedClient& client : next.listed.clients()) {
    if (known.contains(client.key())) {
      return bad_input("the key of a server cannot become that of a client: make a new one");
    }
  }
  return {};
}

// A name has only 32 bits of the key, so the maker of a key could choose the name of another
// server.
Status check_names(const Chain& chain, const Epoch& next) {
  std::set<Bytes> keys;
  std::set<std::string> names;
  for (const EpochPtr& epoch : chain.epochs()) {
    for (const Member& member : epoch->members()) {
      if (keys.insert(member.key).second) names.insert(member.name());
    }
  }
  for (const Member& member : next.members()) {
    if (keys.insert(member.key).second && !names.insert(member.name()).second) {
      return bad_input("another server has had the name " + member.name() + ": make a new key");
    }
  }
  return {};
}

// A removed server must not keep a share that still counts.
Status check_site_key(const Chain& chain, const SiteConfig& site, const crypto::SiteKeys& keys) {
  if (keys.site->threshold() != threshold_for(site)) {
    return bad_input("the key of site '" + site.name + "' has the wrong threshold");
  }
  const Bytes identity = keys.site->identity();
  for (const EpochPtr& epoch : chain.epochs()) {
    for (const crypto::SiteKeys& old : epoch->keys->sites) {
      if (old.servers == keys.servers || old.site->identity() != identity) continue;
      return bad_input("the servers of site '" + site.name + "' change, so it needs a new key");
    }
  }
  return {};
}

// A disabled client stays listed, so that its key never returns and its updates are not replayed.
Status check_clients(const Epoch& now, const Epoch& next) {
  const auto& listed = next.listed.clients();
  for (const wire::ListedClient& client : now.listed.clients()) {
    const auto same = std::ranges::find(listed, client.key(), &wire::ListedClient::key);
    if (same == listed.end() || same->name() != client.name()) {
      return bad_input("client '" + client.name() + "' can be disabled, but not removed");
    }
    if (client.role() == wire::ROLE_DISABLED && same->role() != wire::ROLE_DISABLED) {
      return bad_input("client '" + client.name() + "' is disabled for good: add a new one");
    }
  }
  std::set<std::string> names;
  for (const wire::ListedClient& client : listed) {
    if (!crypto::is_key_name(client.name())) {
      return bad_input("the name of a client is 1 to 64 letters, digits, '.', '_' or '-'");
    }
    // An unknown role would have the rights of an ordinary client.
    if (!wire::ClientRole_IsValid(client.role())) {
      return bad_input("client '" + client.name() + "' has a role that this release does not know");
    }
    if (client.role() == wire::ROLE_AUDITOR && !Rules(next.keys->rules).has(Feature::kApprovals)) {
      return bad_input("an auditor needs cluster version 10: upgrade all servers first");
    }
    if (!names.insert(client.name()).second) {
      return bad_input("there is a client '" + client.name() + "' already: choose another name");
    }
  }
  const crypto::KeyDirectory& keys = *next.keys;
  if (keys.operators_needed > 0 && keys.operators_needed <= keys.operators.size()) return {};
  return bad_input("a change would need " + std::to_string(keys.operators_needed) +
                   " operators, and " + std::to_string(keys.operators.size()) +
                   " would be left: add an operator first");
}

}  // namespace

std::uint32_t threshold_for(const SiteConfig& site) {
  return site.protocol == LocalProtocol::kPbft ? site.quorums().quorum() : 1;
}

Tolerance tolerance_of(const Epoch& epoch, const std::set<Bytes>& absent) {
  Tolerance tolerance{{}, epoch.config.site_faults};
  for (const SiteConfig& site : epoch.config.sites) {
    tolerance.by_site.push_back({site.faults, site.executor_faults});
  }
  for (const Member& member : epoch.members()) {
    Tolerance::OfSite& site = tolerance.by_site[member.id.site];
    if (absent.contains(member.key))
      --(member.role == Role::kExecutor ? site.executors : site.servers);
  }
  tolerance.sites -= std::ranges::count_if(tolerance.by_site, &Tolerance::OfSite::has_failed);
  return tolerance;
}

Status check_kept_key(const Epoch& now, SiteId site, const Proposal& proposal,
                      RenewedShares shares) {
  const Epoch& next = *proposal.next;
  const auto reason = why_key_must_change(now, site, next.config.wide, proposal.absent, shares);
  if (!reason || !keeps_key(now, site, next)) return {};
  return bad_input("site '" + now.config.sites[site].name + "' needs a new key, because " +
                   *reason + ": withdraw the change, and make it again with --out");
}

Status check_absent(const Chain& chain, const Proposal& proposal) {
  const Epoch& now = chain.current();
  const Epoch& next = *proposal.next;
  for (SiteId site = 0; site < now.config.sites.size(); ++site) {
    if (Status status = check_kept_key(now, site, proposal, {}); !status) return status;
  }
  if (!std::ranges::all_of(proposal.absent,
                           [&](const Bytes& key) { return next.has_member(key); })) {
    return bad_input("a server that is listed as absent is no member");
  }
  if (tolerance_of(next, proposal.absent).sites >= 0) return {};
  std::string names;
  for (const Member& member : next.members()) {
    if (proposal.absent.contains(member.key)) names += (names.empty() ? "" : ", ") + member.label();
  }
  return bad_input("the new configuration does not tolerate the absence of servers " + names +
                   ": start, replace or remove them first");
}

Status check_safety(const Chain& chain, const Proposal& proposal) {
  const Epoch& now = chain.current();
  const Epoch& next = *proposal.next;
  for (const Status& status :
       {check_settings(now.config, next.config), check_later_settings(now, next),
        check_keys_differ(next), check_members(chain, next), check_names(chain, next),
        check_clients(now, next), check_chain_size(chain, proposal),
        check_accountability(now.config.accountability, next.config.accountability)}) {
    if (!status) return status;
  }
  for (SiteId site = 0; site < next.config.sites.size(); ++site) {
    Status status = check_site_key(chain, next.config.sites[site], next.keys->sites[site]);
    if (!status) return status;
  }
  return check_absent(chain, proposal);
}

}  // namespace steward::epochs
