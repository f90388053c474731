// Makes the keys that a change of the configuration needs, and writes a folder for each party that
// gets one. The folders have the form of those of `steward keygen`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "crypto/key_files.h"
#include "crypto/site_scheme.h"
#include "protocol/epochs/chain.h"

namespace steward::cli {

class NewKeys {
 public:
  // `given` are public keys in hexadecimal, which are used before any is made. In a dry run no
  // site key is dealt, because that can take minutes.
  NewKeys(std::vector<std::string> given, bool is_dry_run)
      : given_(std::move(given)), is_dry_run_(is_dry_run) {}

  // The public key of a new server or client.
  Result<Bytes> identity();
  // As epochs::Draft::MakeKey.
  Result<crypto::SitePublicKeyPtr> site_key(const ClusterConfig& config, SiteId site,
                                            const std::vector<Bytes>& servers);

  bool has_files(const epochs::Chain& chain, const epochs::Proposal& proposal) const;  // to write
  bool has_unused_keys() const { return used_ < given_.size(); }

  // Writes the secrets into `directory`, and returns what the operator has to do with them. `keys`
  // is a directory that has cluster.pub.
  Result<std::vector<std::string>> write(const std::string& directory, const std::string& keys,
                                         const epochs::Chain& chain,
                                         const epochs::Proposal& proposal) const;

 private:
  const crypto::Ed25519Signer* made_for(BytesView key) const;
  Result<std::string> write_server(const std::string& directory, const std::string& keys,
                                   const epochs::Chain& chain, const epochs::Proposal& proposal,
                                   const epochs::Member& member) const;

  const std::vector<std::string> given_;
  const bool is_dry_run_;
  std::size_t used_ = 0;
  std::vector<std::unique_ptr<crypto::Ed25519Signer>> made_;
  std::vector<crypto::SiteKeyDeal> deals_;
};

// Creates `folder`, with a copy of the cluster.pub in `keys`.
Status make_key_folder(const std::string& folder, const std::string& keys);

}  // namespace steward::cli
