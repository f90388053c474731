#include "storage/torn_logs.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <utility>
#include <vector>

#include "storage/content_sum.h"
#include "storage/files.h"
#include "storage/padded_log.h"

namespace steward::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// RocksDB's log format: blocks that hold fragments of records. Each fragment begins with a masked
// CRC-32C (4 bytes), its length (2) and its type (1). A rest that is shorter than that is padding.
constexpr std::size_t kLogBlockBytes = 32 << 10;
constexpr std::size_t kFragmentHeaderBytes = 7;
constexpr char kWholeRecord = 1;
constexpr char kLastFragment = 4;
constexpr std::size_t kSectorBytes = 512;

constexpr std::uint64_t kNoTear = ~std::uint64_t{0};

constexpr BytesView kSyncNoteMagic = "synced";
constexpr std::size_t kSyncNoteBytes = kSyncNoteMagic.size() + 8 + 8 + 4;

BytesView name_in(BytesView path) { return path.substr(path.rfind('/') + 1); }
bool is_manifest(BytesView path) { return name_in(path).starts_with("MANIFEST"); }

bool is_write_ahead_log(BytesView path) {
  const BytesView name = name_in(path);
  const std::size_t digits = name.find_first_not_of("0123456789");
  return digits > 0 && digits != BytesView::npos && name.substr(digits) == ".log";
}

std::uint32_t masked_checksum(BytesView bytes) {
  const std::uint32_t crc = read_u32(crc32c(bytes), 0);
  return (crc >> 15 | crc << 17) + 0xa282ead8U;
}

// A power cut ends a file early, or leaves zeros from some byte on to the end of a sector. It
// never makes a length greater, so the zeros ahead of the log do not excuse an impossible one.
bool looks_torn(BytesView block, std::size_t fragment, std::size_t end) {
  if (end > kLogBlockBytes) return false;
  const char type = block[fragment + kFragmentHeaderBytes - 1];
  const bool plausible = type >= kWholeRecord && type <= kLastFragment;
  if (plausible && end > block.size()) return true;
  end = std::min(end, block.size());
  for (std::size_t at = fragment / kSectorBytes * kSectorBytes; at < end; at += kSectorBytes) {
    const std::size_t last = std::min(end, at + kSectorBytes) - 1;
    const BytesView rest = block.substr(last, at + kSectorBytes - last);
    if (rest.find_first_not_of('\0') == BytesView::npos) return true;
  }
  return false;
}

// Moves `sound` behind each complete record of the block at `start`. False: a fragment is bad. If
// no power cut can have done that, `sound` becomes kNoTear.
bool read_log_block(BytesView block, std::uint64_t start, std::uint64_t& sound) {
  for (std::size_t at = 0; at + kFragmentHeaderBytes <= block.size();) {
    const auto* header = reinterpret_cast<const unsigned char*>(block.data() + at);
    const std::size_t length = boost::endian::load_little_u16(header + 4);
    const std::size_t end = at + kFragmentHeaderBytes + length;
    const BytesView checked = block.substr(at + kFragmentHeaderBytes - 1, length + 1);
    if (end > block.size() || masked_checksum(checked) != boost::endian::load_little_u32(header)) {
      if (!looks_torn(block, at, end)) sound = kNoTear;
      return false;
    }
    at = end;
    if (checked[0] == kWholeRecord || checked[0] == kLastFragment) sound = start + at;
  }
  return true;
}

// Calls `visit(block, start)` for each block of a file, until it returns false.
template <class Visit>
IOStatus for_each_block(rocksdb::FileSystem& system, const std::string& path, const Visit& visit) {
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  IOStatus status = system.NewSequentialFile(path, {}, &file, nullptr);
  Bytes buffer(kLogBlockBytes, '\0');
  for (std::uint64_t start = 0; status.ok(); start += kLogBlockBytes) {
    rocksdb::Slice block;
    status = file->Read(buffer.size(), {}, &block, buffer.data(), nullptr);
    if (!status.ok() || block.empty() || !visit(block.ToStringView(), start)) break;
  }
  return status;
}

IOStatus find_sound_bytes(rocksdb::FileSystem& system, const std::string& path,
                          std::uint64_t& sound) {
  sound = 0;
  return for_each_block(system, path, [&sound](BytesView block, std::uint64_t start) {
    return read_log_block(block, start, sound);
  });
}

IOStatus list_write_ahead_logs(rocksdb::FileSystem& system, const std::string& directory,
                               std::vector<std::string>& paths) {
  IOStatus status = system.GetChildren(directory, {}, &paths, nullptr);
  std::erase_if(paths, [](const std::string& name) { return !is_write_ahead_log(name); });
  for (std::string& path : paths) path.insert(0, directory + "/");
  return status;
}

class FilePrefix final : public rocksdb::FSSequentialFile {
 public:
  FilePrefix(std::unique_ptr<rocksdb::FSSequentialFile> file, std::uint64_t bytes)
      : file_(std::move(file)), left_(bytes) {}

