#include "common/text_file.h"

#include <string.h>  // NOLINT(modernize-deprecated-headers): for explicit_bzero
#include <unicode/ucnv.h>
#include <unicode/ucnv_cb.h>
#include <unicode/ucnv_err.h>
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

constexpr std::string_view kUtf8 = "UTF-8";
// ICU knows many more encodings, but would take short files for them.
constexpr std::array<std::string_view, 4> kWide = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"};

struct Encoding {
  std::string_view name = kUtf8;  // The names that ICU returns are static strings.
  std::size_t mark_bytes = 0;
};

std::int32_t length_of(BytesView bytes) {
  return static_cast<std::int32_t>(std::min<std::size_t>(bytes.size(), INT32_MAX));
}

bool is_wide(std::string_view name) { return std::ranges::find(kWide, name) != kWide.end(); }

Encoding encoding_of(BytesView file, TextKind kind) {
  constexpr std::size_t kSampleBytes = 4096;
  const BytesView sample = file.substr(0, kSampleBytes);
  UErrorCode status = U_ZERO_ERROR;
  std::int32_t length = 0;
  const char* marked =
      ucnv_detectUnicodeSignature(sample.data(), length_of(sample), &length, &status);
  if (marked != nullptr && (marked == kUtf8 || is_wide(marked))) {
    return {.name = marked, .mark_bytes = static_cast<std::size_t>(length)};
  }
  // Every format begins with an ASCII character, which has a zero byte only in a wide encoding.
  if (kind == TextKind::kSecret || sample.find('\0') >= sizeof(char32_t)) return {};
  const icu::LocalUCharsetDetectorPointer detector(ucsdet_open(&status));
  ucsdet_setText(detector.getAlias(), sample.data(), length_of(sample), &status);
  std::int32_t count = 0;
  const UCharsetMatch** best_first = ucsdet_detectAll(detector.getAlias(), &count, &status);
  for (const UCharsetMatch* match : std::span(best_first, static_cast<std::size_t>(count))) {
    const char* name = ucsdet_getName(match, &status);
    if (is_wide(name)) return {.name = name, .mark_bytes = 0};
  }
  return {};
}

bool is_well_formed_utf8(BytesView text) {
  if (text.size() > INT32_MAX) return false;  // ICU cannot say, so the text is converted.
  UErrorCode status = U_ZERO_ERROR;
  u_strFromUTF8(nullptr, 0, nullptr, text.data(), length_of(text), &status);
  return status != U_INVALID_CHAR_FOUND;
}

// ICU calls this with each malformed sequence, which the converter in `context` decodes instead.
void decode_with_fallback(const void* context, UConverterToUnicodeArgs* arguments,
                          const char* bytes, std::int32_t length, UConverterCallbackReason reason,
                          UErrorCode* status) {
  if (reason > UCNV_IRREGULAR) return;  // The converter is only reset or closed.
  constexpr std::int32_t kRoom = 8;     // A sequence has at most four bytes.
  std::array<UChar, kRoom> characters{};
  UConverter* fallback = static_cast<const icu::LocalUConverterPointer*>(context)->getAlias();
  *status = U_ZERO_ERROR;
  const std::int32_t count =
      ucnv_toUChars(fallback, characters.data(), kRoom, bytes, length, status);
  ucnv_cbToUWriteUChars(arguments, characters.data(), count, 0, status);
}

// The file may hold a secret, so it is wiped.
void convert_to_utf8(Bytes& file, std::string_view encoding) {
  constexpr std::size_t kPieceBytes = 64 << 10;
  constexpr std::size_t kMaxGrowth = 3;     // One byte may become the euro sign.
  constexpr std::size_t kPendingBytes = 4;  // A piece may end within a character.
  UErrorCode status = U_ZERO_ERROR;
  const icu::LocalUConverterPointer fallback(ucnv_open("windows-1252", &status));
  const icu::LocalUConverterPointer from(ucnv_open(Bytes(encoding).c_str(), &status));
  const icu::LocalUConverterPointer to(ucnv_open("UTF-8", &status));
  if (encoding == kUtf8) {
    ucnv_setToUCallBack(from.getAlias(), decode_with_fallback, &fallback, nullptr, nullptr,
                        &status);
  }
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
  const Encoding encoding = encoding_of(file, kind);
  file.erase(0, encoding.mark_bytes);
  const bool is_text = is_wide(encoding.name) || kind == TextKind::kDocument;
  if (is_text && (is_wide(encoding.name) || !is_well_formed_utf8(file))) {
    convert_to_utf8(file, encoding.name);
  }
  if (kind == TextKind::kSecret) return file;
  if (is_text) unify_line_ends(file);
  drop_inner_marks(file);
  return file;
}

std::optional<std::size_t> first_line_in_windows_1252(BytesView file) {
  if (is_wide(encoding_of(file, TextKind::kDocument).name) || is_well_formed_utf8(file)) {
    return std::nullopt;
  }
  for (std::size_t number = 1; !file.empty(); ++number) {
    const BytesView line = file.substr(0, file.find('\n'));
    if (!is_well_formed_utf8(line)) return number;
    file.remove_prefix(std::min(line.size() + 1, file.size()));
  }
  return std::nullopt;
}

}  // namespace steward
