// Keeps a server's chain in its store, and moves the store from one epoch to a later one while no
// server has it open (docs/protocols/epochs.md).
#pragma once

#include <set>

#include "protocol/epochs/chain.h"
#include "storage/store.h"

namespace steward::replica {

// Adds the links after the epoch `from` to `batch`.
void put_links(const epochs::Chain& chain, std::uint32_t from, storage::WriteBatch& batch);

// Notes that the server runs while the change with this digest is pending in `epoch`. If the change
// comes into force, the store therefore did not begin after the end of that epoch.
void put_witnessed(std::uint32_t epoch, BytesView change_digest, storage::WriteBatch& batch);
Result<std::set<Bytes>> witnessed_changes(const storage::Store& store);  // their digests
bool has_link_of(const epochs::Chain& chain, const std::set<Bytes>& changes);
Status forget_witnessed(storage::Store& store);  // in a synced write

// Whether the store has a run on record, and no reason to wait at its start.
Result<bool> starts_without_doubt(const storage::Store& store);

// The chain up to the epoch that the store's log and snapshot belong to. `first` has no links.
Result<epochs::Chain> epoch_of_store(const storage::Store& store, epochs::Chain first);

// Returns the longer of `known` and the store's chain. If the server with this identity key is a
// member of its last epoch, the store then belongs to that epoch. It takes one synced write.
// `is_copy` is the operator's declaration, which the store may not have recorded yet.
Result<epochs::Chain> enter_newest_epoch(storage::Store& store, epochs::Chain known,
                                         BytesView identity, bool is_copy = false);

}  // namespace steward::replica
