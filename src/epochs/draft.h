// A configuration that an operator is editing, and the signed change that it becomes.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "crypto/signature.h"
#include "epochs/chain.h"

namespace steward::epochs {

class Draft {
 public:
  // Makes the key of a site whose servers have these identity keys.
  using MakeKey = std::function<Result<crypto::SitePublicKeyPtr>(
      const ClusterConfig& config, SiteId site, const std::vector<Bytes>& servers)>;

  // `now` outlives it.
  explicit Draft(const Epoch& now);

  // Settings and addresses are edited here. The lists of sites and servers keep their lengths.
  ClusterConfig& config() { return config_; }
  void set_operators_needed(std::uint32_t count) { listed_.set_operators_needed(count); }

  // The sites and servers named here exist. Later ones move up when one is removed.
  void replace_server(ServerId server, Bytes key, ServerConfig address);
  void add_server(SiteId site, Bytes key, ServerConfig address);
  void remove_server(ServerId server);
  SiteId add_site(SiteConfig site);  // which has no servers yet
  void remove_site(SiteId site);

  void add_client(const std::string& name, const Bytes& key, wire::ClientRole role);
  Status disable_client(const std::string& name);

  // A site gets a new key if its servers, its threshold or its scheme have changed.
  Result<wire::Configuration> finish(const MakeKey& make_key) const;

 private:
  const crypto::SiteKeys* unchanged_keys_of(SiteId site) const;

  const Epoch& now_;
  ClusterConfig config_;
  std::vector<std::vector<Bytes>> servers_;  // their keys, by site
  wire::Configuration listed_;               // only for its clients
};

// A withdrawal if `next` is null. `last_serial` is that of the cluster's ChangePage.
Bytes encode_change(const Chain& chain, std::uint64_t last_serial, const wire::Configuration* next,
                    const std::set<Bytes>& absent);
wire::SignedChange sign_change(const Chain& chain, Bytes change, const crypto::Signer& signer);

}  // namespace steward::epochs
