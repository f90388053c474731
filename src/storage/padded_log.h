// Makes the syncs of RocksDB's write-ahead log cheaper by keeping zeros ahead of the log's end.
//
// A sync of a file that has grown must also store its new length and blocks, which costs another
// trip to the disk or a commit of the file system's journal. A record that overwrites zeros needs
// neither. The format does not change, because readers take zeros for the end of a log
// (torn_logs.h). Logs are never reused, so nothing but zeros can follow the last record.
#pragma once

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <mutex>

namespace steward::storage {

// Thread-safe. The zeros take at most kMostZeros, and at most half as much as the records. Closing
// the log removes them. If they cannot be written, the sync fails.
class PaddedLog final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  // Enough for 200 votes, and written in about the time of one sync.
  static constexpr std::uint64_t kMostZeros = 128 << 10;
  // Zeros double the bytes written. If the average sync writes more than this, they cost about as
  // much as they save, and none are added.
  static constexpr std::uint64_t kSmallSyncBytes = 16 << 10;

  // `log` is a new, empty file, and `same_file` is a second handle of it.
  PaddedLog(std::unique_ptr<rocksdb::FSWritableFile> log,
            std::unique_ptr<rocksdb::FSRandomRWFile> same_file);

  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                           const rocksdb::DataVerificationInfo& info,
                           rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Sync(const rocksdb::IOOptions& options,
                         rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus Close(const rocksdb::IOOptions& options,
                          rocksdb::IODebugContext* debug) override;

 private:
  rocksdb::IOStatus pad(const rocksdb::IOOptions& options);

  const std::unique_ptr<rocksdb::FSRandomRWFile> same_file_;
  std::mutex mutex_;  // guards what follows, and keeps zeros from overwriting a concurrent append
  std::uint64_t records_end_ = 0;
  std::uint64_t synced_end_ = 0;
  std::uint64_t zeros_end_ = 0;
  std::uint64_t bytes_per_sync_ = 0;  // a moving average
};

}  // namespace steward::storage
