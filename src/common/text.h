// Bytes from outside as text that can be shown.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace steward {

// Of the character in UTF-8 that `text` begins with; 0 if it is none, or controls a terminal, or
// may not stand in XML.
inline std::size_t character_bytes(std::string_view text) {
  const auto byte = [text](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const std::uint32_t first = byte(0);
  if (first < 0x80) return first < ' ' || first == 0x7f ? 0 : 1;
  const std::size_t size = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
  if (first < 0xc2 || first > 0xf4 || text.size() < size) return 0;
  std::uint32_t code = first & (0x7fU >> size);
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xc0) != 0x80) return 0;
    code = (code << 6) | (byte(i) & 0x3fU);
  }
  constexpr std::uint32_t kLeast[] = {0, 0, 0xa0, 0x800, 0x10000};
  const bool is_surrogate = code >= 0xd800 && code < 0xe000;
  const bool is_character = code >= kLeast[size] && code <= 0x10ffff && !is_surrogate;
  return is_character && (code & 0xfffe) != 0xfffe ? size : 0;
}

// Whether this character of UTF-8 changes the direction in which the rest of a line is shown.
inline bool is_direction_mark(std::string_view character) {
  const auto is_within = [character](std::string_view first, std::string_view last) {
    return character >= first && character <= last;
  };
  return character == "\xd8\x9c" || is_within("\xe2\x80\x8e", "\xe2\x80\x8f") ||
         is_within("\xe2\x80\xaa", "\xe2\x80\xae") || is_within("\xe2\x81\xa6", "\xe2\x81\xa9");
}

// With '?' for each byte that belongs to no such character, or to a direction mark.
inline std::string only_characters(std::string_view bytes) {
  std::string out(bytes);
  for (std::size_t i = 0; i < out.size();) {
    std::size_t size = character_bytes(bytes.substr(i));
    if (size > 1 && is_direction_mark(bytes.substr(i, size))) size = 0;
    if (size == 0) out[i] = '?';
    i += std::max<std::size_t>(size, 1);
  }
  return out;
}

}  // namespace steward
