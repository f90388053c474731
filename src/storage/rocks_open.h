// Opens a database with any version of RocksDB. Older versions return a plain pointer, and newer
// ones only a unique_ptr.
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/status.h>
#include <rocksdb/version.h>

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace steward::storage {

enum class RocksAccess : std::uint8_t { kReadOnly, kReadWrite };

// It replaces `database` only if it succeeds.
inline rocksdb::Status open_rocks(const rocksdb::Options& options, const std::string& path,
                                  RocksAccess access, std::unique_ptr<rocksdb::DB>& database) {
#if ROCKSDB_MAJOR >= 10
  std::unique_ptr<rocksdb::DB> opened;
#else
  rocksdb::DB* opened = nullptr;
#endif
  auto status = access == RocksAccess::kReadOnly
                    ? rocksdb::DB::OpenForReadOnly(options, path, &opened)
                    : rocksdb::DB::Open(options, path, &opened);
  if (status.ok()) database = std::unique_ptr<rocksdb::DB>(std::exchange(opened, nullptr));
  return status;
}

}  // namespace steward::storage
