// The tape of real servers: numbered files of equal size in the store's directory. It has no
// checksums, since whoever reads it knows the digest of what he looks for. For the same reason it
// opens although files are lost or short: reads of those parts fail, and the records are repaired.
#pragma once

#include <rocksdb/env.h>

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "storage/background_reads.h"
#include "storage/files.h"
#include "storage/reader_pool.h"
#include "storage/tape.h"

namespace steward::storage {

class HeldFiles;

class FileTape final : public Tape, public BackgroundReads {
 public:
  static constexpr std::uint64_t kFileBytes = 32 << 20;
  static constexpr const char* kSuffix = ".records";

  struct Options {
    std::shared_ptr<HeldFiles> files;  // They are those of `directory`.
    std::string directory;
    std::uint64_t file_bytes = kFileBytes;  // tests use less
  };

  // As Store::open_tape. Files before the span become spares. No file is changed yet.
  static Result<std::unique_ptr<FileTape>> open(Options options, TapeSpan span);

  // They hold what an earlier run appended and never made durable.
  void remove_files_beyond_end();

  void append(BytesView bytes) override;
  Status read(std::uint64_t address, Bytes& into) override;  // on any thread
  void release(TapeSpan gap) override;
  bool trim() override;
  Status sync(TapeSpan span) override;
  void drop_before(std::uint64_t first) override;

  bool is_cold() const override;
  void post(Purpose purpose, Job job) override;

 private:
  using Writer = std::shared_ptr<rocksdb::RandomRWFile>;

  FileTape(Options options, TapeSpan span);

  std::uint64_t file_of(std::uint64_t address) const { return address / options_.file_bytes; }
  std::uint64_t offset_of(std::uint64_t address) const { return address % options_.file_bytes; }
  std::uint64_t rest_of_file(std::uint64_t address) const {
    return options_.file_bytes - offset_of(address);
  }
  static std::string name_of(std::uint64_t number) { return std::to_string(number) + kSuffix; }
  std::string path_of(std::uint64_t number) const;

  Result<std::shared_ptr<const Fd>> reader(std::uint64_t number);
  ssize_t read_part(const Fd& fd, std::uint64_t address, std::span<char> into);
  rocksdb::Status create_file(std::uint64_t number) const;
  Status begin_file();
  Status write(BytesView bytes);
  void write_behind();
  void retire(std::uint64_t first_file, std::uint64_t end_file);
  std::optional<std::uint64_t> take_spare(std::size_t kept);
  bool shrink_spare(std::size_t kept, std::uint64_t by);

  const Options options_;
  // Everything that a power cut may undo goes through it.
  const std::unique_ptr<rocksdb::Env> env_;

  // These belong to the thread that appends.
  std::uint64_t end_;
  std::uint64_t on_its_way_;  // to the disk
  Writer writer_;             // of the file that `end_` is in
  TapeSpan trimmed_;          // the files held no other bytes when it was last trimmed

  // These belong to the store's thread.
  std::uint64_t synced_;
  std::optional<std::uint64_t> named_;  // the newest file whose name is known to be durable

  std::mutex mutex_;     // guards what follows
  std::uint64_t first_;  // of the durable span
  std::set<std::uint64_t> in_use_;
  std::vector<std::uint64_t> spares_;
  std::map<std::uint64_t, Writer> unsynced_;
  std::optional<Error> failed_;

  // It rises with each read that waits for the disk, and falls with the others.
  std::atomic<int> coldness_ = 0;
  // They come last, so that their jobs end before anything else is destroyed.
  ReaderPool request_readers_;
  ReaderPool sweep_readers_;
};

}  // namespace steward::storage
