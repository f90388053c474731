// What a cluster file means for the clients of one site.
#pragma once

#include <memory>
#include <vector>

#include "client/client.h"
#include "crypto/key_directory.h"
#include "steward/cluster_config.h"

namespace steward::client {

// The servers that such a client talks to, in the order in which `Client` numbers them.
std::vector<ServerId> servers_for(const ClusterConfig& config, SiteId site);

// Its thresholds and timeouts. The caller adds the key and what else is particular to the process.
Options options_for(const ClusterConfig& config, SiteId site);

// The `read_receipt` of its options.
ReadReceipt receipt_reader(const ClusterConfig& config, SiteId site,
                           std::shared_ptr<const crypto::KeyDirectory> keys);

// The `claim_signer` of its options.
ClaimSigner claim_checker(const ClusterConfig& config, SiteId site,
                          std::shared_ptr<const crypto::KeyDirectory> keys);

// A quorum of servers in a quorum of sites has each acknowledged write, and those sites may be the
// smallest ones. As in Redis, the first copy does not count as a replica.
std::uint32_t write_replicas(const ClusterConfig& config);

}  // namespace steward::client
