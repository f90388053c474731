// Gives bytes in memory a path, for readers that take only a file.
#pragma once

#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <unistd.h>

#include <string>

#include "common/bytes.h"
#include "crypto/key_file_io.h"

namespace steward::cli {

class MemoryFile {
 public:
  explicit MemoryFile(BytesView content) : descriptor_(::memfd_create("steward", MFD_CLOEXEC)) {
    ::fchmod(descriptor_, crypto::kSecretFileMode);
    // The reader reports a file that is missing or too short.
    [[maybe_unused]] const ssize_t written = ::write(descriptor_, content.data(), content.size());
  }
  ~MemoryFile() { ::close(descriptor_); }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  std::string path() const { return fmt::format("/proc/self/fd/{}", descriptor_); }

 private:
  const int descriptor_;
};

}  // namespace steward::cli
