// One file of an open store. It holds a descriptor, so that the content outlives the file's name,
// and the handles through which the file is written, so that they can move to a copy. Thread-safe.
#pragma once

#include <rocksdb/file_system.h>
#include <sys/types.h>

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>

#include "common/bytes.h"
#include "storage/files.h"

namespace steward::storage {

class HeldFile : public std::enable_shared_from_this<HeldFile> {
 public:
  // A repair restores files in this order.
  enum class Kind : std::uint8_t { kMarker, kLog, kMetadata, kTable, kRecords };
  enum class State : std::uint8_t {
    kInPlace,
    kRestorable,  // Its name is gone or leads to other bytes, and this object has its content.
    kCutLog,      // A write-ahead log has been cut or overwritten in place.
    kGone,        // The content is lost.
  };

  // Returns nullopt for a name that the store does not need at its next start.
  static std::optional<Kind> kind_of(BytesView name);

  // Fails if `path` is no regular file.
  static rocksdb::IOStatus open(const std::string& path, Kind kind,
                                std::shared_ptr<HeldFile>& file);

  Kind kind() const { return kind_; }
  // It is null after release().
  std::shared_ptr<const Fd> descriptor() const;
  // Closes the descriptor unless the file is being written, and returns whether it has done so.
  bool release();

  // These wrap handles of this file. The first takes the handle that has created it.
  std::unique_ptr<rocksdb::FSWritableFile> wrap(std::unique_ptr<rocksdb::FSWritableFile> handle);
  std::unique_ptr<rocksdb::FSRandomRWFile> wrap(std::unique_ptr<rocksdb::FSRandomRWFile> handle);

  State inspect(const std::string& path);

  // Writes the content to `temporary`, syncs it, renames it to `path`, and moves all handles to it.
  // Writers wait meanwhile. After a failure, the object and `path` are as they were.
  rocksdb::IOStatus restore(rocksdb::FileSystem& system, const std::string& temporary,
                            const std::string& path);

 private:
  class Appender;
  class Overwriter;
  using Overwriters = std::list<std::unique_ptr<rocksdb::FSRandomRWFile>>;

  // The last few bytes before `end`.
  struct Tail {
    std::uint64_t end = 0;
    Bytes bytes;
  };

  explicit HeldFile(Kind kind) : kind_(kind) {}

  void note_append(BytesView bytes);
  void note_overwrite(std::uint64_t offset, BytesView bytes);
  bool has_tail(const Tail& tail) const;  // The caller holds `mutex_`.
  rocksdb::IOStatus copy_to(rocksdb::FSWritableFile& copy) const;

  const Kind kind_;

  // Writers share it. Whoever changes the three members after it holds it alone.
  std::shared_mutex handles_mutex_;
  std::unique_ptr<rocksdb::FSWritableFile> appender_;
  Overwriters overwriters_;
  // A marker that has been moved away goes on counting the writes. The files that were moved with
  // it lack those writes, so they cannot pass for the current store.
  std::unique_ptr<rocksdb::FSRandomRWFile> moved_marker_;

  mutable std::mutex mutex_;  // It guards what follows, and is taken after `handles_mutex_`.
  std::shared_ptr<const Fd> descriptor_;
  dev_t device_ = 0;
  ino_t inode_ = 0;
  Tail tail_;
  Tail inspected_tail_;  // An append after a cut restores the length, but leaves zeros here.
  bool is_overwritten_ = false;
  std::optional<Bytes> content_;  // Only the marker and metadata have a copy in memory.
};

}  // namespace steward::storage
