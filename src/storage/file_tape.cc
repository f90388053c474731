#include "storage/file_tape.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <utility>

#include "storage/held_files.h"

namespace steward::storage {
namespace {

// To give blocks back can hold up all syncs of a file system for tenths of a second. So files that
// were dropped are written over; beyond a few they go piece by piece, and beyond many at once.
constexpr std::size_t kFewSpares = 4;
constexpr std::size_t kManySpares = 24;
constexpr std::uint64_t kShrinkBytes = 2 << 20;
// The disk is given so much at a time, so that the sync of a checkpoint has little to wait for.
constexpr std::uint64_t kWriteBehind = 1 << 20;
// Files can be dropped only after a sync, so a writer that outruns the disk by so many has to wait.
constexpr std::uint64_t kMostFilesBehind = 4;

// A solid-state disk serves about this many reads at once in the time of one.
constexpr std::size_t kRequestReaders = 16;
constexpr std::size_t kSweepReaders = 8;
constexpr std::size_t kMostRequestJobs = 8192;
constexpr std::size_t kMostSweepJobs = 1024;
// Reading ahead doubles the work of a read, and a wait for the disk costs about a hundred reads.
constexpr int kMissWeight = 128;
constexpr int kColdFrom = 4 * kMissWeight;
constexpr int kColdest = 256 * kMissWeight;

// The disk or the file system reports that this sector is bad.
bool is_bad_sector(int error) { return error == EIO || error == EBADMSG || error == EUCLEAN; }

}  // namespace

FileTape::FileTape(Options options, TapeSpan span)
    : options_(std::move(options)),
      env_(rocksdb::NewCompositeEnv(options_.files)),
      end_(span.end),
      on_its_way_(span.end / kWriteBehind * kWriteBehind),
      synced_(span.end),
      first_(span.first),
      request_readers_(kRequestReaders, kMostRequestJobs),
      sweep_readers_(kSweepReaders, kMostSweepJobs) {}

std::string FileTape::path_of(std::uint64_t number) const {
  return options_.directory + "/" + name_of(number);
}

Result<std::unique_ptr<FileTape>> FileTape::open(Options options, TapeSpan span) {
  std::vector<std::string> names;
  const rocksdb::Status listed = options.files->GetChildren(options.directory, {}, &names, nullptr);
  if (!listed.ok()) return to_error(listed, options.directory);
  std::unique_ptr<FileTape> tape(new FileTape(std::move(options), span));
  for (const std::string& name : names) {
    std::uint64_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (name == name_of(number)) tape->in_use_.insert(number);
  }
  tape->retire(0, tape->file_of(span.first));
  return tape;
}

void FileTape::remove_files_beyond_end() {
  auto file = in_use_.upper_bound(file_of(end_));
  for (; file != in_use_.end(); file = in_use_.erase(file)) {
    (void)env_->DeleteFile(path_of(*file));  // or else it is written over in its turn
  }
}

// --- reading

Result<std::shared_ptr<const Fd>> FileTape::reader(std::uint64_t number) {
  {
    const std::lock_guard lock(mutex_);
    if (failed_) return *failed_;
    if (!in_use_.contains(number)) return damaged(options_.directory, path_of(number) + " is lost");
  }
  if (auto held = options_.files->descriptor(name_of(number))) return held;
  const std::string path = path_of(number);
  Fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (fd.get() < 0 && errno == ENOENT) return damaged(options_.directory, path + " is lost");
  if (fd.get() < 0) return system_error("cannot open " + path, errno);
  return std::make_shared<const Fd>(std::move(fd));
}

// A file system that cannot say what it has cached counts as cold. Threads may overwrite each
// other's counts, which only blurs the estimate.
ssize_t FileTape::read_part(const Fd& fd, std::uint64_t address, std::span<char> into) {
  const iovec part{into.data(), std::min(into.size(), rest_of_file(address))};
  const auto offset = static_cast<off_t>(offset_of(address));
  const ssize_t cached = ::preadv2(fd.get(), &part, 1, offset, RWF_NOWAIT);
  const int coldness = coldness_.load(std::memory_order_relaxed) + (cached > 0 ? -1 : kMissWeight);
  coldness_.store(std::clamp(coldness, 0, kColdest), std::memory_order_relaxed);
  return cached > 0 ? cached : ::pread(fd.get(), part.iov_base, part.iov_len, offset);
}

Status FileTape::read(std::uint64_t address, Bytes& into) {
  for (std::size_t filled = 0; filled < into.size();) {
    const std::uint64_t at = address + filled;
    const auto fd = reader(file_of(at));
    if (!fd) return fd.error();
    const ssize_t done = read_part(**fd, at, std::span(into).subspan(filled));
    if (done < 0 && errno == EINTR) continue;
    if (done < 0 && !is_bad_sector(errno)) {
      return system_error("cannot read the records in " + options_.directory, errno);
    }
    if (done <= 0) {
      return damaged(options_.directory, "part of " + path_of(file_of(at)) + " cannot be read");
    }
    filled += static_cast<std::size_t>(done);
  }
  return {};
}

bool FileTape::is_cold() const { return coldness_.load(std::memory_order_relaxed) >= kColdFrom; }

void FileTape::post(Purpose purpose, Job job) {
  ReaderPool& pool = purpose == Purpose::kRequest ? request_readers_ : sweep_readers_;
  pool.post([this, job = std::move(job)] { job(*this); });
}

// --- writing

void FileTape::append(BytesView bytes) {
  const Status written = write(bytes);
  if (written) return;
  const std::lock_guard lock(mutex_);
  failed_ = written.error();
}

rocksdb::Status FileTape::create_file(std::uint64_t number) const {
  const std::string path = path_of(number);
  auto status = rocksdb::WriteStringToFile(env_.get(), {}, path, false);
  std::error_code ignored;  // the directory keeps others out as well
  std::filesystem::permissions(path, std::filesystem::perms(0600), ignored);
  give_to_owner_of(options_.directory, path);
  return status;
}

Status FileTape::begin_file() {
  const std::uint64_t number = file_of(end_);
  const std::string path = path_of(number);
  rocksdb::Env& env = *env_;
  rocksdb::Status status = env.FileExists(path);
  if (status.IsNotFound()) {
    const auto spare = take_spare(0);
    if (spare) status = env.RenameFile(path_of(*spare), path);
  }
  if (status.IsNotFound() || status.IsPathNotFound()) status = create_file(number);
  std::unique_ptr<rocksdb::RandomRWFile> opened;
  if (status.ok()) status = env.NewRandomRWFile(path, &opened, {});
  if (!status.ok()) return to_error(status, options_.directory);
  writer_ = std::move(opened);
  const std::lock_guard lock(mutex_);
  in_use_.insert(number);
  unsynced_[number] = writer_;
  return {};
}

Status FileTape::write(BytesView bytes) {
  if (const std::lock_guard lock(mutex_); failed_) return *failed_;
  while (!bytes.empty()) {
    if (Status begun = writer_ ? Status() : begin_file(); !begun) return begun;
    const BytesView part = bytes.substr(0, rest_of_file(end_));
    const rocksdb::Status status = writer_->Write(offset_of(end_), part);
    if (!status.ok()) return to_error(status, options_.directory);
    bytes.remove_prefix(part.size());
    end_ += part.size();
    if (offset_of(end_) == 0) writer_ = nullptr;
    write_behind();
  }
  return {};
}

// This is only advice to the kernel. An error shows at the sync.
void FileTape::write_behind() {
  const auto advise = [this](std::uint64_t address, unsigned flags) {
    const auto fd = reader(file_of(address));
    if (!fd) return;
    ::sync_file_range((*fd)->get(), static_cast<off_t>(offset_of(address)), kWriteBehind, flags);
  };
  const std::uint64_t lag = kMostFilesBehind * kFileBytes;
  for (; on_its_way_ + kWriteBehind <= end_; on_its_way_ += kWriteBehind) {
    advise(on_its_way_, SYNC_FILE_RANGE_WRITE);
    if (on_its_way_ >= lag) advise(on_its_way_ - lag, SYNC_FILE_RANGE_WAIT_BEFORE);
  }
}

Status FileTape::sync(TapeSpan span) {
  if (span.end <= synced_) return {};
  const std::uint64_t last = file_of(span.end - 1);
  std::vector<Writer> files;
  {
    const std::lock_guard lock(mutex_);
    if (failed_) return *failed_;
    const auto end = unsynced_.upper_bound(last);
    for (auto file = unsynced_.begin(); file != end; ++file) {
      if (file->first >= file_of(span.first)) files.push_back(file->second);
    }
    unsynced_.erase(unsynced_.begin(), unsynced_.lower_bound(file_of(span.end)));
  }
  rocksdb::Status status;
  for (auto file = files.begin(); status.ok() && file != files.end(); ++file) {
    status = (*file)->Sync();
  }
  if (status.ok() && named_ != last) status = sync_names(*env_, options_.directory);
  if (!status.ok()) return to_error(status, options_.directory);
  named_ = last;
  synced_ = span.end;
  return {};
}

// --- giving space back

// The mutex is held.
void FileTape::retire(std::uint64_t first_file, std::uint64_t end_file) {
  auto file = in_use_.lower_bound(first_file);
  for (; file != in_use_.end() && *file < end_file; file = in_use_.erase(file)) {
    unsynced_.erase(*file);
    spares_.push_back(*file);
  }
}

std::optional<std::uint64_t> FileTape::take_spare(std::size_t kept) {
  const std::lock_guard lock(mutex_);
  if (spares_.size() <= kept) return std::nullopt;
  const std::uint64_t number = spares_.back();
  spares_.pop_back();
  return number;
}

// False if there are at most `kept` spares. The next run finds what cannot be deleted.
bool FileTape::shrink_spare(std::size_t kept, std::uint64_t by) {
  const auto spare = take_spare(kept);
  if (!spare) return false;
  const std::string path = path_of(*spare);
  std::error_code failed;
  const std::uint64_t bytes = std::filesystem::file_size(path, failed);
  if (failed || bytes <= by || !options_.files->has_directory()) {
    (void)env_->DeleteFile(path);
    return true;
  }
  std::filesystem::resize_file(path, bytes - by, failed);
  const std::lock_guard lock(mutex_);
  spares_.push_back(*spare);
  return true;
}

void FileTape::release(TapeSpan gap) {
  const std::lock_guard lock(mutex_);
  retire(file_of(gap.first + options_.file_bytes - 1), file_of(gap.end));
}

void FileTape::drop_before(std::uint64_t first) {
  std::unique_lock lock(mutex_);
  retire(0, file_of(first));
  first_ = first;
  const std::size_t many = std::min(kManySpares, kFewSpares + in_use_.size() / 4);
  lock.unlock();
  if (!shrink_spare(many, options_.file_bytes)) shrink_spare(kFewSpares, kShrinkBytes);
}

// Dropped bytes also lie before the span in its first file, and behind it in a reused spare.
bool FileTape::trim() {
  if (shrink_spare(0, options_.file_bytes)) return true;
  if (!options_.files->has_directory()) return false;
  std::unique_lock lock(mutex_);
  const std::uint64_t first = first_;
  lock.unlock();
  if (std::exchange(trimmed_.first, first) != first && offset_of(first) > 0) {
    const Fd fd(::open(path_of(file_of(first)).c_str(), O_WRONLY | O_CLOEXEC));
    ::fallocate(fd.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                static_cast<off_t>(offset_of(first)));
  }
  if (std::exchange(trimmed_.end, end_) != end_) {
    std::error_code ignored;
    std::filesystem::resize_file(path_of(file_of(end_)), offset_of(end_), ignored);
  }
  return false;
}

}  // namespace steward::storage
