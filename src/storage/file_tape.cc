#include "storage/file_tape.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

namespace steward::storage {
namespace {

constexpr std::size_t kMostOpenFiles = 384;
// To give blocks back can hold up all syncs of a file system for tenths of a second. So files that
// were dropped are written over; beyond a few they go piece by piece, and beyond many faster.
constexpr std::size_t kFewSpares = 4;
constexpr std::size_t kManySpares = 24;
constexpr std::uint64_t kShrinkBytes = 2 << 20;
// The disk is given so much at a time, so that the sync of a checkpoint has little to wait for.
constexpr std::uint64_t kWriteBehind = 1 << 20;

std::uint64_t file_of(std::uint64_t address) { return address / FileTape::kFileBytes; }
off_t offset_of(std::uint64_t address) {
  return static_cast<off_t>(address % FileTape::kFileBytes);
}
std::uint64_t rest_of_file(std::uint64_t address) {
  return FileTape::kFileBytes - address % FileTape::kFileBytes;
}

}  // namespace

FileTape::FileTape(std::string directory, TapeSpan span)
    : directory_(std::move(directory)),
      opened_(span),
      end_(span.end),
      on_its_way_(span.end / kWriteBehind * kWriteBehind),
      durable_(span) {}

Result<std::shared_ptr<Tape>> FileTape::open(const std::string& directory, TapeSpan span) {
  const std::shared_ptr<FileTape> tape(new FileTape(directory, span));
  Bytes last(1, '\0');
  for (std::uint64_t at = span.first; at < span.end;) {
    at = std::min(span.end, at + rest_of_file(at));
    if (const Status there = tape->read(at - 1, last); !there) return there.error();
  }
  tape->find_spares();
  return std::shared_ptr<Tape>(tape);
}

std::string FileTape::path_of(std::uint64_t number) const {
  return directory_ + "/" + std::to_string(number) + kSuffix;
}

Result<std::shared_ptr<const Fd>> FileTape::file(std::uint64_t number, bool create) {
  const std::lock_guard lock(mutex_);
  if (failed_) return *failed_;
  if (const auto known = files_.find(number); known != files_.end()) return known->second;
  const std::string path = path_of(number);
  if (create && offset_of(end_) == 0 && !spares_.empty()) {
    ::rename(path_of(spares_.back()).c_str(), path.c_str());  // or else it is made
    spares_.pop_back();
  }
  Fd fd(::open(path.c_str(), O_RDWR | O_CLOEXEC | (create ? O_CREAT : 0), 0600));
  if (fd.get() < 0 && errno == ENOENT) return damaged(directory_, path + " is lost");
  if (fd.get() < 0) return system_error("cannot open " + path, errno);
  // Neither the oldest, which are being compacted, nor the newest.
  if (files_.size() == kMostOpenFiles) files_.erase(std::next(files_.begin(), kMostOpenFiles / 8));
  return files_[number] = std::make_shared<const Fd>(std::move(fd));
}

// Files beyond the end are written over when it comes there.
void FileTape::find_spares() {
  std::error_code failed;
  std::filesystem::directory_iterator entry(directory_, failed);
  for (; !failed && entry != std::filesystem::directory_iterator(); entry.increment(failed)) {
    const std::string name = entry->path().filename();
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (number < file_of(opened_.first) && name == std::to_string(number) + kSuffix)
      spares_.push_back(number);
  }
  for (; spares_.size() > kFewSpares; spares_.pop_back()) ::unlink(path_of(spares_.back()).c_str());
}

void FileTape::append(BytesView bytes) {
  const Status written = write(bytes);
  if (written) return;
  const std::lock_guard lock(mutex_);
  failed_ = written.error();
}

Status FileTape::write(BytesView bytes) {
  while (!bytes.empty()) {
    const auto fd = file(file_of(end_), true);
    if (!fd) return fd.error();
    const ssize_t done = ::pwrite((*fd)->get(), bytes.data(),
                                  std::min(bytes.size(), rest_of_file(end_)), offset_of(end_));
    if (done < 0 && errno == EINTR) continue;
    if (done < 0 && errno == ENOSPC) return disk_is_full(directory_);
    if (done < 0) return system_error("cannot write the records in " + directory_, errno);
    bytes.remove_prefix(static_cast<std::size_t>(done));
    end_ += static_cast<std::size_t>(done);
    for (; on_its_way_ + kWriteBehind <= end_; on_its_way_ += kWriteBehind) {
      ::sync_file_range((*fd)->get(), offset_of(on_its_way_), kWriteBehind, SYNC_FILE_RANGE_WRITE);
    }
  }
  return {};
}

Status FileTape::read(std::uint64_t address, Bytes& into) {
  for (std::size_t filled = 0; filled < into.size();) {
    const std::uint64_t at = address + filled;
    const auto fd = file(file_of(at));
    if (!fd) return fd.error();
    const ssize_t done = ::pread((*fd)->get(), into.data() + filled,
                                 std::min(into.size() - filled, rest_of_file(at)), offset_of(at));
    if (done < 0 && errno == EINTR) continue;
    if (done < 0) return system_error("cannot read the records in " + directory_, errno);
    if (done == 0) return damaged(directory_, "the end of " + path_of(file_of(at)) + " is lost");
    filled += static_cast<std::size_t>(done);
  }
  return {};
}

Status FileTape::sync(std::uint64_t end) {
  for (std::uint64_t& at = durable_.end; at < end; at = std::min(end, at + rest_of_file(at))) {
    const auto fd = file(file_of(at));
    if (!fd) return fd.error();
    if (::fdatasync((*fd)->get()) != 0) {
      return system_error("cannot make the records in " + directory_ + " durable", errno);
    }
    const bool may_be_new = offset_of(at) == 0 || at == opened_.end;
    if (Status named = may_be_new ? sync_directory(directory_) : Status(); !named) return named;
  }
  return {};
}

void FileTape::drop_before(std::uint64_t first) {
  std::unique_lock lock(mutex_);
  for (std::uint64_t number = file_of(durable_.first); number < file_of(first); ++number) {
    files_.erase(number);
    spares_.push_back(number);
  }
  durable_.first = first;
  const bool many = spares_.size() > kManySpares;
  if (shrinking_.bytes == 0) {
    if (spares_.size() <= kFewSpares) return;
    shrinking_ = {path_of(spares_.back()), kFileBytes};
    spares_.pop_back();
  }
  lock.unlock();
  shrinking_.bytes = many ? 0 : shrinking_.bytes - kShrinkBytes;
  std::error_code ignored;  // the next run finds it
  std::filesystem::resize_file(shrinking_.path, shrinking_.bytes, ignored);
  if (shrinking_.bytes == 0) std::filesystem::remove(shrinking_.path, ignored);
}

}  // namespace steward::storage
