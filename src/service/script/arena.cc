#include "service/script/arena.h"

#include <sys/mman.h>

#include <cstdint>

#include "common/check.h"

namespace steward::script {

Arena::~Arena() {
  if (first_ != nullptr) munmap(first_, bytes_);
}

// The system takes the address that it is asked for if that is free, and otherwise another.
std::span<char> Arena::memory() {
  constexpr std::uintptr_t kAlignment = std::uintptr_t{1} << 32;
  for (char* wanted = nullptr; first_ == nullptr;) {
    void* given = mmap(wanted, bytes_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    const bool has_memory_for_scripts = given != MAP_FAILED;
    STEWARD_CHECK(has_memory_for_scripts);
    const std::uintptr_t excess = reinterpret_cast<std::uintptr_t>(given) % kAlignment;
    if (excess == 0) {
      first_ = static_cast<char*>(given);
    } else {
      munmap(given, bytes_);
      wanted = wanted == nullptr ? static_cast<char*>(given) - excess : wanted - kAlignment;
      const bool has_address_for_scripts = wanted != nullptr;
      STEWARD_CHECK(has_address_for_scripts);
    }
  }
  return {first_, bytes_};
}

}  // namespace steward::script