  IOStatus Read(std::size_t bytes, const IOOptions& options, rocksdb::Slice* result, char* scratch,
                IODebugContext* debug) override {
    IOStatus status =
        file_->Read(std::min<std::uint64_t>(bytes, left_), options, result, scratch, debug);
    if (status.ok()) left_ -= result->size();
    return status;
  }
  IOStatus Skip(std::uint64_t bytes) override {
    left_ -= std::min(bytes, left_);
    return file_->Skip(bytes);
  }

 private:
  const std::unique_ptr<rocksdb::FSSequentialFile> file_;
  std::uint64_t left_;
};

class TornLogs final : public rocksdb::FileSystemWrapper {
 public:
  TornLogs(const std::shared_ptr<rocksdb::FileSystem>& base, std::string directory)
      : FileSystemWrapper(base), directory_(std::move(directory)) {}

  const char* Name() const override { return "TornLogs"; }

  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* file,
                             IODebugContext* debug) override {
    IOStatus status = target()->NewSequentialFile(path, options, file, debug);
    if (!status.ok() || !(is_write_ahead_log(path) || is_manifest(path))) return status;
    std::uint64_t sound = 0;
    status = find_sound_bytes(*target(), path, sound);
    if (status.ok() && sound == kNoTear) return IOStatus::Corruption(path, "has a damaged record");
    if (status.ok()) *file = std::make_unique<FilePrefix>(std::move(*file), sound);
    return status;
  }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                           IODebugContext* debug) override {
    IOStatus status = is_write_ahead_log(path) ? sync_older_logs() : IOStatus::OK();
    if (status.ok()) status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok()) give_to_owner_of(directory_, path);
    if (!status.ok() || !is_write_ahead_log(path)) return status;
    std::unique_ptr<rocksdb::FSRandomRWFile> same_file;
    status = target()->NewRandomRWFile(path, options, &same_file, debug);
    if (status.ok()) *file = std::make_unique<PaddedLog>(std::move(*file), std::move(same_file));
    return status;
  }

  // The new name of CURRENT must not outlive that of the manifest to which it refers.
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
    IOStatus status = sync_all_names();
    return status.ok() ? target()->RenameFile(from, to, options, debug) : status;
  }

 private:
  IOStatus sync_all_names() {
    std::unique_ptr<rocksdb::FSDirectory> directory;
    IOStatus status = target()->NewDirectory(directory_, {}, &directory, nullptr);
    return status.ok() ? directory->Fsync({}, nullptr) : status;
  }

  // Otherwise a power cut could take the end of one log and leave the beginning of the next.
  IOStatus sync_older_logs() {
    std::vector<std::string> paths;
    IOStatus status = list_write_ahead_logs(*target(), directory_, paths);
    for (auto path = paths.begin(); status.ok() && path != paths.end(); ++path) {
      std::unique_ptr<rocksdb::FSRandomRWFile> log;
      status = target()->NewRandomRWFile(*path, {}, &log, nullptr);
      if (status.ok()) status = log->Sync({}, nullptr);
      if (status.IsPathNotFound()) status = IOStatus::OK();  // a flush has just deleted it
    }
    return status.ok() ? sync_all_names() : status;
  }

  const std::string directory_;
};

}  // namespace

std::unique_ptr<rocksdb::Env> with_torn_logs(rocksdb::Env& base, const std::string& directory) {
  return rocksdb::NewCompositeEnv(std::make_shared<TornLogs>(base.GetFileSystem(), directory));
}

// Clients do not know the store's random id, so they cannot put such a note into a value.
Bytes sync_note(std::uint64_t store, std::uint64_t writes) {
  Bytes note(kSyncNoteMagic);
  append_u64(note, store);
  append_u64(note, writes);
  return note + crc32c(note);
}

Result<std::uint64_t> synced_beyond_tear(rocksdb::Env& base, const std::string& directory,
                                         std::uint64_t store) {
  rocksdb::FileSystem& system = *base.GetFileSystem();
  const Bytes prefix = sync_note(store, 0).substr(0, kSyncNoteMagic.size() + 8);
  std::uint64_t most = 0;
  std::uint64_t sound = 0;
  const auto search = [&](BytesView block, std::uint64_t start) {
    std::size_t at = block.find(prefix, sound - std::min(sound, start));
    for (; at != BytesView::npos; at = block.find(prefix, at + 1)) {
      const BytesView note = block.substr(at, kSyncNoteBytes);
      const std::uint64_t writes = note.size() < kSyncNoteBytes ? 0 : read_u64(note, prefix.size());
      if (note == sync_note(store, writes)) most = std::max(most, writes);
    }
    return true;
  };
  std::vector<std::string> paths;
  IOStatus status = list_write_ahead_logs(system, directory, paths);
  for (auto path = paths.begin(); status.ok() && path != paths.end(); ++path) {
    status = find_sound_bytes(system, *path, sound);
    if (status.ok()) status = for_each_block(system, *path, search);
  }
  if (!status.ok()) return to_error(status, directory);
  return most;
}

}  // namespace steward::storage
