#include "storage/held_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <span>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include "common/log.h"
#include "common/process_limits.h"
#include "storage/set_aside.h"

namespace steward::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr std::chrono::seconds kRepairPause{1};
// Each attempt fails only if somebody deletes the file within microseconds.
constexpr int kMostAttempts = 100;

std::string file_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string without_links(const std::string& path) {
  std::error_code failed;
  const std::filesystem::path real = std::filesystem::canonical(path, failed);
  return failed ? path : real.string();
}

bool holds_store_files(rocksdb::FileSystem& system, const std::string& directory) {
  std::vector<std::string> names;
  if (!system.GetChildren(directory, {}, &names, nullptr).ok()) return true;
  return std::ranges::any_of(
      names, [](const std::string& name) { return HeldFile::kind_of(name).has_value(); });
}

// The sentence for a full disk would otherwise advise a restart, which would lose the data.
Error cannot_restore(const std::string& path, const IOStatus& status) {
  const std::string cause = status.ToString();
  return {ErrorCode::kIo, fmt::format("cannot write {} again ({})", path,
                                      explain_file_limit(cause).value_or(cause))};
}

}  // namespace

// It opens the directory for each sync, because a repair may have created another.
class HeldFiles::Directory final : public rocksdb::FSDirectory {
 public:
  explicit Directory(HeldFiles& files) : files_(files) {}

  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override {
    std::unique_ptr<rocksdb::FSDirectory> directory;
    const IOStatus opened = files_.by_name([&] {
      return files_.target()->NewDirectory(files_.options_.directory, options, &directory, debug);
    });
    return opened.ok() ? directory->Fsync(options, debug) : opened;
  }
  IOStatus Close(const IOOptions& /*options*/, IODebugContext* /*debug*/) override {
    return IOStatus::OK();
  }

 private:
  HeldFiles& files_;
};

// A file that cannot be opened is left to the store, which says what is wrong with it.
HeldFiles::HeldFiles(const std::shared_ptr<rocksdb::FileSystem>& base, Options options)
    : FileSystemWrapper(base),
      options_(std::move(options)),
      real_directory_(without_links(options_.directory)) {
  std::vector<std::string> names;
  if (!target()->GetChildren(options_.directory, {}, &names, nullptr).ok()) return;
  for (const std::string& name : names) {
    File file;
    hold(name, file).PermitUncheckedError();
    if (file && file->kind() >= HeldFile::Kind::kTable && files_.size() > options_.most_held) {
      file->release();
    }
  }
  release_excess();
}

void HeldFiles::guard(Fd lock) {
  const std::lock_guard names(names_mutex_);
  lock_.emplace(std::move(lock));
  const Stamp directory = stamp();
  const std::lock_guard state(mutex_);
  locked_ = directory;
  is_guarded_ = true;
}

void HeldFiles::close() {
  const std::lock_guard names(names_mutex_);
  is_guarded_ = false;
  lock_.reset();
}

// --- the table of files

HeldFiles::File HeldFiles::find(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = files_.find(name);
  return found == files_.end() ? nullptr : found->second;
}

// Returns the file that had the name. A null `file` removes the name.
HeldFiles::File HeldFiles::replace(const std::string& name, File file) {
  const std::lock_guard lock(mutex_);
  File before = std::exchange(files_[name], std::move(file));
  if (!files_[name]) files_.erase(name);
  return before;
}

std::shared_ptr<const Fd> HeldFiles::descriptor(const std::string& name) const {
  const File file = find(name);
  return file ? file->descriptor() : nullptr;
}

// It leaves `file` null if the store does not need a file of that name.
IOStatus HeldFiles::hold(const std::string& name, File& file) {
  const auto kind = HeldFile::kind_of(name);
  if (!kind) return IOStatus::OK();
  IOStatus status = HeldFile::open(path_of(name), *kind, file);
  if (status.ok()) replace(name, file);
  return status;
}

