// The files of an open store, as a file system for RocksDB, the marker and the node log. It holds
// each file open, notices when one is deleted or replaced, and writes it again
// (docs/protocols/storage.md#lost-files). All paths that it is given lie in one directory.
//
// Thread-safe. Create it with std::make_shared.
#pragma once

#include <rocksdb/file_system.h>
#include <sys/types.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/result.h"
#include "storage/files.h"
#include "storage/held_file.h"
#include "storage/loss_record.h"

namespace steward::storage {

class HeldFiles final : public rocksdb::FileSystemWrapper {
 public:
  // A repair writes each file under this name first. It is no part of the store.
  static constexpr const char* kTemporary = "restoring.tmp";

  struct Options {
    std::string directory;
    // With a record, a repair that fails is tried again until it succeeds, and everything that
    // needs the files waits for it. Without one, the failure is returned.
    std::shared_ptr<LossRecord> losses = nullptr;
    // Beyond this many descriptors, a file that nobody writes is only checked for its existence.
    std::size_t most_held = SIZE_MAX;
  };

  // Holds the files that exist. It repairs nothing before guard() is called.
  HeldFiles(const std::shared_ptr<rocksdb::FileSystem>& base, Options options);

  // `lock` is the directory's exclusive lock, which is kept until close().
  void guard(Fd lock);
  void close();

  // Both return when every file that can be restored is durable under its name. The first is cheap
  // enough for each sync: unless the directory has changed, it inspects only the newest log.
  Status confirm();
  Status inspect_all();

  // Returns false while the path leads to another directory, or to none. No file may be cut by its
  // name then, because it could be another store's. This never waits for a repair.
  bool has_directory() const { return !is_guarded_ || is_locked(stamp()); }

  // Counts the write-ahead logs that were cut in place. Only RocksDB's memory has their content.
  std::uint64_t cut_logs() const { return cut_logs_; }

  // Returns null if the file is not held, so that the caller has to open it.
  std::shared_ptr<const Fd> descriptor(const std::string& name) const;

  const char* Name() const override { return "HeldFiles"; }
  rocksdb::IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewRandomRWFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSRandomRWFile>* file,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus NewDirectory(const std::string& path, const rocksdb::IOOptions& options,
                                 std::unique_ptr<rocksdb::FSDirectory>* directory,
                                 rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetChildren(const std::string& path, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus GetFileSize(const std::string& path, const rocksdb::IOOptions& options,
                                std::uint64_t* size, rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus FileExists(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus RenameFile(const std::string& from, const std::string& to,
                               const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& path, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  class Directory;
  using File = std::shared_ptr<HeldFile>;
  using Operation = std::function<rocksdb::IOStatus()>;

  // Identifies the directory, and the last change of its names. It is all zero if there is none.
  struct Stamp {
    dev_t device = 0;
    ino_t inode = 0;
    std::int64_t changed_s = 0;
    std::int64_t changed_ns = 0;

    bool operator==(const Stamp&) const = default;
  };
  struct Loss {
    std::string name;
    File file;
    HeldFile::State state;
  };

  std::string path_of(const std::string& name) const { return options_.directory + "/" + name; }
  File find(const std::string& name) const;
  File replace(const std::string& name, File file);
  Stamp stamp() const;
  bool is_locked(const Stamp& directory) const;
  bool has_changed() const;
  std::vector<Loss> find_losses();
  rocksdb::IOStatus by_name(const Operation& operation);
  rocksdb::IOStatus open_existing(const std::string& path, const Operation& open);

  // The caller holds `names_mutex_`, or is the constructor.
  rocksdb::IOStatus hold(const std::string& name, File& file);
  void release_excess();
  bool is_whole();
  Status repair();
  void report(const std::vector<Loss>& losses) const;
  Status restore(const std::vector<Loss>& losses);
  Status restore_directory();
  void give_up(const Loss& loss);

  const Options options_;
  const std::string real_directory_;  // It has no symbolic links.
  std::atomic<bool> is_guarded_ = false;
  std::atomic<std::uint64_t> cut_logs_ = 0;

  // Every operation on names holds it, and so does a repair. It guards the next two.
  std::mutex names_mutex_;
  std::optional<Fd> lock_;
  bool has_warned_of_limit_ = false;

  mutable std::mutex mutex_;  // It guards what follows, and is never held while the disk is used.
  std::map<std::string, File> files_;
  std::string newest_log_;
  Stamp locked_;
  std::optional<Stamp> whole_at_;  // The last inspection of all files has found no loss.
};

}  // namespace steward::storage
