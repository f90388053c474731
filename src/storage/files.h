// What the parts of a store on a real disk have in common.
#pragma once

#include <unistd.h>

#include <string>
#include <utility>

#include "common/result.h"

namespace steward::storage {

// A file descriptor that closes itself; -1 is none.
class Fd {
 public:
  explicit Fd(int fd) : fd_(fd) {}
  Fd(Fd&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Fd& operator=(Fd&&) = delete;
  ~Fd() {
    if (fd_ >= 0) ::close(fd_);
  }
  int get() const { return fd_; }

 private:
  int fd_;
};

Error system_error(const std::string& what, int error);
// Of the store in the directory `path`.
Error damaged(const std::string& path, const std::string& what);
Error disk_is_full(const std::string& path);

Status sync_directory(const std::string& path);

}  // namespace steward::storage
