// A server's identity key, and what it needs for its seat in each epoch of its cluster
// (docs/protocols/epochs.md).
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "crypto/key_files.h"
#include "protocol/epochs/chain.h"

namespace steward::process {

struct OwnServer {
  std::string folder;  // of its keys
  crypto::ServerIdentity identity;
  epochs::Chain chain;
  std::optional<epochs::Proposal> invitation = {};  // if a pending change adds it

  Bytes key() const { return identity.signer->public_key(); }
  std::optional<epochs::Seat> seat() const { return chain.seat_of(key(), invitation); }
};

// `first` was read from `cluster_file`. `keys` is the server's folder, or the ceremony's directory
// with that folder in it. The folder of another server than `id` is refused.
Result<OwnServer> load_server(const ClusterConfig& first, const std::string& cluster_file,
                              const std::string& keys, ServerId id, const crypto::Unlock& unlock);

// Whether the key of `id` in `keys` was made for a change, so that the cluster file need not
// list that server.
bool has_joining_key(const std::string& keys, ServerId id);

// A joining executor may talk only to its own site, whose members it may not know yet. This file
// in its key folder holds the change that adds it, as a SignedChange.
std::string invitation_path(const std::string& folder);

// Asks the members once for newer epochs and for the change that adds this server.
void ask_for_invitation(OwnServer& server);

// Both are null for an executor. There is no file if the site signs with its identity keys.
struct OwnShare {
  crypto::SiteKeySharePtr share;
  std::shared_ptr<const crypto::ShareFile> file;
};
Result<OwnShare> load_share(const OwnServer& server, const epochs::Epoch& epoch,
                            const crypto::Unlock& unlock);

}  // namespace steward::process