// Record files go first, because other servers can replace them without a loss of the vote.
void HeldFiles::release_excess() {
  std::unique_lock lock(mutex_);
  if (files_.size() <= options_.most_held) return;
  std::vector<File> held;
  held.reserve(files_.size());
  for (const auto& [name, file] : files_) held.push_back(file);
  lock.unlock();
  std::erase_if(held, [](const File& file) { return file->descriptor() == nullptr; });
  std::ranges::sort(held, std::greater(), &HeldFile::kind);
  std::size_t count = held.size();
  for (const File& file : held) {
    if (count <= options_.most_held || file->kind() < HeldFile::Kind::kTable) break;
    if (file->release()) --count;
  }
  if (std::exchange(has_warned_of_limit_, true)) return;
  log::warning(
      "the limit of {} open files lets this process hold only {} files of {}, and it could not "
      "write the others again if they were deleted: raise `ulimit -Hn`, or LimitNOFILE= of systemd",
      open_files_limit(), options_.most_held, options_.directory);
}

// --- noticing a loss

HeldFiles::Stamp HeldFiles::stamp() const {
  struct stat about {};
  if (::stat(options_.directory.c_str(), &about) != 0) return {};
  return {about.st_dev, about.st_ino, about.st_ctim.tv_sec, about.st_ctim.tv_nsec};
}

bool HeldFiles::is_locked(const Stamp& directory) const {
  const std::lock_guard lock(mutex_);
  return directory.device == locked_.device && directory.inode == locked_.inode;
}

// The directory's time misses a change within one tick of its clock, and a cut in place. The log
// that holds the write which is about to be acknowledged is therefore always inspected.
bool HeldFiles::has_changed() const {
  std::unique_lock lock(mutex_);
  const std::string name = newest_log_;
  lock.unlock();
  const File log = find(name);
  if (log && log->inspect(path_of(name)) != HeldFile::State::kInPlace) return true;
  const Stamp now = stamp();
  lock.lock();
  return whole_at_ != now;
}

// The result is in the order of the repair. Unless the caller holds `names_mutex_`, it can include
// files that the store itself has just deleted or renamed.
std::vector<HeldFiles::Loss> HeldFiles::find_losses() {
  std::unique_lock lock(mutex_);
  const std::map<std::string, File> files = files_;
  lock.unlock();
  std::vector<Loss> losses;
  for (const auto& [name, file] : files) {
    const HeldFile::State state = file->inspect(path_of(name));
    if (state != HeldFile::State::kInPlace) losses.push_back({name, file, state});
  }
  std::ranges::stable_sort(losses, {}, [](const Loss& loss) { return loss.file->kind(); });
  return losses;
}

bool HeldFiles::is_whole() { return !is_guarded_ || (is_locked(stamp()) && find_losses().empty()); }

Status HeldFiles::confirm() { return is_guarded_ && has_changed() ? inspect_all() : Status(); }

Status HeldFiles::inspect_all() {
  if (!is_guarded_) return {};
  const Stamp before = stamp();
  const bool has_all = is_locked(before) && find_losses().empty();
  std::unique_lock lock(mutex_);
  // A repair resets `whole_at_`. Its last name is in place before it is durable, so this must wait.
  if (has_all && whole_at_) {
    whole_at_ = before;
    return {};
  }
  lock.unlock();
  const std::lock_guard names(names_mutex_);
  return is_guarded_ ? repair() : Status();
}

// --- repairing it

Status HeldFiles::repair() {
  const std::shared_ptr<LossRecord>& record = options_.losses;
  bool has_begun = false;
  std::string last_failure;
  for (Status restored;;) {
    const Stamp before = stamp();
    const std::vector<Loss> losses = find_losses();
    const bool is_done = restored.ok() && losses.empty() && is_locked(before);
    {
      const std::lock_guard lock(mutex_);
      whole_at_ = is_done ? std::optional(before) : std::nullopt;
    }
    if (is_done) break;
    if (!std::exchange(has_begun, true)) report(losses);
    restored = restore(losses);
    if (restored) continue;
    if (!record) return restored;
    if (std::exchange(last_failure, restored.error().message) != restored.error().message) {
      log::error(
          "{}; this process holds the only copy, confirms no write, and tries again every second. "
          "Remove the cause, and do not kill the process",
          last_failure);
    }
    std::this_thread::sleep_for(kRepairPause);
  }
  if (!has_begun || !record) return {};
  record->set_repairing(false);
  if (record->summary().is_repaired) log::warning("the lost files have been written again");
  return {};
}

