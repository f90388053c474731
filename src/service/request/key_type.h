// The types of values. Their numbers are stored.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace steward::kv {

enum class KeyType : std::uint8_t { kString, kHash, kSet, kList, kSortedSet, kStream };

// As TYPE replies.
constexpr std::string_view type_name(KeyType type) {
  constexpr std::array kNames = {"string", "hash", "set", "list", "zset", "stream"};
  return kNames.at(static_cast<std::size_t>(type));
}

}  // namespace steward::kv
