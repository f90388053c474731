// Opens a server's data directory, and moves a damaged one aside.
#pragma once

#include <memory>
#include <string>

#include "process/own_server.h"
#include "storage/rocks_store.h"

namespace steward::process {

// Opens or creates the store in the directory `data`. It refuses an archive of `steward graph`, and
// the store of another server or cluster. `losses` is as in storage::RocksStore::Options.
Result<std::unique_ptr<storage::RocksStore>> open_own_store(
    const std::string& data, const OwnServer& own,
    const std::shared_ptr<storage::LossRecord>& losses);

// Moves the damaged files out of `data`, and logs `why`. The server then knows that it has
// forgotten its promises, and does not vote until the others have readmitted it.
Status put_aside(const std::string& data, const Error& why);

}  // namespace steward::process
