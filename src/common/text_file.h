// Turns the bytes of a file that a person has written into text. Every reader of such a file calls
// decode_text(), in which ICU detects and converts the encoding. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/bytes.h"

namespace steward {

enum class TextKind : std::uint8_t {
  // The file is in UTF-8, UTF-16 or UTF-32, with or without a byte order mark. Bytes that are
  // malformed as UTF-8 are read as Windows-1252, because a list with many authors may mix the two.
  // Each line of the result ends with '\n' alone.
  kDocument,
  // The words of the file are byte strings, as in the files of Redis. A file in UTF-16 or UTF-32 is
  // read as a document. Any other file only loses the byte order marks that begin its lines.
  kByteStrings,
  // Only a byte order mark at the start causes a conversion, and line ends stay as they are. No key
  // thus depends on a guess, and the detector keeps no copy of the secret.
  kSecret,
};

// What is converted becomes UTF-8 without a byte order mark, with U+FFFD for each malformed
// sequence of UTF-16 or UTF-32. A file that needs no conversion is not copied.
Bytes decode_text(Bytes file, TextKind kind = TextKind::kDocument);

// The number, from 1, of the first line of a document in which decode_text() assumes Windows-1252.
// That is a guess, so a caller whose result depends on such bytes warns of it.
std::optional<std::size_t> first_line_in_windows_1252(BytesView file);

}  // namespace steward
