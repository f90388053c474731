// The Redis commands with which backups and imports read and write each type of value.
#pragma once

#include <cstddef>
#include <optional>

#include "common/bytes.h"
#include "service/request/key_type.h"

namespace steward::cli {

constexpr std::size_t words_per_member(kv::KeyType type) {
  return type == kv::KeyType::kHash || type == kv::KeyType::kSortedSet ? 2 : 1;
}

// Streams have neither of the next two. Their members are commands (cli/import/stream_part.h).
constexpr BytesView command_that_adds(kv::KeyType type) {
  if (type == kv::KeyType::kHash) return "HSET";
  if (type == kv::KeyType::kSet) return "SADD";
  return type == kv::KeyType::kList ? "RPUSH" : "ZADD";
}

constexpr BytesView command_that_scans(kv::KeyType type) {
  if (type == kv::KeyType::kHash) return "HSCAN";
  return type == kv::KeyType::kSet ? "SSCAN" : "ZSCAN";
}

// It counts the bytes of a string, the entries of a stream, or the members of another collection.
constexpr BytesView command_that_counts(kv::KeyType type) {
  if (type == kv::KeyType::kString) return "STRLEN";
  if (type == kv::KeyType::kHash) return "HLEN";
  if (type == kv::KeyType::kSet) return "SCARD";
  if (type == kv::KeyType::kStream) return "XLEN";
  return type == kv::KeyType::kList ? "LLEN" : "ZCARD";
}

constexpr std::optional<kv::KeyType> key_type_named(BytesView name) {
  using enum kv::KeyType;
  for (const kv::KeyType type : {kString, kHash, kSet, kList, kSortedSet, kStream}) {
    if (kv::type_name(type) == name) return type;
  }
  return std::nullopt;
}

}  // namespace steward::cli
