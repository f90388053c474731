// Keys in messages, logs and the titles of updates (docs/operations.md#how-keys-are-shown).
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>

#include "common/bytes.h"
#include "common/readable.h"
#include "crypto/sha256.h"

namespace steward::kv {

inline constexpr std::size_t kMaxShownKeyBytes = 64;

// Puts a key in quotes, with a backslash before each quote and backslash in it. A long key is cut,
// and followed by its length and the start of its SHA-256. All other bytes stay as they are.
// Results contain this form, so it is frozen by Feature::kFaithfulTitles.
inline Bytes quoted_key(BytesView key) {
  constexpr std::size_t kMaxContinuationBytes = 3;  // of a UTF-8 character
  constexpr std::size_t kDigestDigits = 16;
  std::size_t end = std::min(key.size(), kMaxShownKeyBytes);
  while (end < key.size() && end > kMaxShownKeyBytes - kMaxContinuationBytes &&
         (static_cast<unsigned char>(key[end]) & 0xc0U) == 0x80U) {
    --end;
  }
  Bytes out = "'";
  for (const char byte : key.substr(0, end)) {
    if (byte == '\'' || byte == '\\') out += '\\';
    out += byte;
  }
  out += '\'';
  if (end == key.size()) return out;
  return out + "... (" + std::to_string(key.size()) + " bytes, SHA-256 " +
         crypto::sha256(key).hex().substr(0, kDigestDigits) + ")";
}

// Returns the key as text for a person.
inline std::string shown_key(BytesView key) { return escape_unreadable(quoted_key(key)); }

}  // namespace steward::kv
