// All public keys of a cluster: who may sign as what. Immutable, shared between threads.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "crypto/sha256.h"
#include "crypto/signature.h"
#include "crypto/site_key.h"

namespace steward::crypto {

struct SiteKeys {
  std::vector<Bytes> servers;  // Ed25519 public keys by server index; also the TLS identities
  SitePublicKeyPtr site;
  // Once its shares were dealt anew, where the id covers share keys: the digest of the key as the
  // ceremony made it, and the site's signature on `site`, which vouches for what has changed.
  Bytes first_key = {};
  Bytes endorsement = {};
  // Ed25519 public keys, numbered after the servers. An executor has no share of the site's key.
  std::vector<Bytes> executors = {};

  ServerIndex members() const {
    return static_cast<ServerIndex>(servers.size() + executors.size());
  }
  const Bytes& member(ServerIndex index) const {
    return index < servers.size() ? servers[index] : executors.at(index - servers.size());
  }
  Bytes first_digest() const;
  bool is_endorsed() const;
};

struct KeyDirectory {
  std::vector<SiteKeys> sites;
  std::vector<Bytes> clients;  // public keys of clients (gateways, operators) that may connect
  std::vector<std::string> client_names;  // parallel to them, where they have names
  std::vector<Bytes> operators;  // those of `clients` that may also give orders about the cluster
  std::uint32_t rules = 0;       // with which the cluster or epoch began (common/features.h)
  std::shared_ptr<const SignatureVerifier> signatures;
  std::optional<std::string> covered_name = {};  // the cluster's, where the id covers everything
  // These two are set once the configuration has changed (docs/protocols/epochs.md).
  std::optional<Digest> first_id = {};  // It remains the cluster's id.
  Bytes epoch_id = {};
  std::uint32_t operators_needed = 1;  // to sign the next change, or an action
  std::vector<Bytes> readers = {};     // those of `clients` that may not write
  std::vector<Bytes> auditors = {};    // likewise, but they see what operators see

  // The cluster's id: digest over every key in canonical order, and over who is an operator. Since
  // there are rules, over these and the names of clients, too. With `covered_name`, over that and
  // the share keys of the ceremony as well. No renewal of shares changes it.
  Digest cluster_id() const;

  // Takes the site's key with its shares dealt anew, which are given by server. The id stays.
  Status redealt(SiteId site, SitePublicKeyPtr key, std::span<const SiteKeySharePtr> shares);

  bool has_executors() const;
  std::optional<ServerId> find_server(BytesView public_key) const;  // or executor
  bool is_client(BytesView public_key) const;
  bool is_operator(BytesView public_key) const;
  bool is_reader(BytesView public_key) const;
  bool is_auditor(BytesView public_key) const;
  bool may_inspect(BytesView key) const { return is_operator(key) || is_auditor(key); }
  // Whether it is one of several operators that are required.
  bool needs_approval(BytesView key) const { return operators_needed > 1 && is_operator(key); }
  // Whether cluster.pub needs its sixth format, and the id covers these roles.
  bool has_further_roles() const { return operators_needed > 1 || !auditors.empty(); }
  std::string client_name(std::size_t index) const {
    return index < client_names.size() ? client_names[index] : "client-" + std::to_string(index);
  }
  // Replaces the hexadecimal key of each client that has a name by that name, and that of each
  // server by its number.
  std::string with_names(std::string line) const;
};

}  // namespace steward::crypto
