#include "cli/status/stored.h"

#include <fmt/core.h>

#include <algorithm>

#include "wire/limits.h"

namespace steward::cli {
namespace {

std::uint64_t room_left(const MemoryFigures& memory) {
  return memory.limit - std::min(memory.used, memory.limit);
}

}  // namespace

bool is_full(const MemoryFigures& memory) {
  constexpr std::uint64_t kLargestRecord = limits::kMaxKeyBytes + limits::kMaxValueBytes;
  return memory.limit != 0 && room_left(memory) < std::min(kLargestRecord, memory.used);
}

Problems find_full_store(const MemoryFigures& memory) {
  if (!is_full(memory)) return {};
  return {make_problem("store_full", {}, room_left(memory))};
}

std::string describe_stored(const MemoryFigures& memory) {
  return fmt::format("Keys and values take {} bytes; maxmemory is {}.\n", memory.used,
                     memory.limit == 0 ? "not set" : std::to_string(memory.limit));
}

}  // namespace steward::cli
