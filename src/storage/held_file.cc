#include "storage/held_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <system_error>
#include <utility>

#include "storage/file_tape.h"
#include "storage/store_marker.h"

namespace steward::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr std::size_t kTailBytes = 16;
constexpr std::size_t kCopiedAtOnce = 1 << 20;
constexpr std::size_t kCopiedPageBytes = 4096;
// RocksDB replaces a manifest when it opens a store, so a larger one is not worth reading.
constexpr std::uint64_t kMostInheritedMetadata = 1 << 20;

// What lies beyond the end, or in a page that the disk cannot read, is returned as zeros. The
// checks of the store find such damage later.
Bytes read_or_zeros(const Fd& file, std::uint64_t offset, std::size_t size) {
  Bytes bytes(size, '\0');
  for (std::size_t at = 0; at < size;) {
    const ssize_t done =
        ::pread(file.get(), &bytes[at], size - at, static_cast<off_t>(offset + at));
    if (done == 0) break;
    if (done < 0 && errno == EINTR) continue;
    at += done > 0 ? static_cast<std::size_t>(done) : kCopiedPageBytes;
  }
  return bytes;
}

// It follows no symbolic link, or root could be made to copy its own files for another user.
IOStatus open_regular(const std::string& path, std::shared_ptr<const Fd>& file,
                      struct stat& about) {
  Fd opened(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  if (opened.get() < 0 || ::fstat(opened.get(), &about) != 0) {
    if (errno == ENOENT) return IOStatus::PathNotFound(path);
    return IOStatus::IOError(path, std::generic_category().message(errno));
  }
  if (!S_ISREG(about.st_mode)) return IOStatus::IOError(path, "is no regular file");
  file = std::make_shared<const Fd>(std::move(opened));
  return IOStatus::OK();
}

bool has_name(const Fd& file) {
  struct stat about {};
  return ::fstat(file.get(), &about) == 0 && about.st_nlink > 0;
}

bool is_append_only(HeldFile::Kind kind) {
  return kind != HeldFile::Kind::kMarker && kind != HeldFile::Kind::kRecords;
}

}  // namespace

class HeldFile::Appender final : public rocksdb::FSWritableFile {
 public:
  explicit Appender(std::shared_ptr<HeldFile> file) : file_(std::move(file)) {}
  ~Appender() override {
    const std::lock_guard lock(file_->handles_mutex_);
    file_->appender_.reset();
  }
  Appender(const Appender&) = delete;
  Appender& operator=(const Appender&) = delete;

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  IODebugContext* debug) override {
    const std::shared_lock lock(file_->handles_mutex_);
    IOStatus status = file_->appender_->Append(data, options, debug);
    if (status.ok()) file_->note_append(data.ToStringView());
    return status;
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& /*info*/, IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    return call(&FSWritableFile::Truncate, size, options, debug);
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    return call(&FSWritableFile::Close, options, debug);
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    return call(&FSWritableFile::Flush, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    return call(&FSWritableFile::Sync, options, debug);
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    return call(&FSWritableFile::Fsync, options, debug);
  }
  IOStatus RangeSync(std::uint64_t offset, std::uint64_t bytes, const IOOptions& options,
                     IODebugContext* debug) override {
    return call(&FSWritableFile::RangeSync, offset, bytes, options, debug);
  }
  std::uint64_t GetFileSize(const IOOptions& options, IODebugContext* debug) override {
    return call(&FSWritableFile::GetFileSize, options, debug);
  }
  void SetPreallocationBlockSize(std::size_t bytes) override {
    call(&FSWritableFile::SetPreallocationBlockSize, bytes);
  }
  void PrepareWrite(std::size_t offset, std::size_t bytes, const IOOptions& options,
                    IODebugContext* debug) override {
    call(&FSWritableFile::PrepareWrite, offset, bytes, options, debug);
  }
  bool IsSyncThreadSafe() const override { return true; }

 private:
  template <class Returned, class... Parameters, class... Arguments>
  Returned call(Returned (FSWritableFile::*method)(Parameters...), const Arguments&... arguments) {
    const std::shared_lock lock(file_->handles_mutex_);
    return (*file_->appender_.*method)(arguments...);
  }

  const std::shared_ptr<HeldFile> file_;
};

class HeldFile::Overwriter final : public rocksdb::FSRandomRWFile {
 public:
  Overwriter(std::shared_ptr<HeldFile> file, Overwriters::iterator handle)
      : file_(std::move(file)), handle_(handle) {}
  ~Overwriter() override {
    const std::lock_guard lock(file_->handles_mutex_);
    file_->overwriters_.erase(handle_);
  }
  Overwriter(const Overwriter&) = delete;
  Overwriter& operator=(const Overwriter&) = delete;

