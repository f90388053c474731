#include "cli/graph/memory_limit.h"

#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "process/exit_code.h"

namespace steward::cli {
namespace {

constexpr std::chrono::milliseconds kBetweenLooks(2);

std::uint64_t bytes_held() {
  std::uint64_t mapped = 0;
  std::uint64_t resident = 0;
  std::ifstream("/proc/self/statm") >> mapped >> resident;
  return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

void end_without_memory() {
  (void)std::fputs("steward: these files need more memory than the system gives this process\n",
                   stderr);
  std::_Exit(process::kExitBadInput);
}

}  // namespace

// Not setrlimit(), which counts addresses: allocators reserve many that they never use.
MemoryLimit::MemoryLimit(std::uint64_t bytes, const Error& refusal)
    : handler_before_(std::set_new_handler(end_without_memory)) {
  const std::uint64_t most = bytes - bytes / 8;  // it grows between two looks
  watcher_ = std::thread([this, most, refusal] {
    while (!is_over_) {
      if (bytes_held() > most) std::_Exit(process::report(refusal));
      std::this_thread::sleep_for(kBetweenLooks);
    }
  });
}

MemoryLimit::~MemoryLimit() {
  is_over_ = true;
  watcher_.join();
  std::set_new_handler(handler_before_);
}

}  // namespace steward::cli
