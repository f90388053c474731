// The memory of scripts. Lua hashes tables and functions by the low 32 bits of their addresses,
// which decides the order of `pairs` and when a table grows. An arena begins at a multiple of 2^32,
// so those bits are the same on every server.
#pragma once

#include <cstddef>
#include <span>

namespace steward::script {

class Arena {
 public:
  explicit Arena(std::size_t bytes) : bytes_(bytes) {}
  ~Arena();
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // The first call maps it, and stops the program if the system refuses.
  std::span<char> memory();

 private:
  const std::size_t bytes_;
  char* first_ = nullptr;
};

}  // namespace steward::script
