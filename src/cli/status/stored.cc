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

std::string describe_stored(const MemoryFigures& memory) {
  std::string text = fmt::format("Keys and values take {} bytes; maxmemory is {}.\n", memory.used,
                                 memory.limit == 0 ? "not set" : std::to_string(memory.limit));
  if (!is_full(memory)) return text;
  return text + fmt::format(
                    "! maxmemory is full: writes that add more than {} bytes are refused. Delete "
                    "keys, or raise it with `steward maxmemory`\n",
                    room_left(memory));
}

}  // namespace steward::cli