void HeldFiles::report(const std::vector<Loss>& losses) const {
  std::vector<std::string> names;
  for (const Loss& loss :
       std::span(losses).first(std::min(losses.size(), LossRecord::kMostNames))) {
    names.push_back(loss.name);
  }
  if (names.empty()) names.emplace_back(".");
  if (options_.losses) {
    options_.losses->set_repairing(true);
    options_.losses->note_loss(names);
  }
  log::error(
      "something has deleted or replaced files in {} ({}{}): find it, and keep it out of this "
      "directory; see docs/recovery.md#files-of-a-running-server-are-deleted",
      options_.directory, fmt::join(names, ", "),
      losses.size() > names.size() ? fmt::format(" and {} more", losses.size() - names.size())
                                   : "");
}

// The directory is synced after each file, so no file outlives a power cut without the marker.
Status HeldFiles::restore(const std::vector<Loss>& losses) {
  if (!is_locked(stamp())) return restore_directory();
  const auto sync = [this] {
    std::unique_ptr<rocksdb::FSDirectory> directory;
    const IOStatus opened = target()->NewDirectory(options_.directory, {}, &directory, nullptr);
    return opened.ok() ? directory->Fsync({}, nullptr) : opened;
  };
  const std::string temporary = path_of(kTemporary);
  for (const Loss& loss : losses) {
    if (loss.state != HeldFile::State::kRestorable) {
      give_up(loss);
      continue;
    }
    const std::string path = path_of(loss.name);
    ::unlink(temporary.c_str());
    IOStatus status = loss.file->restore(*target(), temporary, path);
    if (status.ok()) status = sync();
    ::unlink(temporary.c_str());
    if (!status.ok()) return cannot_restore(path, status);
    give_to_owner_of(options_.directory, path);
  }
  // An earlier attempt may have failed between its last rename and the sync.
  const IOStatus synced = losses.empty() ? sync() : IOStatus::OK();
  return synced.ok() ? Status() : cannot_restore(options_.directory, synced);
}

// The files of another store must neither be overwritten nor mix with ours at the next start.
// Any other directory keeps its files and its owner.
Status HeldFiles::restore_directory() {
  std::error_code ignored;
  const bool is_link = std::filesystem::is_symlink(options_.directory, ignored);
  const bool is_missing = stamp() == Stamp{};
  if (is_missing) {
    Status created = create_directory(is_link ? real_directory_ : options_.directory);
    if (!created) return created;
  }
  if (holds_store_files(*target(), options_.directory)) {
    const auto aside = set_aside(options_.directory);
    if (!aside) return aside.error();
    log::warning("the files that were put in the place of the store are now in {}", *aside);
  }
  auto lock = lock_directory(options_.directory);
  if (!lock) return lock.error();
  struct stat before {};
  if (is_missing && lock_ && ::fstat(lock_->get(), &before) == 0) {
    std::ignore = ::fchown(lock->get(), before.st_uid, before.st_gid);
  }
  lock_.emplace(std::move(*lock));
  const Stamp directory = stamp();
  const std::lock_guard state(mutex_);
  locked_ = directory;
  return {};
}

void HeldFiles::give_up(const Loss& loss) {
  const bool is_cut_log = loss.state == HeldFile::State::kCutLog;
  if (is_cut_log) ++cut_logs_;  // A writer that no longer finds the file must see this.
  replace(loss.name, nullptr);
  if (is_cut_log) return;
  if (options_.losses) options_.losses->note_irreparable();
  log::error("this process has no copy of {}: take a snapshot before you stop it",
             path_of(loss.name));
}

// --- the file system

// An operation that has failed because of a loss is repeated after the repair. `operation` returns
// Busy if it has succeeded on a file that somebody else has deleted or replaced meanwhile.
IOStatus HeldFiles::by_name(const Operation& operation) {
  Status whole = confirm();
  const std::lock_guard names(names_mutex_);
  for (int attempt = 1; whole; ++attempt) {
    IOStatus status = operation();
    if (status.ok() || attempt == kMostAttempts || (!status.IsBusy() && is_whole())) return status;
    if (is_guarded_) whole = repair();
  }
  return IOStatus::IOError(whole.error().message);
}

