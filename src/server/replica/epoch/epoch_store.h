// Keeps a server's chain in its store, and moves the store from one epoch to a later one while no
// server has it open (docs/protocols/epochs.md).
#pragma once

#include <cstdint>

#include "protocol/epochs/chain.h"
#include "server/step/store_layout.h"
#include "storage/store.h"

namespace steward::replica {

// Adds the links after the epoch `from` to `batch`.
void put_links(const epochs::Chain& chain, std::uint32_t from, storage::WriteBatch& batch);

// The chain up to the epoch that the store's log and snapshot belong to. `first` has no links.
Result<epochs::Chain> epoch_of_store(const storage::Store& store, epochs::Chain first);

struct StoredChain {
  epochs::Chain chain;
  std::uint32_t epoch = 0;  // of the store's log and snapshot
};
// Returns the longer of `known` and the store's chain, which the store then holds durably.
Result<StoredChain> merge_chains(storage::Store& store, epochs::Chain known);

// Adds to `batch` what moves the store to the chain's last epoch, of which the server with this
// identity key is a member.
void put_switch(const step::layout::Stored& stored, const StoredChain& kept, BytesView identity,
                storage::WriteBatch& batch);

}  // namespace steward::replica
