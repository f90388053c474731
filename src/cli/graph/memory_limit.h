// What a file becomes in memory cannot be told from its size, and is spread over parsers, tables
// and the graph. So it is measured.
#pragma once

#include <atomic>
#include <cstdint>
#include <new>
#include <thread>

#include "common/result.h"

namespace steward::cli {

// While it lives, the process ends with `refusal` before it holds `bytes`, and with a message, too,
// when the system gives it less. Only around work that leaves nothing behind.
class MemoryLimit {
 public:
  MemoryLimit(std::uint64_t bytes, const Error& refusal);
  ~MemoryLimit();

 private:
  const std::new_handler handler_before_;
  std::atomic<bool> is_over_ = false;
  std::thread watcher_;
};

}  // namespace steward::cli
