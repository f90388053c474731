// The format of RocksDB's files. RocksDB's defaults change with its version, so Steward names every
// choice, and each build of a release opens the data of every other.
// See docs/protocols/storage.md#stored-formats.
#pragma once

#include <rocksdb/env.h>
#include <rocksdb/options.h>
#include <rocksdb/table.h>

#include <string>

namespace steward::storage {

// Sets the options that decide what a reader has to understand. The table factory is made from
// `table`, which brings the options that leave no trace on disk.
void pin_rocks_format(rocksdb::BlockBasedTableOptions table, rocksdb::Options& options);

// Whether RocksDB has refused the store in `directory` because a newer RocksDB wrote it. RocksDB
// reports that like damage, and damage can produce the same words, so the files must confirm it.
bool has_newer_rocks_format(rocksdb::Env& env, const std::string& directory,
                            const rocksdb::Status& refusal);

}  // namespace steward::storage