IOStatus HeldFiles::open_existing(const std::string& path, const Operation& open) {
  return by_name([&] {
    IOStatus status = open();
    const File file = status.ok() && is_guarded_ ? find(file_name(path)) : nullptr;
    const bool is_other = file && file->inspect(path) == HeldFile::State::kRestorable;
    return is_other ? IOStatus::Busy(path, "is replaced again and again") : status;
  });
}

IOStatus HeldFiles::NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* file,
                                    IODebugContext* debug) {
  const std::string name = file_name(path);
  return by_name([&] {
    replace(name, nullptr);
    File held;
    IOStatus status = target()->NewWritableFile(path, options, file, debug);
    if (!status.ok()) return status;
    status = hold(name, held);
    if (status.IsPathNotFound()) return IOStatus::Busy(path, "is deleted again and again");
    if (!held) return status;
    *file = held->wrap(std::move(*file));
    release_excess();
    const std::lock_guard lock(mutex_);
    if (held->kind() == HeldFile::Kind::kLog) newest_log_ = name;
    return status;
  });
}

// A file that is written is always held, also if it had been released.
IOStatus HeldFiles::NewRandomRWFile(const std::string& path, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSRandomRWFile>* file,
                                    IODebugContext* debug) {
  const std::string name = file_name(path);
  return open_existing(path, [&] {
    IOStatus status = target()->NewRandomRWFile(path, options, file, debug);
    File held = find(name);
    if (status.ok() && held && !held->descriptor()) status = hold(name, held);
    if (!status.ok() || !held) return status;
    *file = held->wrap(std::move(*file));
    release_excess();
    return status;
  });
}

IOStatus HeldFiles::NewRandomAccessFile(const std::string& path,
                                        const rocksdb::FileOptions& options,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        IODebugContext* debug) {
  return open_existing(path,
                       [&] { return target()->NewRandomAccessFile(path, options, file, debug); });
}

IOStatus HeldFiles::NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSSequentialFile>* file,
                                      IODebugContext* debug) {
  return open_existing(path,
                       [&] { return target()->NewSequentialFile(path, options, file, debug); });
}

IOStatus HeldFiles::NewDirectory(const std::string& /*path*/, const IOOptions& /*options*/,
                                 std::unique_ptr<rocksdb::FSDirectory>* directory,
                                 IODebugContext* /*debug*/) {
  *directory = std::make_unique<Directory>(*this);
  return IOStatus::OK();
}

IOStatus HeldFiles::GetChildren(const std::string& path, const IOOptions& options,
                                std::vector<std::string>* names, IODebugContext* debug) {
  return by_name([&] { return target()->GetChildren(path, options, names, debug); });
}

IOStatus HeldFiles::GetFileSize(const std::string& path, const IOOptions& options,
                                std::uint64_t* size, IODebugContext* debug) {
  return open_existing(path, [&] { return target()->GetFileSize(path, options, size, debug); });
}

IOStatus HeldFiles::FileExists(const std::string& path, const IOOptions& options,
                               IODebugContext* debug) {
  return by_name([&] { return target()->FileExists(path, options, debug); });
}

IOStatus HeldFiles::RenameFile(const std::string& from, const std::string& to,
                               const IOOptions& options, IODebugContext* debug) {
  return by_name([&] {
    IOStatus status = target()->RenameFile(from, to, options, debug);
    if (status.ok()) replace(file_name(to), replace(file_name(from), nullptr));
    return status;
  });
}

// The last descriptor frees the blocks, which can be slow, so it is closed outside the locks.
IOStatus HeldFiles::DeleteFile(const std::string& path, const IOOptions& options,
                               IODebugContext* debug) {
  File deleted;
  return by_name([&] {
    IOStatus status = target()->DeleteFile(path, options, debug);
    if (status.ok()) deleted = replace(file_name(path), nullptr);
    return status;
  });
}

}  // namespace steward::storage
