#include "storage/files.h"

#include <fcntl.h>

#include <cerrno>
#include <system_error>

namespace steward::storage {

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

Status sync_directory(const std::string& path) {
  const Fd directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (directory.get() < 0 || ::fsync(directory.get()) != 0) {
    return system_error("cannot make the directory " + path + " durable", errno);
  }
  return {};
}

}  // namespace steward::storage
