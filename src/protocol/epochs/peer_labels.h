// The labels of every metric that is about another server (docs/operations.md).
#pragma once

#include "common/samples.h"
#include "config/address.h"
#include "protocol/epochs/epoch.h"

namespace steward::epochs {

// The number `peer` can pass to another server in a later epoch, but the name cannot.
inline metrics::Labels peer_labels(const Member& peer) {
  return {{"peer", to_string(peer.id)},
          {"peer_site", peer.site},
          {"peer_name", peer.name()},
          {"peer_address", config::address_text(peer.address)}};
}

}  // namespace steward::epochs
