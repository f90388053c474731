// What a server knows about other servers and sites outlives the epoch, but their numbers may
// change with it. These functions follow each of them by its identity.
#pragma once

#include <cstdint>
#include <vector>

#include "protocol/epochs/chain.h"
#include "server/step/store_layout.h"
#include "wire/client.pb.h"

namespace steward::replica {

// The evidence that `holder` has stored in the epoch `from`, with the numbers of the chain's last
// epoch. It omits a removed server, and a site whose servers have all been removed.
std::vector<wire::Evidence> renumber_evidence(const std::vector<wire::Evidence>& stored,
                                              const epochs::Chain& chain, std::uint32_t from,
                                              BytesView holder);

// The leaders with which `member` begins the chain's last epoch. They are those that it has stored
// in the epoch `from`, or the next ones if the change lists those as absent.
step::layout::Leaders renumber_leaders(step::layout::Leaders stored, const epochs::Chain& chain,
                                       std::uint32_t from, const Bytes& member);

}  // namespace steward::replica