  IOStatus Write(std::uint64_t offset, const rocksdb::Slice& data, const IOOptions& options,
                 IODebugContext* debug) override {
    const std::shared_lock lock(file_->handles_mutex_);
    IOStatus status = (*handle_)->Write(offset, data, options, debug);
    if (!status.ok() || file_->kind_ != Kind::kMarker) return status;
    file_->note_overwrite(offset, data.ToStringView());
    if (const auto& moved = file_->moved_marker_) {
      moved->Write(offset, data, options, debug).PermitUncheckedError();
    }
    return status;
  }
  IOStatus Read(std::uint64_t offset, std::size_t bytes, const IOOptions& options,
                rocksdb::Slice* result, char* scratch, IODebugContext* debug) const override {
    const std::shared_lock lock(file_->handles_mutex_);
    return (*handle_)->Read(offset, bytes, options, result, scratch, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    const std::shared_lock lock(file_->handles_mutex_);
    return (*handle_)->Sync(options, debug);
  }
  // Such a handle has no buffer, and its destructor closes it.
  IOStatus Flush(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    return IOStatus::OK();
  }
  IOStatus Close(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    return IOStatus::OK();
  }

 private:
  const std::shared_ptr<HeldFile> file_;
  const Overwriters::iterator handle_;
};

std::optional<HeldFile::Kind> HeldFile::kind_of(BytesView name) {
  if (name.starts_with(StoreMarker::kName)) return Kind::kMarker;
  if (name == "CURRENT" || name == "IDENTITY" || name.starts_with("MANIFEST-") ||
      name.starts_with("OPTIONS-")) {
    return Kind::kMetadata;
  }
  const std::size_t digits = std::min(name.size(), name.find_first_not_of("0123456789"));
  const BytesView suffix = digits == 0 ? BytesView() : name.substr(digits);
  if (suffix == ".log") return Kind::kLog;
  if (suffix == ".dbtmp") return Kind::kMetadata;
  if (suffix == ".sst") return Kind::kTable;
  if (suffix == FileTape::kSuffix) return Kind::kRecords;
  return std::nullopt;
}

IOStatus HeldFile::open(const std::string& path, Kind kind, std::shared_ptr<HeldFile>& file) {
  std::shared_ptr<HeldFile> held(new HeldFile(kind));
  struct stat about {};
  if (IOStatus opened = open_regular(path, held->descriptor_, about); !opened.ok()) return opened;
  held->device_ = about.st_dev;
  held->inode_ = about.st_ino;
  const auto size = static_cast<std::uint64_t>(about.st_size);
  if (is_append_only(kind)) {
    const std::size_t last = std::min<std::uint64_t>(size, kTailBytes);
    held->tail_ = {size, read_or_zeros(*held->descriptor_, size - last, last)};
  }
  if ((kind == Kind::kMetadata || kind == Kind::kMarker) && size <= kMostInheritedMetadata) {
    held->content_ = read_or_zeros(*held->descriptor_, 0, size);
  }
  file = std::move(held);
  return IOStatus::OK();
}

std::shared_ptr<const Fd> HeldFile::descriptor() const {
  const std::lock_guard lock(mutex_);
  return descriptor_;
}

bool HeldFile::release() {
  const std::shared_lock handles(handles_mutex_);
  const std::lock_guard lock(mutex_);
  return !appender_ && overwriters_.empty() && std::exchange(descriptor_, nullptr) != nullptr;
}

std::unique_ptr<rocksdb::FSWritableFile> HeldFile::wrap(
    std::unique_ptr<rocksdb::FSWritableFile> handle) {
  const std::lock_guard lock(handles_mutex_);
  appender_ = std::move(handle);
  return std::make_unique<Appender>(shared_from_this());
}

std::unique_ptr<rocksdb::FSRandomRWFile> HeldFile::wrap(
    std::unique_ptr<rocksdb::FSRandomRWFile> handle) {
  const std::lock_guard lock(handles_mutex_);
  overwriters_.push_front(std::move(handle));
  return std::make_unique<Overwriter>(shared_from_this(), overwriters_.begin());
}

void HeldFile::note_append(BytesView bytes) {
  const std::lock_guard lock(mutex_);
  if (bytes.empty()) return;
  tail_.end += bytes.size();
  tail_.bytes = bytes.substr(bytes.size() - std::min(bytes.size(), kTailBytes));
  if (inspected_tail_.end == 0) inspected_tail_ = tail_;
  if (content_) content_->append(bytes);
}

void HeldFile::note_overwrite(std::uint64_t offset, BytesView bytes) {
  const std::lock_guard lock(mutex_);
  if (!content_) return;
  content_->resize(std::max<std::uint64_t>(content_->size(), offset + bytes.size()));
  content_->replace(offset, bytes.size(), bytes);
}

bool HeldFile::has_tail(const Tail& tail) const {
  Bytes found(tail.bytes.size(), '\0');
  const ssize_t done = ::pread(descriptor_->get(), found.data(), found.size(),
                               static_cast<off_t>(tail.end - found.size()));
  return done < 0 || (std::cmp_equal(done, found.size()) && found == tail.bytes);
}

// An error that says nothing about the name is left to the next read or write, which reports it.
HeldFile::State HeldFile::inspect(const std::string& path) {
  const std::lock_guard lock(mutex_);
  struct stat about {};
  const bool is_found = ::stat(path.c_str(), &about) == 0;
  const bool is_missing = !is_found && (errno == ENOENT || errno == ENOTDIR || errno == ESTALE);
  // Some file systems keep the number of an inode only while it is open.
  if (!descriptor_) return is_missing ? State::kGone : State::kInPlace;
  if (is_append_only(kind_) && !is_overwritten_) {
    is_overwritten_ =
        !has_tail(tail_) || (inspected_tail_.end != tail_.end && !has_tail(inspected_tail_));
    inspected_tail_ = tail_;
  }
  if (is_overwritten_ && content_) return State::kRestorable;
  if (is_overwritten_) return kind_ == Kind::kLog ? State::kCutLog : State::kGone;
  const bool is_replaced = is_found && (about.st_dev != device_ || about.st_ino != inode_);
  const bool is_cut = is_found && content_ && std::cmp_less(about.st_size, content_->size());
  return is_missing || is_replaced || is_cut ? State::kRestorable : State::kInPlace;
}

// The copy of a log ends at its last record, because the handle that writes it goes on from there.
IOStatus HeldFile::copy_to(rocksdb::FSWritableFile& copy) const {
  std::unique_lock lock(mutex_);
  const std::optional<Bytes> content = content_;
  const std::shared_ptr<const Fd> source = descriptor_;
  std::uint64_t size = tail_.end;
  lock.unlock();
  if (content) return copy.Append(*content, {}, nullptr);
  if (!is_append_only(kind_) && !appender_) {
    struct stat about {};
    if (::fstat(source->get(), &about) != 0) {
      return IOStatus::IOError("fstat", std::generic_category().message(errno));
    }
    size = static_cast<std::uint64_t>(about.st_size);
  }
  IOStatus status;
  for (std::uint64_t at = 0; status.ok() && at < size; at += kCopiedAtOnce) {
    const std::size_t part = std::min<std::uint64_t>(size - at, kCopiedAtOnce);
    status = copy.Append(read_or_zeros(*source, at, part), {}, nullptr);
  }
  return status;
}

IOStatus HeldFile::restore(rocksdb::FileSystem& system, const std::string& temporary,
                           const std::string& path) {
  const std::lock_guard handles(handles_mutex_);
  std::unique_ptr<rocksdb::FSWritableFile> copy;
  std::shared_ptr<const Fd> copied;
  struct stat about {};
  IOStatus status = system.NewWritableFile(temporary, {}, &copy, nullptr);
  if (status.ok()) status = open_regular(temporary, copied, about);
  if (status.ok()) ::fchmod(copied->get(), 0600);  // The directory keeps others out as well.
  if (status.ok()) status = copy_to(*copy);
  if (status.ok()) status = copy->Sync({}, nullptr);
  Overwriters moved;
  while (status.ok() && moved.size() < overwriters_.size()) {
    status = system.NewRandomRWFile(temporary, {}, &moved.emplace_back(), nullptr);
  }
  if (status.ok()) status = system.RenameFile(temporary, path, {}, nullptr);
  if (!status.ok()) return status;
  if (appender_) appender_ = std::move(copy);
  if (kind_ == Kind::kMarker && !overwriters_.empty() && has_name(*descriptor())) {
    moved_marker_ = std::move(overwriters_.front());
  }
  std::ranges::move(moved, overwriters_.begin());
  const std::lock_guard lock(mutex_);
  descriptor_.swap(copied);
  device_ = about.st_dev;
  inode_ = about.st_ino;
  is_overwritten_ = false;
  return status;
}

}  // namespace steward::storage
