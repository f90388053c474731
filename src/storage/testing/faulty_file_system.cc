#include "storage/testing/faulty_file_system.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

namespace steward::storage {
namespace {

namespace fs = std::filesystem;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr std::size_t kSectorBytes = 512;

std::string content(const std::string& name) {
  std::ostringstream bytes;
  bytes << std::ifstream(name, std::ios::binary).rdbuf();
  return bytes.str();
}

void set_content(const std::string& name, const std::string& bytes) {
  std::ofstream(name, std::ios::binary | std::ios::trunc) << bytes;
}

class FaultyWritable final : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  FaultyWritable(std::unique_ptr<rocksdb::FSWritableFile> file, std::string name,
                 FaultyFileSystem& system)
      : FSWritableFileOwnerWrapper(std::move(file)), name_(std::move(name)), system_(system) {}

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    if (auto status = system_.operate(true); !status.ok()) return status;
    system_.will_append(name_, std::exchange(size_, size_ + data.size()), data.ToStringView());
    return FSWritableFileOwnerWrapper::Append(data, options, debug);
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& /*info*/, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    if (auto status = system_.operate(false); !status.ok()) return status;
    (void)options;
    (void)debug;
    system_.synced(name_);
    return IOStatus::OK();
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return Sync(options, debug);
  }
  IOStatus RangeSync(uint64_t /*offset*/, uint64_t /*bytes*/, const IOOptions& /*options*/,
                     IODebugContext* /*debug*/) override {
    return IOStatus::OK();
  }
  IOStatus Truncate(uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    if (auto status = system_.operate(false); !status.ok()) return status;
    system_.will_truncate(name_);
    return FSWritableFileOwnerWrapper::Truncate(size, options, debug);
  }
  // RocksDB would truncate a file with preallocated blocks on closing it, even without power.
  void PrepareWrite(size_t /*offset*/, size_t /*bytes*/, const IOOptions& /*options*/,
                    IODebugContext* /*debug*/) override {}
  bool IsSyncThreadSafe() const override { return true; }

 private:
  const std::string name_;
  FaultyFileSystem& system_;
  std::uint64_t size_ = 0;
};

class FaultyRandom final : public rocksdb::FSRandomRWFileOwnerWrapper {
 public:
  FaultyRandom(std::unique_ptr<rocksdb::FSRandomRWFile> file, std::string name,
               FaultyFileSystem& system)
      : FSRandomRWFileOwnerWrapper(std::move(file)), name_(std::move(name)), system_(system) {}

  IOStatus Write(uint64_t offset, const rocksdb::Slice& data, const IOOptions& options,
                 IODebugContext* debug) override {
    if (auto status = system_.operate(true); !status.ok()) return status;
    system_.will_write(name_, offset, data.ToStringView());
    return FSRandomRWFileOwnerWrapper::Write(offset, data, options, debug);
  }
  IOStatus Sync(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    if (auto status = system_.operate(false); !status.ok()) return status;
    system_.synced(name_);
    return IOStatus::OK();
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return Sync(options, debug);
  }

 private:
  const std::string name_;
  FaultyFileSystem& system_;
};

class FaultyDirectory final : public rocksdb::FSDirectoryWrapper {
 public:
  FaultyDirectory(std::unique_ptr<rocksdb::FSDirectory> directory, FaultyFileSystem& system)
      : FSDirectoryWrapper(std::move(directory)), system_(system) {}

  IOStatus Fsync(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    if (auto status = system_.operate(false); !status.ok()) return status;
    system_.synced_names();
    return IOStatus::OK();
  }
  IOStatus FsyncWithDirOptions(const IOOptions& options, IODebugContext* debug,
                               const rocksdb::DirFsyncOptions& /*what*/) override {
    return Fsync(options, debug);
  }

 private:
  FaultyFileSystem& system_;
};

}  // namespace

void FaultyFileSystem::break_at(std::uint64_t operation, Fault fault) {
  const std::lock_guard lock(mutex_);
  break_at_ = operation;
  fault_ = fault;
}

std::uint64_t FaultyFileSystem::operations() const {
  const std::lock_guard lock(mutex_);
  return operations_;
}

IOStatus FaultyFileSystem::operate(bool writes) {
  const std::lock_guard lock(mutex_);
  const std::uint64_t now = operations_++;
  if (fault_ == Fault::kError && now == break_at_) return IOStatus::IOError("injected: EIO");
  if (fault_ == Fault::kFull && writes && now >= break_at_) {
    return IOStatus::NoSpace("injected: no space left");
  }
  if (fault_ == Fault::kPowerOff && now >= break_at_) return IOStatus::IOError("no power");
  return IOStatus::OK();
}

std::uint64_t FaultyFileSystem::appends_in_place() const {
  const std::lock_guard lock(mutex_);
  return appends_in_place_;
}

FaultyFileSystem::File& FaultyFileSystem::changed(const std::string& name) {
  const auto [file, first] = files_.try_emplace(name);
  if (first) {
    file->second.synced = content(name);
    file->second.longest = file->second.synced.size();
  }
  return file->second;
}

void FaultyFileSystem::will_write(const std::string& name, std::uint64_t offset, BytesView bytes) {
  const std::lock_guard lock(mutex_);
  File& file = changed(name);
  file.longest = std::max(file.longest, offset + bytes.size());
  while (!bytes.empty()) {
    const BytesView piece = bytes.substr(0, kSectorBytes - offset % kSectorBytes);
    file.sectors[offset / kSectorBytes].push_back({offset, std::string(piece)});
    offset += piece.size();
    bytes.remove_prefix(piece.size());
  }
}

