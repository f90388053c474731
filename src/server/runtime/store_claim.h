// Whose a store is, and on what its content rests. A server that goes on with the data of another
// one, or computes its replicated state by other rules than the servers of its site did so far,
// would be a faulty one; whoever mixed up two directories or changed a setting is told instead.
#pragma once

#include <string>

#include "common/ids.h"
#include "common/result.h"
#include "crypto/key_directory.h"
#include "steward/cluster_config.h"
#include "storage/store.h"

namespace steward::runtime {

// Writes into a store that says nothing yet who it is of, under the keys "o" and "a". Fails with
// kBadInput, and changes nothing, where it says something else. `path` names the store in errors.
Status claim_store(storage::Store& store, const std::string& path, const ClusterConfig& config,
                   BytesView cluster_id, ServerId self);

// The same for a server that a change of the configuration has added, whose key names it.
Status claim_store(storage::Store& store, const std::string& path, BytesView cluster_id,
                   BytesView identity);

// The identity key of the server whose store it is.
// Fails with kBadInput if that is none of this cluster, or if the cluster file has changed. It
// writes nothing. `config` and `keys` are those of the first epoch.
Result<Bytes> owner_of_store(storage::Store& store, const std::string& path,
                             const ClusterConfig& config, const crypto::KeyDirectory& keys);

}  // namespace steward::runtime
