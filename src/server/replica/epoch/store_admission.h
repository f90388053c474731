// Decides whether a store is admitted, while no server has it open
// (docs/protocols/state-loss.md#quarantine).
#pragma once

#include <cstdint>

#include "protocol/epochs/chain.h"
#include "server/replica/process_memory.h"
#include "storage/store.h"
#include "wire/client.pb.h"

namespace steward::replica {

// The log of such a store may contradict that of its peers, so they cannot end its quarantine.
inline bool waits_for_readmission(wire::QuarantineReason reason) {
  return reason == wire::QUARANTINE_CONTRADICTED || reason == wire::QUARANTINE_OUTVOTED;
}

// A host calls this before it opens a server. It gives the store a token, moves it to the newest
// epoch (epoch_store.h), and returns the longer of `known` and the store's chain. `identity` is the
// server's key, and `nonce` is drawn for this call and is not 0. All writes are synced.
Result<epochs::Chain> prepare_store(storage::Store& store, epochs::Chain known, BytesView identity,
                                    std::uint64_t nonce, ProcessMemory& memory);

}  // namespace steward::replica
