// Lets RocksDB open its write-ahead logs and its manifest after a power cut.
//
// A power cut can leave any unsynced sector of a file old or zeroed, while later sectors are
// intact. RocksDB refuses such a file, or skips the zeros and applies what follows them. This file
// system shows RocksDB each log only up to such a tear, and changes no file. The store
// then decides from its own counts whether anything that was synced is missing (rocks_store.h).
// The zeros that it writes ahead of a new log's end (padded_log.h) read like a tear.
#pragma once

#include <rocksdb/env.h>

#include <cstdint>
#include <memory>
#include <string>

#include "common/bytes.h"
#include "common/result.h"

namespace steward::storage {

// The environment for RocksDB in `directory`. `base` outlives it.
std::unique_ptr<rocksdb::Env> with_torn_logs(rocksdb::Env& base, const std::string& directory);

// A note for the write-ahead log, which says that so many writes of this store were synced before
// the record that carries the note was written.
Bytes sync_note(std::uint64_t store, std::uint64_t writes);

// The highest such number in the parts of the logs that RocksDB is not shown, or 0. If the store
// has fewer writes, then a bad record is damage to synced data and not a torn tail.
Result<std::uint64_t> synced_beyond_tear(rocksdb::Env& base, const std::string& directory,
                                         std::uint64_t store);

}  // namespace steward::storage
