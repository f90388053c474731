// Makes the keys that a change of the configuration needs, and writes a folder for each party that
// gets one, and an archive for each machine. The folders have the form of those of `steward
// keygen`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cli/reconfigure/change_archives.h"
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

  // The new client is this gateway.
  void set_gateway(NewGateway gateway) { gateway_ = std::move(gateway); }

  bool has_files(const epochs::Chain& chain, const epochs::Proposal& proposal) const;  // to write
  bool has_unused_keys() const { return used_ < given_.size(); }

  // Writes the secrets into `directory`, and returns what the operator has to do with them. `keys`
  // is a directory that has cluster.pub. If it fails, it removes what it has written.
  Result<std::vector<std::string>> write(const std::string& directory, const std::string& keys,
                                         const process::OwnClient& own,
                                         const epochs::Proposal& proposal) const;

 private:
  struct Output;

  const crypto::Ed25519Signer* made_for(BytesView key) const;
  Status write_server(const epochs::Member& member, Output& out) const;
  Status write_client(const wire::ListedClient& client, Output& out) const;

  const std::vector<std::string> given_;
  const bool is_dry_run_;
  std::size_t used_ = 0;
  std::vector<std::unique_ptr<crypto::Ed25519Signer>> made_;
  std::vector<crypto::SiteKeyDeal> deals_;
  std::optional<NewGateway> gateway_;
};

// Creates `folder`, with a copy of the cluster.pub in `keys`.
Status make_key_folder(const std::string& folder, const std::string& keys);

}  // namespace steward::cli
