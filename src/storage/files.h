// What the parts of a store on a real disk have in common.
#pragma once

#include <rocksdb/env.h>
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
Error to_error(const rocksdb::Status& status, const std::string& path);

// Creates it with mode 0700, and its parents, unless it exists.
Status create_directory(const std::string& path);
Status sync_directory(const std::string& path);
rocksdb::Status sync_names(rocksdb::Env& env, const std::string& path);  // the same through `env`

// Fails with kUnavailable if another process, or another part of this one, holds the lock.
// Those who only read share it.
Result<Fd> lock_directory(const std::string& path, bool only_reads = false);

// If root runs a server on another user's directory, that user must still be able to open the files
// afterwards. It does nothing for other users.
void give_to_owner_of(const std::string& directory, const std::string& path);

}  // namespace steward::storage