void FaultyFileSystem::will_append(const std::string& name, std::uint64_t offset, BytesView bytes) {
  will_write(name, offset, bytes);
  const std::lock_guard lock(mutex_);
  if (offset < changed(name).synced.size()) ++appends_in_place_;
}

void FaultyFileSystem::will_truncate(const std::string& name) {
  const std::lock_guard lock(mutex_);
  changed(name);
}

void FaultyFileSystem::synced(const std::string& name) {
  const std::lock_guard lock(mutex_);
  files_.erase(name);
}

void FaultyFileSystem::synced_names() {
  const std::lock_guard lock(mutex_);
  names_.clear();
}

void FaultyFileSystem::note(Renaming renaming) {
  const std::lock_guard lock(mutex_);
  names_.push_back(std::move(renaming));
}

IOStatus FaultyFileSystem::NewWritableFile(const std::string& name,
                                           const rocksdb::FileOptions& options,
                                           std::unique_ptr<rocksdb::FSWritableFile>* file,
                                           IODebugContext* debug) {
  if (auto status = operate(true); !status.ok()) return status;
  note({"", name, fs::exists(name), content(name)});
  auto status = FileSystemWrapper::NewWritableFile(name, options, file, debug);
  if (!status.ok()) return status;
  {
    const std::lock_guard lock(mutex_);
    files_.erase(name);
  }
  *file = std::make_unique<FaultyWritable>(std::move(*file), name, *this);
  return status;
}

IOStatus FaultyFileSystem::NewRandomRWFile(const std::string& name,
                                           const rocksdb::FileOptions& options,
                                           std::unique_ptr<rocksdb::FSRandomRWFile>* file,
                                           IODebugContext* debug) {
  if (auto status = operate(false); !status.ok()) return status;
  auto status = FileSystemWrapper::NewRandomRWFile(name, options, file, debug);
  if (status.ok()) *file = std::make_unique<FaultyRandom>(std::move(*file), name, *this);
  return status;
}

IOStatus FaultyFileSystem::NewDirectory(const std::string& name, const IOOptions& options,
                                        std::unique_ptr<rocksdb::FSDirectory>* directory,
                                        IODebugContext* debug) {
  auto status = FileSystemWrapper::NewDirectory(name, options, directory, debug);
  if (status.ok()) *directory = std::make_unique<FaultyDirectory>(std::move(*directory), *this);
  return status;
}

IOStatus FaultyFileSystem::RenameFile(const std::string& from, const std::string& to,
                                      const IOOptions& options, IODebugContext* debug) {
  if (auto status = operate(true); !status.ok()) return status;
  note({from, to, fs::exists(to), content(to)});
  {
    const std::lock_guard lock(mutex_);
    const auto moved = files_.find(from);
    if (moved != files_.end()) {
      files_[to] = moved->second;
      files_.erase(moved);
    }
  }
  return FileSystemWrapper::RenameFile(from, to, options, debug);
}

IOStatus FaultyFileSystem::DeleteFile(const std::string& name, const IOOptions& options,
                                      IODebugContext* debug) {
  if (auto status = operate(true); !status.ok()) return status;
  note({"", name, fs::exists(name), content(name)});
  return FileSystemWrapper::DeleteFile(name, options, debug);
}

std::string FaultyFileSystem::tear(std::string now, const File& file,
                                   const std::function<std::uint64_t(std::uint64_t)>& draw) {
  const std::size_t shortest = std::min(now.size(), file.synced.size());
  const std::array<std::size_t, 4> lengths = {now.size(), now.size(), file.longest,
                                              shortest + draw(file.longest - shortest + 1)};
  now += file.synced.substr(shortest);
  now.resize(std::max(now.size(), file.longest));
  std::string old = file.synced;
  old.resize(now.size());
  // From all sectors down to one in 32, so that long runs of them survive as well.
  const std::uint64_t torn_one_in = 1U << draw(6);
  for (const auto& [sector, pieces] : file.sectors) {
    if (draw(torn_one_in) != 0) continue;
    const bool zero = draw(3) == 0;
    std::size_t written = 0;
    for (const auto& [offset, bytes] : pieces) {
      const std::size_t size = bytes.size();
      now.replace(offset, size, zero ? std::string(size, '\0') : old.substr(offset, size));
      written += size;
    }
    std::size_t arrived = zero || draw(2) == 0 ? 0 : draw(written);
    for (const auto& [offset, bytes] : pieces) {
      const std::size_t size = std::min(arrived, bytes.size());
      now.replace(offset, size, bytes, 0, size);
      arrived -= size;
    }
  }
  now.resize(lengths.at(draw(lengths.size())));
  return now;
}

void FaultyFileSystem::lose_unsynced(const std::function<std::uint64_t(std::uint64_t)>& draw) {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, file] : files_) {
    if (!fs::exists(name)) continue;
    set_content(name, tear(content(name), file, draw));
  }
  files_.clear();
  for (std::uint64_t left = draw(names_.size() + 1); left > 0; --left) {
    const Renaming& last = names_.back();
    if (!last.from.empty() && fs::exists(last.to)) fs::rename(last.to, last.from);
    if (last.existed) {
      set_content(last.to, last.before);
    } else {
      fs::remove(last.to);
    }
    names_.pop_back();
  }
  for (const Renaming& kept : names_) {
    if (kept.from.empty() && !kept.existed && draw(4) == 0) fs::remove(kept.to);
  }
  names_.clear();
}

}  // namespace steward::storage
