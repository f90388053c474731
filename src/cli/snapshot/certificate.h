// The servers' signatures that prove a snapshot to be the cluster's state at one position.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "crypto/key_directory.h"
#include "protocol/epochs/chain.h"
#include "steward/cluster_config.h"

namespace steward::cli {

struct SnapshotCertificate {
  Sequence sequence = 0;
  crypto::Digest digest;
  std::map<ServerId, Bytes> signatures;
};

// Whether one site's word is not enough, because whole sites may lie.
bool needs_several_sites(const ClusterConfig& config);
// Whether the fault model leaves a correct server among the signers. No signature is checked.
bool has_enough_signers(const ClusterConfig& config, const SnapshotCertificate& certificate);
// False too if `server` is none that holds the state. The keys are those of this cluster.
bool is_signed_by(const ClusterConfig& config, const crypto::KeyDirectory& keys,
                  const SnapshotCertificate& certificate, ServerId server, BytesView signature);

// Why the last epoch of `signed_in` cannot have had a state at `sequence`, or nullopt. `known` is
// the verifier's own chain of the same cluster.
std::optional<std::string> why_outside_epoch(const epochs::Chain& known,
                                             const epochs::Chain& signed_in, Sequence sequence);
// Whether the signers that are still members in `now` would have been enough in `signed_in`, and
// include a correct server under the fault bounds of `now`.
bool rests_on_members(const epochs::Epoch& now, const epochs::Epoch& signed_in,
                      SnapshotCertificate certificate);

}  // namespace steward::cli
