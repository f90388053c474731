// Turns the bytes of a file that a person has written into text. Every reader of such a file calls
// decode_text(), in which ICU detects and converts the encoding. Thread-safe.
#pragma once

#include <cstdint>

#include "common/bytes.h"

namespace steward {

enum class TextKind : std::uint8_t {
  // The file is in UTF-8, UTF-16, UTF-32 or Windows-1252, with or without a byte order mark. Each
  // line of the result ends with '\n' alone.
  kDocument,
  // The words of the file are byte strings, as in the files of Redis. A file in UTF-16 or UTF-32 is
  // read as a document. Any other file only loses the byte order marks that begin its lines.
  kByteStrings,
  // Only a byte order mark at the start causes a conversion, and line ends stay as they are. No key
  // thus depends on a guess, and the detector keeps no copy of the secret.
  kSecret,
};

// What is converted becomes UTF-8 without a byte order mark, with U+FFFD for each malformed
// sequence. A file that needs no conversion is not copied.
Bytes decode_text(Bytes file, TextKind kind = TextKind::kDocument);

}  // namespace steward
