#include "crypto/key_directory.h"

#include <algorithm>

#include "common/features.h"
#include "crypto/version_entry.h"

namespace steward::crypto {
namespace {

Bytes endorsed_statement(const SitePublicKey& key) {
  Bytes out;
  append_framed(out, "steward/redealt-site-key");
  append_framed(out, key.encoded());
  return out;
}

}  // namespace

Bytes SiteKeys::first_digest() const {
  return first_key.empty() ? sha256(site->encoded()).str() : first_key;
}

bool SiteKeys::is_endorsed() const { return site->verify(endorsed_statement(*site), endorsement); }

Status KeyDirectory::redealt(SiteId site, SitePublicKeyPtr key,
                             std::span<const SiteKeySharePtr> shares) {
  SiteKeys& keys = sites.at(site);
  if (covered_name) {
    const Bytes statement = endorsed_statement(*key);
    std::vector<SignatureShare> parts;
    for (ServerIndex server = 0; server < shares.size(); ++server) {
      parts.push_back({server, shares[server]->share(statement)});
    }
    const Result<Bytes> signature = key->combine(statement, parts);
    if (!signature) return signature.error();
    keys.first_key = keys.first_digest();
    keys.endorsement = *signature;
  }
  keys.site = std::move(key);
  return {};
}

Digest KeyDirectory::cluster_id() const {
  if (first_id) return *first_id;
  if (needs_version_entry(*this)) return with_version_entry(*this).cluster_id();
  Bytes keys;
  append_u32(keys, static_cast<std::uint32_t>(sites.size()));
  for (const SiteKeys& site : sites) {
    append_framed(keys, site.site->scheme());
    append_framed(keys, site.site->identity());
    append_u32(keys, static_cast<std::uint32_t>(site.servers.size()));
    for (const Bytes& server : site.servers) append_framed(keys, server);
  }
  append_u32(keys, static_cast<std::uint32_t>(clients.size()));
  for (const Bytes& client : clients) {
    append_framed(keys, client);
    append_u8(keys, is_operator(client) ? 1 : 0);
  }
  if (!Rules(rules).has(Feature::kRulesInClusterId))
    return sha256_parts({"steward/cluster-id", keys});
  append_u32(keys, rules);
  for (const std::string& name : client_names) append_framed(keys, name);
  if (!covered_name) return sha256_parts({"steward/cluster-id-1", keys});
  append_framed(keys, *covered_name);
  for (const SiteKeys& site : sites) append_framed(keys, site.first_digest());
  if (!has_executors() && !has_further_roles()) return sha256_parts({"steward/cluster-id-2", keys});
  for (const SiteKeys& site : sites) {
    append_u32(keys, static_cast<std::uint32_t>(site.executors.size()));
    for (const Bytes& executor : site.executors) append_framed(keys, executor);
  }
  if (!has_further_roles()) return sha256_parts({"steward/cluster-id-3", keys});
  append_u32(keys, operators_needed);
  for (const Bytes& client : clients) append_u8(keys, is_auditor(client) ? 1 : 0);
  return sha256_parts({"steward/cluster-id-4", keys});
}

bool KeyDirectory::has_executors() const {
  return std::ranges::any_of(sites, [](const SiteKeys& site) { return !site.executors.empty(); });
}

std::optional<ServerId> KeyDirectory::find_server(BytesView public_key) const {
  for (SiteId site = 0; site < sites.size(); ++site) {
    for (ServerIndex server = 0; server < sites[site].members(); ++server) {
      if (sites[site].member(server) == public_key) return ServerId{site, server};
    }
  }
  return std::nullopt;
}

bool KeyDirectory::is_client(BytesView public_key) const {
  return std::find(clients.begin(), clients.end(), public_key) != clients.end();
}

bool KeyDirectory::is_operator(BytesView public_key) const {
  return std::find(operators.begin(), operators.end(), public_key) != operators.end();
}

bool KeyDirectory::is_reader(BytesView public_key) const {
  return std::ranges::find(readers, public_key) != readers.end();
}

bool KeyDirectory::is_auditor(BytesView public_key) const {
  return std::ranges::contains(auditors, public_key);
}

std::string KeyDirectory::with_names(std::string line) const {
  const auto replace = [&line](BytesView key, const std::string& name) {
    const std::string hex = to_hex(key);
    for (auto at = line.find(hex); at != std::string::npos; at = line.find(hex, at + name.size())) {
      line.replace(at, hex.size(), name);
    }
  };
  for (std::size_t i = 0; i < std::min(clients.size(), client_names.size()); ++i) {
    replace(clients[i], client_names[i]);
  }
  for (SiteId site = 0; site < sites.size(); ++site) {
    for (ServerIndex server = 0; server < sites[site].members(); ++server) {
      replace(sites[site].member(server), "server " + to_string(ServerId{site, server}));
    }
  }
  return line;
}

}  // namespace steward::crypto
