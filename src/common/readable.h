// Makes bytes that users have chosen safe to show, and loses none of them. The output is only for
// people: it may change with any release, so nothing replicated may depend on it.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "common/bytes.h"
#include "common/text.h"

namespace steward {

// Whether this UTF-8 character can make two different texts look the same. UTF-8 sorts like code
// points, so the ranges need no decoding.
inline bool is_deceptive(std::string_view character) {
  constexpr auto kRanges = std::to_array<std::pair<std::string_view, std::string_view>>({
      // These are invisible, look like a space, or change the layout of a line.
      {"\u00a0", "\u00a0"},
      {"\u00ad", "\u00ad"},
      {"\u1680", "\u1680"},
      {"\u17b4", "\u17b5"},
      {"\u180b", "\u180f"},
      {"\u2000", "\u200f"},
      {"\u2028", "\u2029"},
      {"\u202f", "\u202f"},
      {"\u205f", "\u206f"},
      {"\u2800", "\u2800"},
      {"\u3000", "\u3000"},
      {"\u3164", "\u3164"},
      {"\ufe00", "\ufe0f"},
      {"\ufeff", "\ufeff"},
      {"\uffa0", "\uffa0"},
      {"\ufff0", "\ufffd"},
      {"\U0001bca0", "\U0001bca3"},
      {"\U0001d173", "\U0001d17a"},
      // These have no agreed glyph. They are for private use, or tags and variation selectors.
      {"\ue000", "\uf8ff"},
      {"\U000e0000", "\U0010ffff"},
      // These spell in parts a letter that is usually one character: accents, Hangul and kana.
      {"\u0300", "\u036f"},
      {"\u1100", "\u11ff"},
      {"\u3099", "\u309a"},
  });
  return is_direction_mark(character) || std::ranges::any_of(kRanges, [character](auto range) {
           return character >= range.first && character <= range.second;
         });
}

// Keeps the letters of every script. Each byte of a control character, of a deceptive one, or of
// invalid UTF-8 becomes \xNN. A second call changes nothing.
inline std::string escape_unreadable(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const std::size_t size = character_bytes(bytes);
    const std::string_view next = bytes.substr(0, std::max<std::size_t>(size, 1));
    if (size == 1 || (size > 1 && !is_deceptive(next))) {
      out += next;
    } else {
      for (const char& byte : next) out += "\\x" + to_hex({&byte, 1});
    }
    bytes.remove_prefix(next.size());
  }
  return out;
}

}  // namespace steward
