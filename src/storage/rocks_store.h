// The Store of real servers, on RocksDB. One directory, one process: a second opener is refused.
//
// RocksDB finds damaged blocks by their checksums. What it cannot see is found here: a lost file of
// which nothing else speaks, above all the log or the table of contents, the lost end of a log, an
// old file in the place of a newer one, a block in another's place. For that, with each write a sum
// over all that the store holds is stored (content_sum.h), and a file of our own says that there is
// a store and how many writes it holds at least (store_marker.h). open() reads and checks all of
// it, before anything is changed. What it cannot find is an old copy of the whole directory, and,
// after a power failure, that the very last writes are gone: see docs/protocols/state-loss.md.
//
// A file that is deleted or replaced while the store is open is written again (held_files.h).
#pragma once

#include <memory>
#include <string>

#include "storage/file_tape.h"
#include "storage/loss_record.h"
#include "storage/store.h"

namespace steward::storage {

// Thread-safe. Keeps memory small (a few megabytes of write buffers and cache, and some bytes for
// each key), because several servers may share a machine.
class RocksStore final : public Store {
 public:
  struct Options {
    // The store must exist, and none of its files is changed. Writes fail.
    bool read_only = false;
    // For tests that break the disk. `env` outlives the store and its tapes.
    rocksdb::Env* env = nullptr;
    std::uint64_t tape_file_bytes = FileTape::kFileBytes;
    // RocksDB begins a new log whenever it has buffered this much.
    std::size_t write_buffer_bytes = 8 << 20;
    // It learns of files that are lost while the store is open. With it, writes and the destructor
    // wait for as long as the repair keeps failing (held_files.h).
    std::shared_ptr<LossRecord> losses = nullptr;
  };

  // Opens, or creates with mode 0700, the directory `path`. An empty directory becomes a new store.
  // Fails with
  //   kUnavailable  another process, or another RocksStore of this one, has it open;
  //   kCorrupt      what is stored is not what was written: damaged, lost, or old in part. The
  //                 files are left as they are. A bad tail of a log is no corruption where it was
  //                 never reported as durable (torn_logs.h).
  //   kBadInput     the files in it are somebody else's; or another version of this program wrote
  //                 it, in a format that this one does not read; or `path` is empty.
  //   kPermission, kIo  as the operating system says.
  static Result<std::unique_ptr<RocksStore>> open(const std::string& path);
  static Result<std::unique_ptr<RocksStore>> open(const std::string& path, const Options& options);

  ~RocksStore() override;
  RocksStore(const RocksStore&) = delete;
  RocksStore& operator=(const RocksStore&) = delete;

  // Once a write has failed, every later one fails with the same error: what the disk holds is
  // uncertain from then on, until the next open() reads it back.
  Status write(const WriteBatch& batch, bool sync) override;

  Status require_rules(std::uint32_t rules) override;
  std::uint32_t required_rules() const override;

  Result<std::vector<std::pair<Bytes, Bytes>>> scan(BytesView prefix) const override;
  Result<std::shared_ptr<Tape>> open_tape(TapeSpan span) const override;

 private:
  struct Impl;
  explicit RocksStore(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace steward::storage
