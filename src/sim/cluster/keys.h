// The keys of a simulated cluster: ideal signatures by default (crypto/ideal.h), real ones on
// request, of the scheme that the cluster file names. A simulated world has no secrets, so real RSA
// keys are made of well-known primes.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "common/features.h"
#include "common/result.h"
#include "crypto/key_directory.h"
#include "protocol/epochs/chain.h"
#include "steward/cluster_config.h"

namespace steward::sim {

enum class Crypto { kIdeal, kReal };

class KeyMaker;

struct ClusterKeys {
  std::shared_ptr<const crypto::KeyDirectory> directory;
  std::map<ServerId, std::shared_ptr<const crypto::Signer>> servers;
  std::map<ServerId, crypto::SiteKeySharePtr> shares;
  std::vector<std::shared_ptr<const crypto::Signer>> clients;  // one a site; operators, too
  std::vector<std::shared_ptr<const crypto::Signer>> bad_clients;

  std::shared_ptr<KeyMaker> maker;  // It remembers every site key that it has made.

  // For changes of the configuration.
  std::shared_ptr<const crypto::Signer> new_signer() const;
  Result<crypto::SitePublicKeyPtr> new_site_key(const ClusterConfig& config, SiteId site) const;
  epochs::Chain first_epoch(const ClusterConfig& config) const;

  crypto::SiteKeySharePtr dealt_share(const crypto::SitePublicKey& key, ServerIndex server) const;
  // A server's share from its file: the one it was dealt, or one that was renewed since.
  crypto::SiteKeySharePtr load_share(const crypto::SitePublicKey& key, ServerIndex server,
                                     const crypto::SecretBytes& encoded) const;
  // A share file of this server from an epoch that its site has forgotten and never reaches again.
  crypto::SecretBytes stray_share(const crypto::SitePublicKey& key, ServerIndex server) const;
};

// Deterministic in `seed`, but for real site keys.
Result<ClusterKeys> make_keys(const ClusterConfig& config, Crypto crypto, std::uint64_t seed,
                              std::size_t bad_clients, std::uint32_t rules = kNewestRules);

}  // namespace steward::sim
