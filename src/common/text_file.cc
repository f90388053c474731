#include "common/text_file.h"

#include <string.h>  // NOLINT(modernize-deprecated-headers): for explicit_bzero
#include <unicode/ucnv.h>
#include <unicode/ucsdet.h>
#include <unicode/umachine.h>
#include <unicode/ustring.h>
#include <unicode/utypes.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "common/bytes.h"
#include "common/check.h"

namespace steward {
namespace {

struct Encoding {
  const char* name;
  std::int32_t least_confidence;  // on ICU's scale from 0 to 100
};

// ICU knows many more, but would take short files for them. It gives any text 10 points as UTF-16,
// and 10 more for each Latin character at the start.
constexpr std::array<Encoding, 5> kUnicode = {
    {{"UTF-8", 1}, {"UTF-16LE", 40}, {"UTF-16BE", 40}, {"UTF-32LE", 40}, {"UTF-32BE", 40}}};
constexpr std::string_view kUtf8 = "UTF-8";
constexpr std::string_view kWindows1252 = "windows-1252";

// The detector takes about 20 ns for each byte. If a file is well formed as UTF-8, it would learn
// nothing from the rest.
constexpr std::size_t kSampleBytes = 4096;

std::int32_t length_of(BytesView bytes) {
  return static_cast<std::int32_t>(std::min<std::size_t>(bytes.size(), INT32_MAX));
}

bool is_supported(std::string_view name, std::int32_t confidence = 100) {
  return std::ranges::any_of(kUnicode, [&](const Encoding& one) {
    return one.name == name && confidence >= one.least_confidence;
  });
}

// Removes the byte order mark, and returns the encoding that it names.
std::optional<std::string_view> take_signature(Bytes& file) {
  UErrorCode status = U_ZERO_ERROR;
  std::int32_t length = 0;
  const char* name = ucnv_detectUnicodeSignature(file.data(), length_of(file), &length, &status);
  if (name == nullptr || !is_supported(name)) return std::nullopt;
  file.erase(0, static_cast<std::size_t>(length));
  return name;
}

// The names that ICU returns are static strings.
std::string_view detect_encoding(BytesView file) {
  UErrorCode status = U_ZERO_ERROR;
  const icu::LocalUCharsetDetectorPointer detector(ucsdet_open(&status));
  ucsdet_setText(detector.getAlias(), file.data(), length_of(file), &status);
  std::int32_t count = 0;
  const UCharsetMatch** best_first = ucsdet_detectAll(detector.getAlias(), &count, &status);
  for (const UCharsetMatch* match : std::span(best_first, static_cast<std::size_t>(count))) {
    const char* name = ucsdet_getName(match, &status);
    if (is_supported(name, ucsdet_getConfidence(match, &status))) return name;
  }
  return kWindows1252;
}

bool is_well_formed_utf8(BytesView text) {
  if (text.size() > INT32_MAX) return false;  // ICU cannot say, so the text is converted.
  UErrorCode status = U_ZERO_ERROR;
  u_strFromUTF8(nullptr, 0, nullptr, text.data(), length_of(text), &status);
  return status != U_INVALID_CHAR_FOUND;
}

// The file may hold a secret, so it is wiped.
void convert_to_utf8(Bytes& file, std::string_view encoding) {
  constexpr std::size_t kPieceBytes = 64 << 10;
  constexpr std::size_t kMaxGrowth = 3;     // One byte may become U+FFFD.
  constexpr std::size_t kPendingBytes = 4;  // A piece may end within a character.
  UErrorCode status = U_ZERO_ERROR;
  const icu::LocalUConverterPointer from(ucnv_open(Bytes(encoding).c_str(), &status));
  const icu::LocalUConverterPointer to(ucnv_open("UTF-8", &status));
  std::array<UChar, 1024> pivot{};
  UChar* pivot_source = pivot.data();
  UChar* pivot_target = pivot.data();
  Bytes text;
  for (BytesView rest = file; !rest.empty();) {
    const BytesView piece = rest.substr(0, kPieceBytes);
    rest.remove_prefix(piece.size());
    const std::size_t done = text.size();
    text.resize(done + (kMaxGrowth * (piece.size() + kPendingBytes)));
    const char* source = piece.data();
    char* target = text.data() + done;
    ucnv_convertEx(to.getAlias(), from.getAlias(), &target, text.data() + text.size(), &source,
                   source + piece.size(), pivot.data(), &pivot_source, &pivot_target,
                   pivot.data() + pivot.size(), /*reset=*/0, /*flush=*/rest.empty() ? 1 : 0,
                   &status);
    STEWARD_CHECK(U_SUCCESS(status) != 0);
    text.resize(static_cast<std::size_t>(target - text.data()));
  }
  ::explicit_bzero(pivot.data(), sizeof pivot);
  ::explicit_bzero(file.data(), file.size());
  file = std::move(text);
}

void unify_line_ends(Bytes& text) {
  if (text.ends_with('\x1a')) text.pop_back();  // Windows' `copy` ends a file with this.
  std::size_t kept = std::min(text.find('\r'), text.size());
  for (std::size_t at = kept; at < text.size(); ++at) {
    const bool is_return = text[at] == '\r';
    // A program that writes CRLF gets this if its output is translated once more.
    if (is_return && BytesView(text).substr(at).starts_with("\r\r\n")) continue;
    if (!is_return || text[at + 1] != '\n') text[kept++] = is_return ? '\n' : text[at];
  }
  text.resize(kept);
}

// Files that were concatenated have a byte order mark at the start of each part.
void drop_inner_marks(Bytes& text) {
  constexpr BytesView kMark = "\uFEFF";
  std::size_t kept = std::min(text.find(kMark), text.size());
  for (std::size_t at = kept; at < text.size();) {
    const bool begins_line = kept == 0 || text[kept - 1] == '\n';
    if (begins_line && BytesView(text).substr(at).starts_with(kMark)) {
      at += kMark.size();
    } else {
      text[kept++] = text[at++];
    }
  }
  text.resize(kept);
}

}  // namespace

Bytes decode_text(Bytes file, TextKind kind) {
  std::optional<std::string_view> encoding = take_signature(file);
  const bool is_utf8 = is_well_formed_utf8(file);
  if (!encoding) {
    const BytesView sample = BytesView(file).substr(0, is_utf8 ? kSampleBytes : file.size());
    encoding = kind == TextKind::kSecret ? kUtf8 : detect_encoding(sample);
  }
  const bool is_wide = encoding != kUtf8 && encoding != kWindows1252;
  const bool is_text = is_wide || kind == TextKind::kDocument;
  if (is_text && (encoding != kUtf8 || !is_utf8)) convert_to_utf8(file, *encoding);
  if (kind == TextKind::kSecret) return file;
  if (is_text) unify_line_ends(file);
  drop_inner_marks(file);
  return file;
}

}  // namespace steward
