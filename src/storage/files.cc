#include "storage/files.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <tuple>

#include "common/process_limits.h"

namespace steward::storage {
namespace {

// Without a slash at its end.
Result<std::filesystem::path> absolute(const std::string& path) {
  if (path.empty()) return bad_input("the name of the data directory is empty");
  std::error_code failed;
  const auto directory = std::filesystem::absolute(path, failed).lexically_normal();
  if (failed) return system_error("cannot find the directory " + path, failed.value());
  return directory.has_filename() ? directory : directory.parent_path();
}

}  // namespace

Error system_error(const std::string& what, int error) {
  const auto code = error == EACCES || error == EPERM ? ErrorCode::kPermission : ErrorCode::kIo;
  return {code, what + ": " + std::generic_category().message(error)};
}

Error damaged(const std::string& path, const std::string& what) {
  return {ErrorCode::kCorrupt,
          "the stored data in " + path + " is damaged and must not be trusted (" + what + ")"};
}

Error disk_is_full(const std::string& path) {
  return {ErrorCode::kIo, "the disk that holds " + path + " is full; make room, then start again"};
}

Error to_error(const rocksdb::Status& status, const std::string& path) {
  // RocksDB calls a table that it cannot open corrupt, whatever the reason.
  if (status.IsCorruption() && !explain_file_limit(status.ToString())) {
    return damaged(path, status.ToString());
  }
  // Newer versions of RocksDB wrap some errors, and keep only their text.
  const bool names_full_disk = status.ToString().ends_with(std::generic_category().message(ENOSPC));
  if (status.IsNoSpace() || names_full_disk) return disk_is_full(path);
  return {ErrorCode::kIo,
          "cannot read or write the data in " + path + " (" + status.ToString() + ")"};
}

// Makes the directory durable too: a power failure that took it away whole would let a server
// forget its promises without noticing.
Status create_directory(const std::string& path) {
  const auto directory = absolute(path);
  if (!directory) return directory.error();
  std::error_code failed;
  std::filesystem::create_directories(directory->parent_path(), failed);
  if (failed) return system_error("cannot create the directories above " + path, failed.value());
  if (::mkdir(directory->c_str(), 0700) != 0) {
    if (errno == EEXIST) return {};
    return system_error("cannot create the directory " + path, errno);
  }
  return sync_directory(directory->parent_path());
}

Status sync_directory(const std::string& path) {
  const Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0) {
    return system_error("cannot make the directory " + path + " durable", errno);
  }
  return {};
}

rocksdb::Status sync_names(rocksdb::Env& env, const std::string& path) {
  std::unique_ptr<rocksdb::Directory> directory;
  const auto opened = env.NewDirectory(path, &directory);
  return opened.ok() ? directory->Fsync() : opened;
}

// RocksDB has a lock of its own, but tells its failure apart from others only in prose.
Result<Fd> lock_directory(const std::string& path, bool only_reads) {
  Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (only_reads && directory.get() < 0 && (errno == ENOENT || errno == ENOTDIR)) {
    return bad_input("there is no directory " + path);
  }
  if (directory.get() < 0) return system_error("cannot open the directory " + path, errno);
  if (::flock(directory.get(), (only_reads ? LOCK_SH : LOCK_EX) | LOCK_NB) == 0) return directory;
  if (errno == EWOULDBLOCK) {
    return Error{ErrorCode::kUnavailable,
                 "the directory " + path + " is in use by another running server"};
  }
  return system_error("cannot lock the directory " + path, errno);
}

void give_to_owner_of(const std::string& directory, const std::string& path) {
  struct stat of_directory {};
  struct stat of_file {};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &of_directory) != 0) return;
  // That user controls the directory, and could link one of root's files into it.
  const Fd file(::open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  if (of_directory.st_uid == 0 || ::fstat(file.get(), &of_file) != 0) return;
  if (!S_ISDIR(of_file.st_mode) && (!S_ISREG(of_file.st_mode) || of_file.st_nlink != 1)) return;
  std::ignore = ::fchownat(file.get(), "", of_directory.st_uid, of_directory.st_gid, AT_EMPTY_PATH);
}

}  // namespace steward::storage
