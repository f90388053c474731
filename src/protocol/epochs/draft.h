// A configuration that an operator is editing, and the signed change that it becomes.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "crypto/signature.h"
#include "protocol/epochs/chain.h"
#include "protocol/epochs/kept_key.h"

namespace steward::epochs {

class Draft {
 public:
  // Makes the key of a site whose servers have these identity keys.
  using MakeKey = std::function<Result<crypto::SitePublicKeyPtr>(
      const ClusterConfig& config, SiteId site, const std::vector<Bytes>& servers)>;

  // `now` outlives it.
  explicit Draft(const Epoch& now);

  // Settings are edited here. The lists of sites and servers keep their lengths.
  ClusterConfig& config() { return config_; }
  void set_operators_needed(std::uint32_t count) { listed_.set_operators_needed(count); }

  // The sites and servers named here exist, and a server may be an executor. Later ones move up
  // when one is removed, and a site's executors move down when it gets another trusted node.
  void replace_server(ServerId server, Bytes key, ServerConfig address);
  void add_server(SiteId site, Bytes key, ServerConfig address);
  void add_executor(SiteId site, Bytes key, ServerConfig address);
  void move_server(ServerId server, ServerConfig address);
  void remove_server(ServerId server);
  SiteId add_site(SiteConfig site);  // which has no servers yet
  void remove_site(SiteId site);

  void add_client(const std::string& name, const Bytes& key, wire::ClientRole role);
  Status set_role(const std::string& name, wire::ClientRole role);

  // What decides whether a site can keep its key (kept_key.h). `site` is its number in `now`.
  void set_shares(SiteId site, RenewedShares shares) { shares_[site] = shares; }
  void set_absent(std::set<Bytes> members) { absent_ = std::move(members); }

  // A site gets a new key if its servers, its threshold or its scheme have changed, or if it could
  // not go on signing with the shares of its present key.
  Result<wire::Configuration> finish(const MakeKey& make_key) const;

 private:
  struct SiteMembers {
    std::vector<Bytes> servers;
    std::vector<Bytes> executors;
  };
  // The two lists that hold a member, and its place in them.
  struct Place {
    std::vector<Bytes>& keys;
    std::vector<ServerConfig>& addresses;
    ServerIndex index;
  };

  Place place_of(ServerId server);
  const crypto::SiteKeys* unchanged_keys_of(SiteId site) const;

  const Epoch& now_;
  ClusterConfig config_;
  std::vector<SiteMembers> members_;  // their keys, by site
  wire::Configuration listed_;        // only for its clients
  std::map<SiteId, RenewedShares> shares_;
  std::set<Bytes> absent_;
};

// A withdrawal if `next` is null. `last_serial` is that of the cluster's ChangePage.
Bytes encode_change(const Chain& chain, std::uint64_t last_serial, const wire::Configuration* next,
                    const std::set<Bytes>& absent);
wire::SignedChange sign_change(const Chain& chain, Bytes change, const crypto::Signer& signer);

}  // namespace steward::epochs
