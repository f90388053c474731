// The servers' signatures that prove a snapshot to be the cluster's state at one position.
#pragma once

#include <map>

#include "crypto/key_directory.h"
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

}  // namespace steward::cli
