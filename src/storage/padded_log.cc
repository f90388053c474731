#include "storage/padded_log.h"

#include <algorithm>
#include <array>
#include <utility>

namespace steward::storage {
namespace {

// Zeros are written a page at a time. After one large write, Linux would cache them in large
// folios, and would count a whole folio as dirty for each small record.
constexpr std::uint64_t kPageBytes = 4096;
constexpr std::array<char, kPageBytes> kZeroPage{};

constexpr std::uint64_t kAveragedSyncs = 8;

}  // namespace

PaddedLog::PaddedLog(std::unique_ptr<rocksdb::FSWritableFile> log,
                     std::unique_ptr<rocksdb::FSRandomRWFile> same_file)
    : FSWritableFileOwnerWrapper(std::move(log)), same_file_(std::move(same_file)) {}

rocksdb::IOStatus PaddedLog::Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                                    rocksdb::IODebugContext* debug) {
  const std::lock_guard lock(mutex_);
  // A write that fails may still have written a part.
  records_end_ += data.size();
  return target()->Append(data, options, debug);
}

rocksdb::IOStatus PaddedLog::Append(const rocksdb::Slice& data, const rocksdb::IOOptions& options,
                                    const rocksdb::DataVerificationInfo& /*info*/,
                                    rocksdb::IODebugContext* debug) {
  return Append(data, options, debug);
}

rocksdb::IOStatus PaddedLog::Sync(const rocksdb::IOOptions& options,
                                  rocksdb::IODebugContext* debug) {
  rocksdb::IOStatus status = pad(options);
  return status.ok() ? target()->Sync(options, debug) : status;
}

// The new length need not be durable, because the log reads the same with and without its zeros.
rocksdb::IOStatus PaddedLog::Close(const rocksdb::IOOptions& options,
                                   rocksdb::IODebugContext* debug) {
  const std::lock_guard lock(mutex_);
  rocksdb::IOStatus trimmed;
  if (zeros_end_ > records_end_) trimmed = target()->Truncate(records_end_, options, debug);
  rocksdb::IOStatus closed = target()->Close(options, debug);
  return trimmed.ok() ? closed : trimmed;
}

// Zeros are added only when the file has grown anyway, so they never cost a sync of their own.
rocksdb::IOStatus PaddedLog::pad(const rocksdb::IOOptions& options) {
  const std::lock_guard lock(mutex_);
  const std::uint64_t added = records_end_ - std::exchange(synced_end_, records_end_);
  bytes_per_sync_ = (bytes_per_sync_ * (kAveragedSyncs - 1) + added) / kAveragedSyncs;
  if (records_end_ <= zeros_end_ || bytes_per_sync_ > kSmallSyncBytes) return {};
  const std::uint64_t ahead = std::min(records_end_ / 2, kMostZeros);
  const std::uint64_t end = (records_end_ + ahead) / kPageBytes * kPageBytes;
  rocksdb::IOStatus status;
  for (zeros_end_ = records_end_; status.ok() && zeros_end_ < end;) {
    const std::uint64_t bytes = kPageBytes - zeros_end_ % kPageBytes;
    status = same_file_->Write(zeros_end_, {kZeroPage.data(), bytes}, options, nullptr);
    zeros_end_ += bytes;
  }
  return status;
}

}  // namespace steward::storage
